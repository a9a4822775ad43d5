package ashlar

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

const (
	idleMax = 5 * time.Minute // how long an idle connection is reused; a node closes it after ten minutes
	// A connection that was idle for a shorter time is not checked before use, because the check slows a call by 5%.
	idleMin = 100 * time.Millisecond
	restMin = time.Second
	restMax = 30 * time.Second
	// The shortest and longest backoff after a timeout at an address that has never responded. Such an address may never be reachable, as when
	// the nodes run in containers and advertise their internal addresses.
	farMin = 30 * time.Second
	farMax = 10 * time.Minute

	openingMin = 2 * time.Second        // the time allowed for opening a connection, however short the calls' timeouts are
	slice      = 250 * time.Millisecond // the interval at which a call that waits for a connection considers another node

	// The shortened wait for a connection to an address that has never responded. It applies once one such address has timed out, because the
	// others are then probably unreachable too. Connecting continues in the background.
	farOpening = 100 * time.Millisecond

	noAnswer     = "timed out waiting for a response"
	noConnection = "timed out while connecting"
	grace        = 100 * time.Millisecond // extra time for the node's own timeout error to arrive
)

// lost describes an attempt that got no response. sent means that the node may have received the request.
type lost struct {
	why     string
	sent    bool
	busy    bool     // whether the node is not at fault, as when the pool was full or the call was cancelled
	refusal *failure // the error with which the node answered hello, if any
	final   bool     // whether the client has withheld the request, and must not send it to any other node either
}

func (l *lost) Error() string { return l.why }

// node is the client's view of one node: its connections, and how long it is avoided after a failure.
type node struct {
	address string
	caller  *caller
	turns   turns
	left    atomic.Bool  // whether the node has left the ring, in which case connections are closed after use
	host    string       // the host name that the node's certificate must match
	named   bool         // whether this is a seed's host name, which may resolve to several nodes
	known   atomic.Bool  // whether the node has ever responded
	version atomic.Int32 // the API version that the node reported in its last hello, or 0 if it has not responded yet

	greeting  atomic.Bool // whether greet is opening a connection
	heartbeat heartbeat

	mutex     sync.Mutex
	idle      []*connection // ordered by last use, the most recent last
	busy      map[*connection]bool
	restUntil time.Time
	rest      time.Duration // the current pause after a failure, or 0 if the node is healthy
	tried     bool
	opening   map[*opening]bool
	found     *lookup
	silent    time.Time // when a call first timed out at this node; reset by any response
}

// resting reports whether other nodes should be tried first. That is the case during the backoff after a failure. When the backoff ends,
// one call probes this node while the others still avoid it.
func (n *node) resting() bool {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if n.rest == 0 {
		return false
	}
	now := time.Now()
	if now.Before(n.restUntil) {
		return true
	}
	n.restUntil, n.tried = now.Add(n.caller.share(n.caller.options.Timeout)+tryMin), true
	return false
}

// failed records a failed attempt, and reports whether the node was healthy until now. It closes the idle connections, which may be dead
// too.
func (n *node) failed(silent bool) (first bool) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	now := time.Now()
	if n.rest != 0 && !n.tried && now.Before(n.restUntil) {
		return false // Calls that were in flight together count as one failure.
	}
	first, n.tried = n.rest == 0, false
	least, most := restMin, restMax
	if silent && !n.known.Load() {
		n.caller.far.Store(true)
		least, most = farMin, farMax
	}
	if n.rest *= 2; n.rest < least {
		n.rest = least
	} else if n.rest > most {
		n.rest = most
	}
	n.restUntil = now.Add(n.rest)
	for _, one := range n.idle {
		one.Close()
	}
	n.idle = nil
	return first
}

func (n *node) answered() (back bool) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	back, n.rest, n.silent = n.rest != 0, 0, time.Time{}
	return back
}

// unanswered records a call that gave up after a very short wait, which alone does not prove that the node hangs. It returns true once the
// node has been silent for tryMin since the first such call, so that an application with short timeouts still detects a hang.
func (n *node) unanswered() bool {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if n.silent.IsZero() {
		n.silent = time.Now()
	}
	return time.Since(n.silent) >= tryMin
}

// failing reports whether the node has failed and not responded since.
func (n *node) failing() bool {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	return n.rest != 0
}

// turn waits until the call may use one of the node's connections, at most until its deadline. Timing out here does not count as a failure
// of the node. Unless stay is set, turn returns errAgain if the node fails in the meantime and another node is healthy.
func (n *node) turn(l *limit, stay bool) *lost {
	mine := n.turns.ask(l.rank())
	if mine == nil {
		return nil
	}
	for {
		left := min(l.left(), slice)
		timer := time.NewTimer(left)
		over := left <= 0
		select {
		case <-mine.come:
			timer.Stop()
			return nil
		case <-l.ctx.Done():
			over = true
		case <-n.caller.closing.Done():
			over = true
		case <-timer.C:
		}
		timer.Stop()
		if over {
			n.turns.leave(mine)
			return &lost{why: fmt.Sprintf("all %d connections are in use", n.caller.options.Connections), busy: true}
		} else if !stay && n.failing() && n.caller.othersAreWell() {
			n.turns.leave(mine)
			return errAgain
		}
	}
}

// opening is a connection that is being opened. It has its own deadline, so if the call that started it ends first, another call can take
// it over.
type opening struct {
	done   chan struct{}
	made   *connection
	err    *lost
	wanted bool // whether a call is waiting for this connection
}

// acquire returns an idle or new connection. The call must first have obtained a connection slot from turn, and must hand the connection
// back with release. If rival is closed before a new connection is ready, acquire returns errAgain.
func (n *node) acquire(ctx context.Context, until time.Time, rival <-chan struct{}) (*connection, *lost) {
	if found := n.pop(); found != nil {
		return found, nil
	}
	n.mutex.Lock()
	var coming *opening
	for one := range n.opening {
		if !one.wanted {
			coming = one
		}
	}
	if coming != nil {
		n.turns.over() // The adopted connection already occupies a slot of the pool, so this call frees the slot that it had reserved.
		coming.wanted = true
	} else {
		coming = &opening{done: make(chan struct{}), wanted: true}
		n.opening[coming] = true
		last := time.Now().Add(openingMin)
		if until.After(last) {
			last = until
		}
		go n.open(coming, last)
	}
	n.mutex.Unlock()
	timer := time.NewTimer(time.Until(until))
	defer timer.Stop()
	isOvertaken := false
	select {
	case <-coming.done:
	case <-rival:
		isOvertaken = true
	case <-timer.C:
	case <-ctx.Done():
	}
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if n.opening[coming] {
		if coming.wanted = false; isOvertaken {
			return nil, errAgain
		}
		return nil, &lost{why: noConnection, busy: ctx.Err() != nil}
	}
	if coming.err != nil {
		n.turns.over()
		return nil, coming.err
	}
	n.busy[coming.made] = true
	return coming.made, nil
}

// greet opens a connection in the background, and adds it to the pool.
func (n *node) greet(wait time.Duration) {
	if !n.greeting.CompareAndSwap(false, true) {
		return
	}
	go func() {
		defer n.greeting.Store(false)
		l := &limit{ctx: n.caller.closing, end: time.Now().Add(wait)}
		if n.turn(l, true) == nil {
			if made, why := n.acquire(l.ctx, l.end, nil); why == nil {
				n.release(made, true)
			}
		}
	}()
}

func (n *node) open(coming *opening, until time.Time) {
	made, err := n.connect(until)
	// If every call is cancelled before the connection attempt times out, no call sees the timeout, so record the failure here.
	if wanted := n.opened(coming, made, err); !wanted && err != nil && !err.busy && n.known.Load() {
		n.failed(true)
	}
}

// opened records the result of opening a connection, and reports whether a call is still waiting for it. If none is, a successful
// connection goes into the pool.
func (n *node) opened(coming *opening, made *connection, err *lost) (wanted bool) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	delete(n.opening, coming)
	coming.made, coming.err = made, err
	if !coming.wanted {
		if err == nil && n.caller.isClosed() {
			made.Close()
		} else if err == nil {
			made.used = time.Now()
			n.idle = append(n.idle, made)
		}
		n.turns.over()
	}
	close(coming.done)
	return coming.wanted
}

func (n *node) pop() *connection {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	for len(n.idle) > 0 {
		last := n.idle[len(n.idle)-1]
		n.idle = n.idle[:len(n.idle)-1]
		if idle := time.Since(last.used); idle < idleMin || idle < idleMax && quiet(last.plain) {
			n.busy[last] = true
			return last
		}
		last.Close()
	}
	return nil
}

// release returns a connection to the pool if it is good, and otherwise closes it. It also frees the slot.
func (n *node) release(c *connection, good bool) {
	n.mutex.Lock()
	delete(n.busy, c)
	if good = good && !c.isRevoked && !n.left.Load() && !n.caller.isClosed(); good {
		n.idle = append(n.idle, c)
	}
	n.mutex.Unlock()
	if !good {
		c.Close()
	}
	n.turns.over()
}

// releaseAfter releases a connection after an exchange that ended with err, or successfully if err is nil.
func (n *node) releaseAfter(c *connection, err error) {
	if err == errLate {
		n.leave(c)
		return
	} else if err == nil {
		n.noteResponse()
	}
	n.release(c, err == nil)
}

// noteResponse records that the node has responded, and so does not hang, even if it was too slow for the call.
func (n *node) noteResponse() {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.silent = time.Time{}
}

// leave discards the late response to a call that has timed out, in the background, and then returns the connection to the pool.
func (n *node) leave(c *connection) {
	go func() {
		_ = c.SetDeadline(time.Now().Add(openingMin))
		frame, err := c.receive()
		if err == nil {
			c.used = time.Now()
			_, err = answer(frame, c.number, (*reader).rest)
		}
		if err == errLate {
			err = errors.New(noAnswer)
		}
		n.releaseAfter(c, err)
	}()
}

// close closes the idle connections. If all is set, it also closes the connections in use.
func (n *node) close(all bool) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	for _, one := range n.idle {
		one.Close()
	}
	n.idle = nil
	for one := range n.busy {
		if all {
			one.Close()
		}
	}
}

// dial opens a connection without sending hello.
func (n *node) dial(until time.Time) (*connection, *lost) {
	plain, err := dial(n.caller.closing, n.address, until.Add(grace))
	if err != nil {
		return nil, &lost{why: reason(err)}
	}
	made := &connection{Conn: plain, plain: plain}
	if keys := n.tls(); keys != nil {
		made.Conn = tls.Client(plain, keys)
	}
	made.open()
	return made, nil
}

// connect opens a connection and waits for the response to hello, because a process that hangs still accepts connections.
func (n *node) connect(until time.Time) (*connection, *lost) {
	began := time.Now()
	made, why := n.dial(until)
	if why != nil {
		return nil, why
	}
	switch why = made.greet(n.caller.closing, until); {
	case why != nil:
	case made.hello.apiVersion < oldestAPI:
		why = &lost{why: "the node's release is too old for this library, which needs 0.15.0 or later"}
	case made.hello.epoch == 0:
		why = &lost{why: "the node has not joined a cluster yet"}
	default:
		n.heartbeat.noteHandshake(time.Since(began))
		n.version.Store(int32(made.hello.apiVersion))
		if n.noteResponse(); !n.known.Swap(true) {
			n.answered()
			n.caller.greetedOnce.Do(func() { close(n.caller.greeted) })
		}
		return made, nil
	}
	made.Close()
	return nil, why
}

// greet sends hello and stores the response.
func (c *connection) greet(ctx context.Context, until time.Time) *lost {
	c.out.begin("hello", c.next())
	c.out.greet()
	c.out.end()
	bad, err := c.ask(ctx, until, func(r *reader) { c.hello = r.hello() })
	if bad != nil {
		return &lost{why: bad.detail, refusal: bad}
	} else if err != nil {
		return &lost{why: reason(err)}
	}
	return nil
}

// greet writes the fields of a HelloRequest.
func (w *writer) greet() {
	w.text(helloRequestClient, "ashlar-go "+Version)
	w.i32(helloRequestApiVersion, apiVersion)
	w.flag(helloRequestOmitNewestValue)
}

// reason returns the message of a socket error without its addresses, because the node's address already precedes it in an Error.
func reason(err error) string {
	var timeout net.Error
	if errors.As(err, &timeout) && timeout.Timeout() {
		return noAnswer
	}
	if operation, ok := errors.AsType[*net.OpError](err); ok {
		return operation.Op + ": " + operation.Err.Error()
	}
	return err.Error()
}
