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
	idleMax = 5 * time.Minute        // a node closes idle connections after ten
	idleMin = 100 * time.Millisecond // before that nobody looks whether it is still open: that costs a twentieth of a call
	restMin = time.Second
	restMax = 30 * time.Second
	farMin  = 30 * time.Second // after the silence of an address that has never answered: behind published ports none does
	farMax  = 10 * time.Minute

	openingMin = 2 * time.Second        // for a connection, however little time each call has
	slice      = 250 * time.Millisecond // until a call that waits for its turn looks for another node

	glance = 100 * time.Millisecond // for a connection to such an address once one was silent; it goes on without the call

	noAnswer     = "timed out waiting for a response"
	noConnection = "timed out while connecting"
	grace        = 100 * time.Millisecond // for what the node says about a time-out
)

// lost: no answer will come. sent tells whether the node may have got the request.
type lost struct {
	why  string
	sent bool
	busy bool     // the node may be well
	said *failure // by the node to hello
}

func (l *lost) Error() string { return l.why }

// node is one node as a client sees it: its connections, and how long it is left alone after a failure.
type node struct {
	address string
	caller  *caller
	turns   turns
	left    atomic.Bool // the ring: then no connection outlives its call
	host    string      // for which its certificate is
	named   bool        // by the program: it may stand for several
	known   atomic.Bool // it has answered once
	noTouch atomic.Bool // its last hello had an API version without touches

	heartbeat heartbeat

	mutex     sync.Mutex
	idle      []*connection // the one used last is at the end
	busy      map[*connection]bool
	restUntil time.Time
	rest      time.Duration // 0: it is well
	tried     bool
	opening   map[*opening]bool
	found     *lookup
	silent    time.Time // it has answered nothing since a call was given up then
}

// resting tells whether to ask others first. After each pause one call tries the node, while others go on without it.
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

// failed: a try there came to nothing. All idle connections are closed: they may be as dead.
func (n *node) failed(silent bool) (first bool) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	now := time.Now()
	if n.rest != 0 && !n.tried && now.Before(n.restUntil) {
		return false // calls that fail together are one failure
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

// unanswered: a call was given up before the node was late. True if it hangs: where all calls end so soon, nobody else finds out.
func (n *node) unanswered() bool {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if n.silent.IsZero() {
		n.silent = time.Now()
	}
	return time.Since(n.silent) >= tryMin
}

// failing tells whether it has failed, and not answered since.
func (n *node) failing() bool {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	return n.rest != 0
}

// turn waits for the right to a connection, as long as the call has time: that others have all of them is no failure of the node.
// errAgain: it has failed meanwhile, and others are well.
func (n *node) turn(l *limit, stay bool) *lost {
	mine := n.turns.ask(l.end)
	if mine == nil {
		return nil
	}
	for {
		left := shorter(l.left(), slice)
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

// opening is a connection on its way. It has a time of its own: the call that wants it may end before, and the next one takes it.
type opening struct {
	done   chan struct{}
	made   *connection
	err    *lost
	wanted bool // by a call, which has the slot
}

// take gives a connection for one call that has had its turn: put it back with give.
func (n *node) take(ctx context.Context, until time.Time) (*connection, *lost) {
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
		n.turns.over() // it has one already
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
	select {
	case <-coming.done:
	case <-timer.C:
	case <-ctx.Done():
	}
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if n.opening[coming] {
		coming.wanted = false
		return nil, &lost{why: noConnection, busy: ctx.Err() != nil}
	}
	if coming.err != nil {
		n.turns.over()
		return nil, coming.err
	}
	n.busy[coming.made] = true
	return coming.made, nil
}

func (n *node) open(coming *opening, until time.Time) {
	made, err := n.connect(until)
	// Where calls are cancelled sooner than this, none may be there to hear that the node hangs.
	if wanted := n.opened(coming, made, err); !wanted && err != nil && !err.busy && n.known.Load() {
		n.failed(true)
	}
}

// opened hands the outcome to the call that wants it, if there is one.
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

// give puts a connection back, or closes it after anything but an answer.
func (n *node) give(c *connection, good bool) {
	n.mutex.Lock()
	delete(n.busy, c)
	if good = good && !n.left.Load() && !n.caller.isClosed(); good {
		n.idle = append(n.idle, c)
	}
	n.mutex.Unlock()
	if !good {
		c.Close()
	}
	n.turns.over()
}

// giveAfter puts a connection back behind an answer, or the error that came in its place.
func (n *node) giveAfter(c *connection, err error) {
	if err == errLate {
		n.leave(c)
		return
	} else if err == nil {
		n.heard()
	}
	n.give(c, err == nil)
}

// heard: it does not hang, though calls may have too little time for it.
func (n *node) heard() {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.silent = time.Time{}
}

// leave drops the answer to a call that had no time for it, when it comes. Then the connection serves others.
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
		n.giveAfter(c, err)
	}()
}

// close ends the idle connections, or all.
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

// dial opens a connection on which nothing was said yet.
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

// connect opens a connection. A process that hangs still takes connections: so nothing is sent before it has answered hello.
func (n *node) connect(until time.Time) (*connection, *lost) {
	began := time.Now()
	made, why := n.dial(until)
	if why != nil {
		return nil, why
	}
	switch why = made.greet(n.caller.closing, until); {
	case why != nil:
	case made.hello.epoch == 0:
		why = &lost{why: "the node has not joined a cluster yet"}
	default:
		n.heartbeat.noteHandshake(time.Since(began))
		n.noTouch.Store(made.hello.apiVersion < touchSince)
		if n.heard(); !n.known.Swap(true) {
			n.answered()
		}
		return made, nil
	}
	made.Close()
	return nil, why
}

// greet sends hello, and keeps what the node says of itself.
func (c *connection) greet(ctx context.Context, until time.Time) *lost {
	c.out.begin("hello", c.next())
	c.out.greet()
	c.out.end()
	bad, err := c.ask(ctx, until, func(r *reader) { c.hello = r.hello() })
	if bad != nil {
		return &lost{why: bad.detail, said: bad}
	} else if err != nil {
		return &lost{why: reason(err)}
	}
	return nil
}

// greet says who calls.
func (w *writer) greet() {
	w.text(helloRequestClient, "ashlar-go "+Version)
	w.i32(helloRequestApiVersion, apiVersion)
}

// reason gives the error of a socket without the addresses, which stand before it.
func reason(err error) string {
	var timeout net.Error
	if errors.As(err, &timeout) && timeout.Timeout() {
		return noAnswer
	}
	var operation *net.OpError
	if errors.As(err, &operation) {
		return operation.Op + ": " + operation.Err.Error()
	}
	return err.Error()
}
