package ashlar

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// The tests in this file need the nodes in ASHLAR_TEST_NODES, with the tables of tests/process/cases_node_and_go.py, which runs them.

const clockSlack = 500 * time.Millisecond // The tolerance for expiry times, small enough to notice a TTL rounded up to whole seconds.

func nodesOfTest(t *testing.T) string {
	nodes := os.Getenv("ASHLAR_TEST_NODES")
	if nodes == "" {
		t.Skip("ASHLAR_TEST_NODES is not set")
	}
	return nodes
}

func storeOfTest(t *testing.T, nodes string, options Options) *Store {
	options.Timeout = time.Minute
	store, err := Open(nodes, options)
	succeeds(t, err)
	t.Cleanup(func() { store.Close() })
	return store
}

func succeeds(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func atOnceInTest(t *testing.T, count int, work func(at int) error) {
	errs := make([]error, count)
	var all sync.WaitGroup
	for at := range errs {
		all.Add(1)
		go func(at int) {
			defer all.Done()
			errs[at] = work(at)
		}(at)
	}
	all.Wait()
	for _, err := range errs {
		succeeds(t, err)
	}
}

// A waiter that has lost the race for the lock polls a few times a second, so the allowed number of requests grows with the elapsed time.
func TestNodesReceiveFewRequestsPerLockAcquisitionUnderContention(t *testing.T) {
	for _, stores := range []int{1, 4, 20, 100} {
		var requests, inside atomic.Int64
		ctx, tables, began := context.Background(), make([]*Table[[]byte], stores), time.Now()
		for at := range tables {
			tables[at] = storeOfTest(t, nodesOfTest(t), Options{OnCall: func(e Event) {
				if !e.Failed {
					requests.Add(1)
				}
			}}).Table("serial")
		}
		atOnceInTest(t, 100, func(at int) error {
			lock, err := tables[at%stores].Lock(ctx, "go/crowd", time.Hour, time.Hour)
			if err != nil {
				return err
			} else if inside.Add(1) != 1 {
				t.Error("two callers hold the lock")
			}
			time.Sleep(5 * time.Millisecond)
			inside.Add(-1)
			return lock.Release(ctx)
		})
		allowed := 1500 + float64(stores-1)*5*math.Max(time.Since(began).Seconds()-1, 0)
		if t.Log(float64(requests.Load())/100, "requests a turn with", stores, "stores"); float64(requests.Load()) > allowed {
			t.Fail()
		}
	}
}

func TestNodesServeAGetInsideAnUpdateCallbackOverASingleConnection(t *testing.T) {
	ctx, table := context.Background(), storeOfTest(t, nodesOfTest(t), Options{Connections: 1}).Table("serial")
	atOnceInTest(t, 50, func(at int) error {
		_, err := table.Update(ctx, fmt.Sprint("go/update-", at), func([]byte) ([]byte, error) {
			_, err := table.Get(ctx, fmt.Sprint("go/update-", at))
			return []byte("new"), err
		})
		return err
	})
}

func TestNodesApplyAFractionalTTLToTheMillisecond(t *testing.T) {
	const life, ttl = time.Hour + time.Millisecond, TTL(time.Hour + time.Microsecond)
	for _, nodes := range []string{"memory://exact", nodesOfTest(t)} {
		ctx, store := context.Background(), storeOfTest(t, nodes, Options{})
		if strings.HasPrefix(nodes, memoryAddress) {
			_, err := store.CreateTable(ctx, "serial", NewTable{Resolver: serial})
			succeeds(t, err)
		}
		for _, table := range []*Table[string]{Text(store.Table("default")), Text(store.Table("serial"))} {
			writes := []func(key string) error{
				func(key string) error { return table.Put(ctx, key, "new", ttl) },
				func(key string) error { return table.PutMany(ctx, map[string]string{key: "new"}, ttl) },
				func(key string) error {
					_, err := table.Update(ctx, key, func(string) (string, error) { return "new", nil }, ttl)
					return err
				},
			}
			if table.Name() == "serial" {
				writes = append(writes, func(key string) error {
					_, err := table.Increment(ctx, key, 1, ttl)
					return err
				}, func(key string) error {
					_, err := table.Lock(ctx, key, time.Duration(ttl), time.Minute)
					return err
				})
			}
			for at, write := range writes {
				key, before := fmt.Sprint("go/ttl-", at), time.Now()
				succeeds(t, write(key))
				expectExpiry(t, table, key, before, life)
			}
		}
		table := Text(store.Table("default"))
		succeeds(t, table.Put(ctx, "go/touched", "tea", TTL(10*time.Minute)))
		before := time.Now()
		_, err := table.Touch(ctx, "go/touched", time.Duration(ttl))
		succeeds(t, err)
		expectExpiry(t, table, "go/touched", before, life*5/4)
	}
}

// expectExpiry checks that the key expires `life` after its write, which happened between `before` and now. The nodes share this machine's
// clock.
func expectExpiry(t *testing.T, table *Table[string], key string, before time.Time, life time.Duration) {
	t.Helper()
	e, err := table.Get(context.Background(), key)
	succeeds(t, err)
	if start := e.Expires.Add(-life); start.Before(before.Add(-clockSlack)) || start.After(time.Now().Add(clockSlack)) {
		t.Errorf("%s was written at %v and expires at %v", key, before, e.Expires)
	}
}

func TestNodesReceiveBatchedReadsWhenManyKeysAreRemoved(t *testing.T) {
	for _, name := range []string{"default", "serial"} {
		var reads atomic.Int64
		ctx, table := context.Background(), Text(storeOfTest(t, nodesOfTest(t), Options{OnCall: func(e Event) {
			if !e.Failed && e.Call != "remove" {
				reads.Add(1)
			}
		}}).Table(name))
		keys, values := make([]string, 120), map[string]string{}
		for at := range keys {
			keys[at] = fmt.Sprint("go/many-", at)
			values[keys[at]] = "tea"
		}
		succeeds(t, table.PutMany(ctx, values))
		reads.Store(0)
		if count, err := table.RemoveMany(ctx, append(keys[:60:60], "go/none", keys[0])...); count != 60 || err != nil || reads.Load() > 10 {
			t.Error(count, err, reads.Load())
		}
		var refused *Error
		if count, err := table.RemoveMany(ctx, append(keys[60:80:80], "", keys[80])...); count != 21 || !errors.As(err, &refused) ||
			len(refused.Failed) != 1 || refused.Failed[""] == nil {
			t.Error(count, err)
		}
		if count, err := table.RemoveAll(ctx, Range{Prefix: "go/many-"}); count != 39 || err != nil {
			t.Error(count, err)
		}
	}
}

func TestNodesAndTheInMemoryStoreReturnTheRemainingTTLOfAnIncrementedKey(t *testing.T) {
	const twoHours = TTL(2 * time.Hour)
	for _, nodes := range []string{"memory://expiry", nodesOfTest(t)} {
		ctx, store := context.Background(), storeOfTest(t, nodes, Options{})
		if strings.HasPrefix(nodes, memoryAddress) {
			_, err := store.CreateTable(ctx, "hourly", NewTable{Resolver: serial, TTL: TTL(time.Hour)})
			succeeds(t, err)
		}
		table := Text(store.Table("hourly"))
		succeeds(t, table.PutMany(ctx, map[string]string{"go/reset": "0", "go/full": "5"}, 0))
		expect := func(wanted, key string, options ...IncrementOption) {
			t.Helper()
			counted, err := table.IncrementWithExpiry(ctx, "go/"+key, 1, options...)
			if refused, is := err.(*Error); is {
				counted = Counted{refused.Value, refused.ExpiresIn}
			}
			if got := fmt.Sprint(ErrorType(err), counted.Value, " ", counted.ExpiresIn.Round(time.Hour).Hours()); got != wanted {
				t.Errorf("%s gives %q instead of %q", nodes, got, wanted)
			}
		}
		expect("OutOfBounds0 0", "new", Max(0), twoHours)
		expect("1 1", "new")
		expect("2 1", "new", twoHours)
		expect("1 0", "reset")
		expect("2 0", "reset", TTL(0))
		expect("3 2", "reset", twoHours)
		expect("OutOfBounds5 0", "full", Max(5))
		expect("OutOfBounds5 2", "full", Max(5), twoHours)
		expect("6 2", "full")
	}
}

func TestNodesReturnTheRemainingTTLWhenAskedForTheOutcomeOfAnIncrement(t *testing.T) {
	ctx, table := context.Background(), storeOfTest(t, nodesOfTest(t), Options{}).Table("serial")
	in, err := incrementOf(1, []IncrementOption{TTL(time.Hour)})
	succeeds(t, err)
	l, err := table.caller.limit(ctx)
	succeeds(t, err)
	q := table.request("increment", "go/settled", incrementRequestOptions, in.write)
	q.write = true
	_, _, err = table.caller.send(l, q)
	succeeds(t, err)
	counted, applied, err := SettleIncrementWithExpiry(ctx, &Error{kind: ErrOutcomeUnknown, settle: table.caller.settler(q)})
	if err != nil || !applied || counted.Value != 1 || counted.ExpiresIn.Round(time.Hour) != time.Hour {
		t.Error(counted, applied, err)
	}
}
