// The shared suite's test program. It reads one command per line and replies with one line; see tests/clients/README.md.
package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"sort"
	"strings"
	"sync"
	"time"

	ashlar "example.org/ashlar/clients/go"
)

type command struct {
	Do, Key, Type, Merge, Values, Datacentre, Add, Prefix, Trace string
	Then, TLS, Name, Resolver, Admin                             string
	Hooks, By, Min, Max                                          string
	GivenUp                                                      bool `json:"given_up"`
	After                                                        string
	FromKey                                                      string `json:"from_key"`
	ToKey                                                        string `json:"to_key"`
	GroupBy                                                      string `json:"group_by"`
	FromNow                                                      bool   `json:"from_now"`
	OwnersOnly                                                   *bool  `json:"owners_only"`
	Follow                                                       *bool
	Since                                                        *string
	Share                                                        []int
	Count                                                        *int
	Reverse                                                      bool
	Limit, Port                                                  int
	WaitMs                                                       *int `json:"wait_ms"`
	Touch                                                        *int `json:"touch_s"`
	Default                                                      *string
	Addresses                                                    map[string]string
	Nodes, Keys                                                  []string
	Value, Consistency                                           any
	Items                                                        [][2]string
	Steps                                                        [][]any
	Calls                                                        []command
	Table                                                        *string
	Entry, Raise                                                 bool
	Connections                                                  int
	TimeoutMs                                                    int  `json:"timeout_ms"`
	AfterMs                                                      int  `json:"after_ms"`
	CancelMs                                                     int  `json:"cancel_ms"`
	BusyMs                                                       int  `json:"busy_ms"`
	TTL                                                          *int `json:"ttl_s"`
}

type answer map[string]any

var errOwn = errors.New("the program's own error")

// bytesOf decodes a string of the suite's protocol, in which each character stands for one byte.
func bytesOf(text string) string {
	out := make([]byte, 0, len(text))
	for _, one := range text {
		out = append(out, byte(one))
	}
	return string(out)
}

func textOf(data string) string {
	out := make([]rune, len(data))
	for at := range out {
		out[at] = rune(data[at])
	}
	return string(out)
}

type lines struct {
	sync.Mutex
	all []string
}

func (l *lines) Write(line []byte) (int, error) {
	l.Lock()
	defer l.Unlock()
	l.all = append(l.all, string(line))
	return len(line), nil
}

var (
	store   *ashlar.Store
	options command
	mutex   sync.Mutex
	events  []answer
	calls   [][]any
	logged  lines
	started chan answer
	entries = map[string]*ashlar.Entry[string]{}
)

func connect(c command) error {
	chosen := ashlar.Options{Timeout: time.Duration(c.TimeoutMs) * time.Millisecond, Datacentre: c.Datacentre, Connections: c.Connections,
		OwnersOnly: c.OwnersOnly != nil && *c.OwnersOnly, Consistency: level(c.Consistency), Log: log.New(&logged, "", 0), Addresses: c.Addresses, Around: around,
		Trace: func(context.Context) string { return c.Trace }, OnCall: func(e ashlar.Event) {
			mutex.Lock()
			defer mutex.Unlock()
			var failure any
			if e.Failed {
				failure = e.Code
			}
			events = append(events, answer{"call": e.Call, "table": e.Table, "node": e.Node, "try": e.Try, "error": failure})
		}}
	if c.Hooks == "fail" {
		chosen.OnCall = func(ashlar.Event) { panic(errOwn) }
		chosen.Trace = func(context.Context) string { panic(errOwn) }
		chosen.Around = func(ctx context.Context, call ashlar.Call) (context.Context, func(error)) {
			if call.Name == "Release" {
				panic(errOwn)
			}
			return ctx, func(error) { panic(errOwn) }
		}
	}
	if c.TLS != "" {
		keys, err := ashlar.Keys(c.TLS)
		if err != nil {
			return err
		}
		chosen.TLS = keys
	}
	made, err := ashlar.Open(strings.Join(c.Nodes, ","), chosen)
	store, options = made, c
	return err
}

func around(ctx context.Context, call ashlar.Call) (context.Context, func(error)) {
	return ctx, func(err error) {
		mutex.Lock()
		defer mutex.Unlock()
		calls = append(calls, []any{call.Name, call.Table, err != nil})
	}
}

func level(given any) ashlar.Consistency {
	switch given := given.(type) {
	case json.Number:
		count, _ := given.Int64()
		return ashlar.Replicas(int(count))
	case string:
		return map[string]ashlar.Consistency{"one": ashlar.One, "quorum": ashlar.Quorum, "all": ashlar.All, "any": ashlar.Any,
			"local_quorum": ashlar.LocalQuorum}[given]
	}
	return ashlar.Consistency{}
}

func table(c command) *ashlar.Table[string] {
	name := "t"
	if c.Table != nil {
		name = *c.Table
	}
	t := ashlar.Text(store.Table(name))
	if options.Values == "json" {
		t = ashlar.JSON[string](store.Table(name))
	}
	switch options.Merge {
	case "latest":
		t = t.Latest()
	case "join":
		t = t.Merge(func(all []string) (string, error) {
			sort.Strings(all)
			return strings.Join(all, "+"), nil
		})
	case "fail":
		t = t.Merge(func([]string) (string, error) { return "", errOwn })
	}
	if c.Consistency != nil {
		t = t.With(level(c.Consistency))
	}
	if c.OwnersOnly != nil {
		t = t.OwnersOnly(*c.OwnersOnly)
	}
	return t
}

func shown(e *ashlar.Entry[string]) answer {
	out := answer{"exists": e.Exists, "value": nil}
	if e.Exists {
		out["value"] = textOf(e.Value)
		out["written_ms"] = e.Written.UnixMilli()
	}
	if !e.Expires.IsZero() {
		out["expires_ms"] = e.Expires.UnixMilli()
	}
	return out
}

func read(e *ashlar.Entry[string]) answer {
	out := shown(e)
	out["degraded"] = e.Degraded
	return out
}

func work(ctx context.Context, c command) (any, error) {
	t, key := table(c), bytesOf(c.Key)
	value, isText := c.Value.(string)
	var ttl []ashlar.TTL
	if c.TTL != nil {
		ttl = []ashlar.TTL{ashlar.TTL(time.Duration(*c.TTL) * time.Second)}
	}
	switch c.Do {
	case "get":
		get := t.Get
		if c.Touch != nil {
			get = func(ctx context.Context, key string) (*ashlar.Entry[string], error) {
				return t.Touch(ctx, key, time.Duration(*c.Touch)*time.Second)
			}
		}
		e, err := get(ctx, key)
		mutex.Lock()
		if e != nil {
			entries[c.Key] = e
		}
		mutex.Unlock()
		if errors.Is(err, ashlar.ErrSiblings) {
			return e.Siblings, err
		} else if err != nil {
			return nil, err
		}
		out := read(e)
		if c.Default != nil {
			out["or"] = textOf(e.Or(bytesOf(*c.Default)))
		}
		return out, nil
	case "ping":
		return nil, store.Ping(ctx)
	case "create_table":
		made := ashlar.NewTable{Resolver: c.Resolver, GroupBy: c.GroupBy, Admin: c.Admin}
		if ttl != nil {
			made.TTL = ttl[0]
		}
		return store.CreateTable(ctx, c.Name, made)
	case "remove_many":
		for at := range c.Keys {
			c.Keys[at] = bytesOf(c.Keys[at])
		}
		return t.RemoveMany(ctx, c.Keys...)
	case "put":
		if c.Value != nil && !isText {
			return nil, errTyped
		}
		if c.Then != "" {
			return nil, errRace
		}
		return nil, t.Put(ctx, key, bytesOf(value), ttl...)
	case "save", "save_if_unchanged":
		e := entries[c.Key]
		if isText {
			e.Value = bytesOf(value)
		}
		if c.Do == "save" {
			return nil, t.Save(ctx, e, ttl...)
		}
		return t.SaveIfUnchanged(ctx, e, ttl...)
	case "update":
		_, err := t.Update(ctx, key, func(before string) (string, error) {
			if c.Raise {
				return "", errOwn
			}
			return before + bytesOf(c.Add), nil
		}, ttl...)
		return nil, err
	case "remove":
		if c.Entry {
			return t.RemoveEntry(ctx, entries[c.Key])
		}
		return t.Remove(ctx, key)
	case "get_many":
		for at := range c.Keys {
			c.Keys[at] = bytesOf(c.Keys[at])
		}
		found, err := t.GetMany(ctx, c.Keys...)
		out := []answer{}
		for _, e := range found {
			out = append(out, read(e))
		}
		return out, err
	case "put_many":
		values := map[string]string{}
		for _, one := range c.Items {
			values[bytesOf(one[0])] = bytesOf(one[1])
		}
		return nil, t.PutMany(ctx, values, ttl...)
	case "scan", "keys", "page", "count", "remove_all":
		return list(ctx, t, c)
	case "create", "settle", "lock", "held", "lost", "release", "fenced":
		return serial(ctx, t, c, ttl)
	case "watch", "watch_group", "changes", "next", "stop":
		return iterate(ctx, t, c)
	case "increment":
		return increment(ctx, t, c, ttl)
	case "operate":
		return operate(ctx, t, key, c)
	case "merged":
		return merged(ctx, t, key, c.Type)
	}
	return nil, errFork
}

var (
	errFork  = errors.New("a Go program has no fork and no event loop")
	errTyped = errors.New("the compiler refuses it")
	errRace  = errors.New("a Go program must not change what a call has")
	errBusy  = errors.New("a call that blocks has its goroutine for itself")
)

func run(c command) answer {
	time.Sleep(time.Duration(c.AfterMs) * time.Millisecond)
	switch c.Do {
	case "connect":
		return replyTo(nil, connect(c))
	case "close":
		return replyTo(nil, store.Close())
	case "events":
		return answer{"ok": events}
	case "calls":
		return answer{"ok": calls}
	case "log":
		return answer{"ok": logged.all}
	case "start":
		started = make(chan answer, 1)
		go func(done chan answer) { done <- run(command{Do: "many", Calls: c.Calls}) }(started)
		return replyTo(nil, nil)
	case "finish":
		return <-started
	case "many":
		out := make([]answer, len(c.Calls))
		var group sync.WaitGroup
		for at := range c.Calls {
			group.Add(1)
			go func(at int) { defer group.Done(); out[at] = run(c.Calls[at]) }(at)
		}
		group.Wait()
		return answer{"ok": out}
	}
	if c.BusyMs > 0 {
		return replyTo(nil, errBusy)
	}
	ctx := context.Background()
	if c.TimeoutMs > 0 {
		inner, stop := context.WithTimeout(ctx, time.Duration(c.TimeoutMs)*time.Millisecond)
		defer stop()
		ctx = inner
	}
	if c.CancelMs > 0 {
		inner, stop := context.WithCancel(ctx)
		defer time.AfterFunc(time.Duration(c.CancelMs)*time.Millisecond, stop).Stop()
		ctx = inner
	}
	if c.GivenUp {
		inner, stop := context.WithCancel(ctx)
		stop()
		ctx = inner
	}
	out, err := work(ctx, c)
	return replyTo(out, err)
}

func replyTo(out any, err error) answer {
	if err == nil {
		return answer{"ok": out}
	}
	if err == errFork || err == errTyped || err == errRace || err == errBusy {
		return answer{"skipped": err.Error()}
	}
	if errors.Is(err, ashlar.ErrOutcomeUnknown) {
		mutex.Lock()
		unknown = err
		mutex.Unlock()
	}
	name := "unexpected"
	for _, one := range []struct {
		err  error
		name string
	}{{errOwn, "own"}, {context.Canceled, "cancelled"}, {ashlar.ErrKeyTaken, "key_taken"}, {ashlar.ErrLockLost, "lock_lost"},
		{ashlar.ErrOutOfBounds, "out_of_bounds"}, {ashlar.ErrOverflow, "overflow"}, {ashlar.ErrNotANumber, "not_a_number"},
		{ashlar.ErrRejected, "rejected"}, {ashlar.ErrUnavailable, "unavailable"},
		{ashlar.ErrOutcomeUnknown, "outcome_unknown"}, {ashlar.ErrSiblings, "siblings"}} {
		if errors.Is(err, one.err) {
			name = one.name
			break
		}
	}
	result := answer{"error": name, "detail": err.Error()}
	if siblings, is := out.([]string); is {
		result["values"] = siblings
	}
	if errors.Is(err, ashlar.ErrNotAuthorized) {
		result["not_authorized"] = true
	}
	if known, ok := errors.AsType[*ashlar.Error](err); ok {
		result["code"] = known.Code
		result["reason"] = known.Reason()
		if errors.Is(err, ashlar.ErrOutOfBounds) && errors.Is(err, ashlar.ErrRejected) {
			result["value"] = fmt.Sprint(known.Value)
		}
		var failed []string
		reasons := map[string]ashlar.Reason{}
		for key, why := range known.Failed {
			if one := (*ashlar.Error)(nil); errors.As(why, &one) {
				reasons[textOf(key)] = one.Reason()
			}
			failed = append(failed, textOf(key))
		}
		result["failed"], result["reasons"] = failed, reasons
	}
	return result
}

func main() {
	in := bufio.NewScanner(os.Stdin)
	in.Buffer(nil, 64<<20)
	for in.Scan() {
		var c command
		decoder := json.NewDecoder(bytes.NewReader(in.Bytes()))
		decoder.UseNumber()
		if err := decoder.Decode(&c); err != nil {
			log.Fatal(err)
		}
		line, err := json.Marshal(run(c))
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(string(line))
	}
}
