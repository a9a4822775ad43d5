package ashlar

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

const (
	// The longest time for which a node is asked to hold a long poll. Without heartbeats, a node that hangs is noticed only after this time
	// plus the store's timeout.
	waitMax    = 10 * time.Second
	backOffMax = 500 * time.Millisecond
)

// dedicated is a connection outside the pool, for the long polls of one watch, change feed or lock queue. A long poll would occupy a pooled
// connection for seconds, and its node would seem to hang. Only close and interruption may be called concurrently with the other methods.
type dedicated struct {
	caller *caller
	closed context.Context
	cancel context.CancelFunc
	urgent bool // whether heartbeats are sent, so that a node that hangs is abandoned at once

	// The node that answered the last request. Later requests go there too, because a long poll resumes from a token (its mark) that only the
	// issuing node understands.
	node       *node
	asked      []*node // the nodes that have failed since the last success
	left       []*node // the nodes that moveOn has abandoned because they made no progress
	behind     []*node // the nodes that were passed over since the last success, because they may not know the table yet
	knownFirst bool
	longest    time.Duration // the upper bound of the next pause
	after      time.Duration // the delay before a retry that a node has asked for

	mutex sync.Mutex
	made  *connection
	at    *node
}

func newDedicated(c *caller) *dedicated {
	d := &dedicated{caller: c, longest: firstPause}
	d.closed, d.cancel = context.WithCancel(context.Background())
	return d
}

func (d *dedicated) close() {
	d.cancel()
	d.replace(nil, nil)
}

// replace closes the current connection and installs another one, which it registers with the node so that Store.Close closes it too.
func (d *dedicated) replace(n *node, made *connection) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if d.made != nil {
		d.at.mutex.Lock()
		delete(d.at.busy, d.made)
		d.at.mutex.Unlock()
		d.made.Close()
	}
	if d.at, d.made = n, made; made == nil {
		return
	}
	n.mutex.Lock()
	n.busy[made] = true
	n.mutex.Unlock()
	if d.closed.Err() != nil || d.caller.isClosed() {
		made.Close()
	}
}

// errIteratorClosed ends the work of a closed iterator. The application never sees it, because Err returns nil after Close.
var errIteratorClosed = errors.New("the iterator was closed")

// interruption returns an error if the iterator or the store was closed or the context has ended, and otherwise nil.
func (d *dedicated) interruption(ctx context.Context) error {
	switch {
	case d.closed.Err() != nil:
		return errIteratorClosed
	case d.caller.isClosed():
		return rejected("the store was closed")
	case ctx.Err() != nil:
		return &Error{kind: ErrUnavailable, why: "the wait was interrupted: " + ctx.Err().Error(), cause: ctx.Err()}
	}
	return nil
}

// run calls work with a context that is cancelled when interruption would return an error. That context has no deadline, so each request
// has the store's timeout.
func (d *dedicated) run(ctx context.Context, work func(context.Context) error) error {
	if err := d.interruption(ctx); err != nil {
		return err
	}
	inner, stop := context.WithCancel(detached{ctx})
	defer stop()
	go func() {
		select {
		case <-inner.Done():
		case <-ctx.Done():
		case <-d.closed.Done():
		case <-d.caller.closing.Done():
		}
		stop()
	}()
	err := work(inner)
	if why := d.interruption(ctx); err != nil && why != nil {
		return why
	}
	return err
}

// call sends a request once, without retries. The timeout is the store's timeout plus the length of the long poll, q.wait.
func (d *dedicated) call(ctx context.Context, q *request) (out found, err error) {
	c := d.caller
	l, err := c.limit(ctx)
	if err == nil {
		err = l.cancelled()
	}
	if err != nil {
		return out, err
	} else if c.memory != nil {
		out, _, err = c.memory.send(c, l, q)
		return out, err
	}
	q.dedicated, q.revokedAt, l.urgent = d, time.Time{}, d.urgent
	s := sending{caller: c, l: l, q: q, next: d.node, asked: d.asked, knownFirst: d.knownFirst}
	if c.options.Trace != nil {
		s.trace = c.traceparent(ctx)
	}
	n, bad := s.ask(&out)
	if bad == nil {
		s.succeeded(n)
		// Reset the backoff only at a node's second success in a row. A node may answer the first request, which does not wait, and then refuse
		// every long poll.
		if n == d.node {
			d.longest = firstPause
		}
		d.node, d.asked, d.behind = n, nil, nil
		return out, nil
	}
	if bad.isBehind && d.passesOver(n) {
		bad.code, bad.reason = CodeUnavailable, ""
	}
	d.replace(nil, nil)
	if d.node = nil; d.interruption(ctx) == nil { // A long poll that the application has cancelled does not count as a failure of the node.
		if bad.code == 0 && !bad.lost.isBusy() || bad.code.elsewhere() {
			c.rest(n, bad.why)
		}
		s.leave(n)
		d.asked, d.knownFirst, d.after = s.asked, s.knownFirst, bad.wait
	}
	return found{}, &Error{Code: bad.code, reason: bad.reason, Tries: []Try{{n.address, bad.why}}, kind: kindOf(bad.code, false), why: "the request failed"}
}

// passesOver reports whether to pass over a node that may not know the table yet. Each node is passed over only once, so that a dropped
// table still ends the wait promptly.
func (d *dedicated) passesOver(n *node) bool {
	if slices.Contains(d.behind, n) {
		return false
	}
	d.behind = append(d.behind, n)
	return true
}

// moveOn switches away from a node that responds but makes no progress. That node is avoided until all other nodes have also failed to make
// progress.
func (d *dedicated) moveOn(q *request) {
	if d.node == nil {
		return
	}
	count := len(d.caller.ring.Load().candidates(q))
	if count < 2 {
		return
	}
	startsOver := len(d.left)+1 >= count
	for _, one := range d.left {
		startsOver = startsOver || one == d.node
	}
	if startsOver {
		d.left = nil
	}
	d.left = append(d.left, d.node)
	d.node, d.asked = nil, append([]*node(nil), d.left...)
	d.replace(nil, nil)
}

func (l *lost) isBusy() bool { return l != nil && l.busy }

// try makes one attempt at one node, like caller.try, but on the dedicated connection.
func (d *dedicated) try(l *limit, n *node, q *request, trace string, out *found) (*failure, int, *lost) {
	if !d.urgent {
		return d.exchange(l, n, q, trace, out)
	}
	ctx, stop := context.WithCancel(l.ctx)
	defer stop()
	defer n.onHang(stop)()
	watched := *l
	watched.ctx = ctx
	return d.exchange(&watched, n, q, trace, out)
}

func (d *dedicated) exchange(l *limit, n *node, q *request, trace string, out *found) (*failure, int, *lost) {
	c := d.caller
	made, why := d.connect(l, n)
	if why != nil {
		return nil, 0, why
	}
	if c.outdated(made.hello.epoch) {
		if err := c.learn(l, made, made.hello.epoch); err != nil {
			return nil, 0, &lost{why: reason(err)}
		} else if n != d.node {
			return nil, 0, errAgain
		}
	}
	if why := c.withheld(q); why != nil {
		return nil, 0, why
	}
	if q.local && c.ring.Load().remote[made.hello.node] {
		return nil, 0, &lost{why: "the node is in another data centre", busy: true}
	}
	made.out.begin(q.call, made.next())
	q.put(&made.out, &made.hello, l.end, trace)
	made.out.end()
	sent := len(made.out.data)
	bad, err := made.ask(l.ctx, l.end.Add(q.wait), func(r *reader) { *out = r.response(q.call) })
	if err != nil {
		return nil, sent, &lost{why: reason(err), sent: true}
	}
	if q.needsNewConnection(made) {
		d.replace(nil, nil)
		return d.exchange(l, n, q, trace, out)
	}
	return bad, sent, nil
}

// connect returns the connection to the node, which it opens if necessary.
func (d *dedicated) connect(l *limit, n *node) (*connection, *lost) {
	d.mutex.Lock()
	made, at := d.made, d.at
	d.mutex.Unlock()
	if at == n && (time.Since(made.used) < idleMin || quiet(made.plain)) {
		return made, nil
	}
	// Unlike in the pool, a connection that opens too late is discarded, so allow enough time.
	patience := max(l.share, openingMin)
	coming := make(chan opening)
	go func() {
		made, why := n.connect(l.after(patience))
		select {
		case coming <- opening{made: made, err: why}:
		case <-l.ctx.Done():
			if made != nil {
				made.Close()
			}
		}
	}()
	select {
	case opened := <-coming:
		if opened.err == nil {
			d.replace(n, opened.made)
		}
		return opened.made, opened.err
	case <-l.ctx.Done():
		return nil, &lost{why: noConnection, busy: true}
	}
}

// backOff pauses for a random time that grows with each consecutive failure. If until is not zero, the pause ends by then.
func (d *dedicated) backOff(ctx context.Context, until time.Time) error {
	wait := max(d.after, rand.N(d.longest))
	d.longest, d.after = min(2*d.longest, backOffMax), 0
	if err := d.caller.pause(&limit{ctx: ctx}, time.Until(earlier(time.Now().Add(wait), until))); err != nil {
		return err
	}
	return ctx.Err()
}

// persistently runs work, and retries it for as long as the nodes are unavailable.
func (d *dedicated) persistently(ctx context.Context, name, table string, work func(context.Context) error) error {
	once := func(ctx context.Context) (err error) {
		defer d.caller.begin(&ctx, name, table).end(&err)
		return work(ctx)
	}
	for {
		err := once(ctx)
		if !errors.Is(err, ErrUnavailable) {
			return err
		} else if d.interruption(ctx) == nil && d.caller.isLogDue("table "+table) {
			d.caller.print("waiting for changes in table %s failed and will be retried: %v", table, err)
		}
		if err := d.backOff(ctx, time.Time{}); err != nil {
			return err
		}
	}
}

// earlier returns the earlier of two times, of which the zero time stands for never.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
