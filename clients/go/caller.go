package ashlar

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

const (
	budgetMax  = 10_000 // tenths: 1,000 repeats of the whole store, so that a killed node with as many calls costs no error
	repeatCost = 10     // a success gives back 1
	firstPause = 20 * time.Millisecond
	pauseMax   = time.Second
	tryMin     = 250 * time.Millisecond
	callMax    = time.Minute
	logPause   = time.Minute // between two lines about a node
)

// Every request has its table there, and every one for one key its key.
const tableField, keyField = getRequestTable, getRequestKey

// request is one call on its way.
type request struct {
	call, table string
	key         string
	routed      bool // by its key
	options     int  // number of the field for RequestOptions
	level       Consistency
	fields      func(w *writer, h *hello) // those before it
	after       func(w *writer)           // those behind it
	write       bool
	operation   bool   // on a value that merges: only the node that may have taken it knows it again
	id          []byte // by which nodes know a write again; none: one is made
}

// put writes all fields of the request.
func (q *request) put(w *writer, h *hello, until time.Time, trace string) {
	if q.options == 0 { // it has neither a table nor options
		q.fields(w, h)
		return
	}
	w.text(tableField, q.table)
	q.fields(w, h)
	w.structure(q.options)
	q.level.write(w, q.write)
	if ms := int(time.Until(until) / time.Millisecond); ms > 0 {
		w.i32(requestOptionsTimeoutMs, ms)
	} else {
		w.i32(requestOptionsTimeoutMs, 1)
	}
	if q.write {
		w.bytes(requestOptionsRequestId, q.id)
	}
	if trace != "" {
		w.text(requestOptionsTraceparent, trace)
	}
	w.stop()
	if q.after != nil {
		q.after(w)
	}
}

// limit is what a call may take.
type limit struct {
	ctx   context.Context
	end   time.Time
	share time.Duration // of one try
}

func (l *limit) left() time.Duration { return time.Until(l.end) }

// caller has what all calls of a store share.
type caller struct {
	learner
	options Options
	memory  *memory // where no node is asked
	names   []*node // as the program has them

	seeding  sync.Mutex
	seeds    []*node   // the same, with a node for each address of a name
	spreadAt time.Time // when that was looked up

	budget  atomic.Int64
	far     atomic.Bool     // an address that never answered was silent: perhaps none is within reach but those that did
	closing context.Context // done when the store is closed
	close   context.CancelFunc
	told    sync.Map // address: when something was logged about it
	wins    sync.Map // table: whether the latest write wins there, as its gets tell
	made    sync.Map // table that this program has made: until when a node may not have heard of it
}

func newCaller(addresses []string, options Options) *caller {
	c := &caller{options: options}
	c.closing, c.close = context.WithCancel(context.Background())
	c.budget.Store(budgetMax)
	for _, address := range addresses {
		one := c.node(address)
		one.named = net.ParseIP(one.host) == nil
		c.names = append(c.names, one)
	}
	c.seeds = c.names
	c.ring.Store(&ring{nodes: c.seeds})
	return c
}

func (c *caller) node(address string) *node {
	host, _, _ := net.SplitHostPort(address)
	return &node{address: address, caller: c, turns: turns{free: c.options.Connections}, busy: map[*connection]bool{},
		opening: map[*opening]bool{}, host: host}
}

func (c *caller) isClosed() bool { return c.closing.Err() != nil }

// share is what one try may take.
func (c *caller) share(timeout time.Duration) time.Duration {
	if timeout/4 < tryMin {
		return tryMin
	}
	return timeout / 4
}

// limit begins a call: the deadline of the context counts, or else the timeout of the store.
func (c *caller) limit(ctx context.Context) (*limit, error) {
	if c.isClosed() {
		return nil, rejected("the store was closed")
	}
	now := time.Now()
	end, has := ctx.Deadline()
	if !has {
		end = now.Add(c.options.Timeout)
	} else if last := now.Add(callMax); end.After(last) {
		end = last
	}
	return &limit{ctx: ctx, end: end, share: c.share(end.Sub(now))}, nil
}

func newID() ([]byte, error) {
	id := make([]byte, 16)
	_, err := rand.Read(id)
	return id, err
}

// send makes a call: it asks until there is an answer that stands, or the deadline has come. unsure: an earlier try may have
// written, too.
func (c *caller) send(l *limit, q *request) (out found, unsure bool, err error) {
	if c.memory != nil {
		return c.memory.send(l, q, c.options.OnCall)
	}
	if q.write && q.id == nil {
		if q.id, err = newID(); err != nil {
			return out, false, err
		}
	}
	trace := ""
	if c.options.Trace != nil {
		trace = c.options.Trace(l.ctx)
	}
	var tries []Try
	var asked []*node
	var only *node
	pause, knownFirst := firstPause, false
	for {
		node := only
		if node == nil {
			node = c.choose(q, asked, knownFirst)
		}
		if c.spread(l, node) {
			continue
		}
		began := time.Now()
		bad, sent, fault := c.try(l, node, only != nil, q, trace, &out)
		if fault == errAgain {
			if l.left() > 0 && l.ctx.Err() == nil {
				continue
			}
			fault = &lost{why: "it tells nothing of the ring", busy: true}
		}
		code, why, wait := Code(0), "", time.Duration(0)
		if fault != nil {
			why = fault.why
			unsure = unsure || q.write && fault.sent
			bad = fault.said
		}
		if bad != nil {
			code, why, wait = bad.code, bad.detail, time.Duration(bad.afterMs)*time.Millisecond
			if code == CodeNotFound && c.isNew(q.table) {
				code = CodeUnavailable
			}
			unsure = unsure || q.write && fault == nil && bad.landed
		}
		if c.options.OnCall != nil {
			c.options.OnCall(Event{Call: q.call, Table: q.table, Node: node.address, Try: len(tries) + 1, Duration: time.Since(began),
				Failed: fault != nil || bad != nil, Code: code, Bytes: sent})
		}
		if fault == nil && bad == nil {
			if c.budget.Load() < budgetMax {
				c.budget.Add(1)
			}
			if node.answered() {
				c.log(node, "answers again")
			}
			return out, unsure, nil
		}
		tries = append(tries, Try{node.address, why})
		fail := func(why string) (found, bool, error) {
			cause := l.ctx.Err()
			if cause == nil && l.left() <= wait {
				cause = context.DeadlineExceeded
			}
			return found{}, unsure, &Error{Code: code, Tries: tries, kind: kindOf(code, unsure), why: why, cause: cause}
		}
		switch {
		case l.ctx.Err() != nil || fault != nil && l.left() <= 0:
			if fault != nil && !fault.busy && node.unanswered() {
				c.rest(node, noAnswer)
			}
			if l.ctx.Err() != nil {
				return fail(l.ctx.Err().Error())
			}
			return fail("no time is left")
		case c.isClosed():
			return fail("the store was closed")
		case code != 0 && !code.passing():
			return fail("the node refused")
		case code == 0 && !fault.busy || code.elsewhere():
			c.rest(node, why)
		}
		if q.operation && unsure {
			if _, known := c.ring.Load().place(q.key); !known {
				return fail("no node is sure to know the change again")
			}
			only = node
		}
		if unsure && c.latestWins(q.table) {
			return fail("the latest write wins in this table, so a repeat could replace a newer value")
		}
		knownFirst = knownFirst || !node.known.Load() // others may be as far out of reach
		asked = append(asked, node)
		everybody := only != nil || len(asked) >= len(c.ring.Load().nodes)
		if everybody {
			asked = asked[:0]
			c.forget()
		}
		if code.later() || everybody {
			if some := time.Duration(random(int64(pause))); some > wait {
				wait = some
			}
			if pause *= 2; pause > pauseMax {
				pause = pauseMax
			}
		}
		if l.left() <= wait {
			return fail("no time is left")
		}
		if c.budget.Load() < repeatCost {
			return fail("nothing is repeated for now, since too many calls fail")
		}
		c.budget.Add(-repeatCost)
		if err := c.pause(l, wait); err != nil {
			return fail(err.Error())
		} else if l.left() <= 0 {
			return fail("no time is left")
		}
	}
}

func (c *caller) latestWins(table string) bool {
	wins, _ := c.wins.Load(table)
	return wins == true
}

func (c *caller) pause(l *limit, wait time.Duration) error {
	if wait <= 0 {
		return nil
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-l.ctx.Done():
		return l.ctx.Err()
	case <-c.closing.Done():
		return errors.New("the store was closed")
	}
}

// errAgain: nothing was sent, and another node may own the key now.
var errAgain = &lost{}

// try asks one node once.
func (c *caller) try(l *limit, n *node, stay bool, q *request, trace string, out *found) (*failure, int, *lost) {
	if why := n.turn(l, stay); why != nil {
		return nil, 0, why
	}
	until := time.Now().Add(l.share)
	if until.After(l.end) {
		until = l.end
	}
	patience := until
	if soon := time.Now().Add(glance); c.far.Load() && !n.known.Load() && soon.Before(until) && c.knowsOne() {
		patience = soon
	}
	made, why := n.take(l.ctx, patience)
	if why != nil {
		return nil, 0, why
	}
	if c.isClosed() { // Close may not have seen the connection
		n.give(made, false)
		return nil, 0, &lost{why: noConnection, busy: true}
	}
	if l.left() <= 0 { // nobody waits for it any more
		n.give(made, true)
		return nil, 0, &lost{why: "its time was over before it could be sent", busy: true}
	}
	if c.outdated(made.hello.epoch) {
		n.giveAfter(made, c.learn(l, made, made.hello.epoch))
		return nil, 0, errAgain
	}
	made.out.begin(q.call, made.next())
	q.put(&made.out, &made.hello, until, trace)
	made.out.end()
	sent := len(made.out.data)
	bad, err := made.ask(l.ctx, until, func(r *reader) { *out = r.response(q.call) })
	if err == errLate && (l.ctx.Err() != nil || until == l.end) {
		n.leave(made) // the node may be well
		return nil, sent, &lost{why: noAnswer, sent: true}
	} else if err != nil {
		n.give(made, false)
		if l.ctx.Err() != nil {
			err = errors.New("no answer yet")
		}
		return nil, sent, &lost{why: reason(err), sent: true}
	}
	if bad == nil && c.outdated(out.epoch) {
		err = c.learn(l, made, out.epoch)
	}
	n.giveAfter(made, err)
	return bad, sent, nil
}

// choose gives the first owner of the key that was not asked yet. Nodes that failed lately come last.
// knownFirst: those that have ever answered before others.
func (c *caller) choose(q *request, asked []*node, knownFirst bool) *node {
	ring := c.ring.Load()
	if knownFirst {
		for _, one := range ring.nodes {
			if one.known.Load() && !contains(asked, one) && !one.resting() {
				return one
			}
		}
	}
	var last *node
	fit := func(n *node) bool {
		if contains(asked, n) {
			return false
		}
		if n != last && !n.resting() {
			return true
		}
		if last == nil {
			last = n
		}
		return false
	}
	if place, known := ring.place(q.key); q.routed && known {
		if owner := ring.walk(place, fit); owner != nil {
			return owner
		}
	}
	from := int(random(int64(len(ring.nodes))))
	for at := range ring.nodes {
		if n := ring.nodes[(from+at)%len(ring.nodes)]; fit(n) {
			return n
		}
	}
	if last == nil {
		last = ring.nodes[from]
	}
	return last
}

func contains(nodes []*node, wanted *node) bool {
	for _, one := range nodes {
		if one == wanted {
			return true
		}
	}
	return false
}

func (c *caller) othersAreWell() bool {
	for _, one := range c.ring.Load().nodes {
		if !one.failing() {
			return true
		}
	}
	return false
}

// knowsOne tells whether any node has answered yet.
func (c *caller) knowsOne() bool {
	for _, one := range c.ring.Load().nodes {
		if one.known.Load() {
			return true
		}
	}
	return false
}

func (c *caller) rest(n *node, why string) {
	if n.failed(why == noAnswer || why == noConnection) {
		c.log(n, "is asked last for now: "+why)
	}
	if c.ring.Load().epoch > 0 {
		c.doubt(0)
	}
}

// log writes at most one line a minute about a node.
func (c *caller) log(n *node, what string) {
	now := time.Now()
	if before, told := c.told.Load(n.address); told && now.Sub(before.(time.Time)) < logPause {
		return
	}
	c.told.Store(n.address, now)
	c.print("node %s %s", n.address, what)
}

func (c *caller) print(format string, values ...any) {
	if c.options.Log != nil {
		c.options.Log.Printf("ashlar: "+format, values...)
	}
}
