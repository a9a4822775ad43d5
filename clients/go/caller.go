package ashlar

import (
	"context"
	cryptorand "crypto/rand"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	budgetMax  = 10_000 // The retry budget in tenths of a retry. It is large enough that losing a node with 1,000 calls in flight causes no error.
	retryCost  = 10     // the cost of a retry in budget units; each successful call refunds 1
	firstPause = 20 * time.Millisecond
	pauseMax   = time.Second
	tryMin     = 250 * time.Millisecond
	callMax    = time.Minute
	unreadFor  = time.Minute // how long writes skip the read of the causal context after a read was denied for lack of permission
	logPause   = time.Minute // the minimum interval between two log lines about a node

	oldestAPI        = 11 // the API version of 0.15.0, the oldest release that this library supports
	safeRetriesSince = 12 // the first API version in which a marked retry never replaces a newer value, with the exception below
	safeRemovesSince = 13 // Before this API version, a retried remove with a context could delete a newer value under last_write_wins.
)

// The table's name has the same field ID in every request, and so has the key in every single-key request.
const tableField, keyField = getRequestTable, getRequestKey

// request is a call in progress.
type request struct {
	call, table string
	key         string
	routed      bool                       // whether this is a single-key request, which is routed by its key
	group       func(*ring) (string, bool) // for a scan or a batch within one key group, returns the partition key to route by
	options     int                        // the ID of the RequestOptions field
	level       quorum
	fields      func(w *writer, h *hello) // writes the fields that precede the options, except for the table and the key
	after       func(w *writer)           // writes the fields that follow the options
	write       bool
	operation   bool   // The write is a CRDT operation, which must be retried at the same node, because no other node would recognise the retry.
	overwrites  bool   // The write has no causal context, so a retry could replace other clients' later writes.
	id          []byte // the request ID, by which nodes recognise a retry; send generates one if it is nil
	repeated    bool   // whether an earlier attempt with this ID may have been applied

	round *round // for a batch, what its requests share, or nil

	revokedAt time.Time // when a node first refused this request because of a revoked certificate, or zero

	dedicated *dedicated    // for a long poll, the separate connection to use
	wait      time.Duration // how long the node may hold the request
	local     bool          // whether only a node in the client's data centre may serve the request
}

// round carries the failover of a batch from one request to the next, which retries the items that have failed.
type round struct {
	asked    []*node // the nodes that have failed since the round began
	servedBy *node   // the node that responded to the latest request
}

// needsNewConnection reports whether to repeat the request because the connection's certificate has been revoked. A new connection may
// present a renewed certificate, so the refusal is final only on one that is newer than the request's first refusal.
func (q *request) needsNewConnection(made *connection) bool {
	if made.isRevoked && q.revokedAt.IsZero() {
		q.revokedAt = time.Now()
		return true
	}
	return made.isRevoked && made.opened.Before(q.revokedAt)
}

// put writes all fields of the request.
func (q *request) put(w *writer, h *hello, until time.Time, trace string) {
	if q.options == 0 { // For a request without RequestOptions, q.fields writes every field.
		q.fields(w, h)
		return
	}
	w.text(tableField, q.table)
	if q.routed {
		w.text(keyField, q.key)
	}
	if q.fields != nil {
		q.fields(w, h)
	}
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
	if q.repeated {
		w.flag(requestOptionsRepeated)
	}
	w.stop()
	if q.after != nil {
		q.after(w)
	}
}

// limit holds the deadline of a call, and the other events that can end it early.
type limit struct {
	ctx   context.Context
	end   time.Time
	share time.Duration // the time for one attempt
	// Whether the call avoids all failed nodes. Other calls occasionally probe a failed node, which can cost them a whole attempt.
	urgent bool
	// If abort is set, heartbeats are sent to a node that is slow to respond, and abort is called if they show that the node hangs.
	abort context.CancelFunc
	// If this is the limit of a preliminary read, which precedes a write that can do without it, the deadline of the whole call.
	callEnd time.Time
}

func (l *limit) isPreliminary() bool { return !l.callEnd.IsZero() }

// rank orders the calls that wait for a connection. A preliminary read must not overtake the writes of earlier calls.
func (l *limit) rank() time.Time {
	if l.isPreliminary() {
		return l.callEnd
	}
	return l.end
}

// preliminary returns the limit of a preliminary read, which gets half of the remaining time.
func (l *limit) preliminary() *limit {
	half := *l
	half.end, half.callEnd = l.end.Add(-l.left()/2), l.end
	return &half
}

// givesUpAt reports whether a node's error ends the request, although it is transient.
func (l *limit) givesUpAt(code Code) bool {
	return l.isPreliminary() && (code == CodeUnavailable || code == CodeTimedOut)
}

func (l *limit) left() time.Duration { return time.Until(l.end) }

// after returns the time when wait has passed, or the end of the call if that comes first.
func (l *limit) after(wait time.Duration) time.Time {
	if until := time.Now().Add(wait); until.Before(l.end) {
		return until
	}
	return l.end
}

// cancelled returns the error for a request whose context ended before it was sent, or nil if the context is still live.
func (l *limit) cancelled() error {
	if err := l.ctx.Err(); err != nil {
		return &Error{kind: ErrUnavailable, why: "the request was not sent: " + err.Error(), cause: err}
	}
	return nil
}

// caller holds the state that all calls of a store share.
type caller struct {
	learner
	options Options
	memory  *memory // if not nil, the in-memory store that handles all requests
	names   []*node // the seed addresses as the application gave them

	seeding  sync.Mutex
	seeds    []*node   // the seeds, with each host name expanded into its addresses
	spreadAt time.Time // when a host name was last expanded

	contention contention
	locks      lockQueues
	streaks    streaks

	greeted     chan struct{} // closed when the first node has responded
	greetedOnce sync.Once

	budget atomic.Int64
	// Whether an address that has never responded has timed out. This suggests that the client is outside the cluster's network, and cannot
	// reach the addresses that the nodes advertise.
	far      atomic.Bool
	closing  context.Context // done when the store is closed
	close    context.CancelFunc
	loggedAt sync.Map // when each rate-limited log message was last written, by its subject, such as a node's address
	wins     sync.Map // maps each table that has been read to whether it is a last_write_wins table
	serial   sync.Map // the tables that a read or the ring has reported as serial
	unread   sync.Map // maps each table that this client may not read to the time until which writes skip the read of the causal context
	made     sync.Map // maps each table that this store has created to the time until which some nodes may not know it yet
}

func newCaller(addresses []string, options Options) *caller {
	c := &caller{options: options, greeted: make(chan struct{})}
	c.closing, c.close = context.WithCancel(context.Background())
	c.budget.Store(budgetMax)
	c.contention.queues, c.contention.windows = map[subject]*updateQueue{}, map[subject]lastUpdate{}
	c.locks.all, c.locks.prefix = map[subject]*lockQueue{}, uint64(rand.Int64())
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

// share returns the time for one attempt of a call with this timeout.
func (c *caller) share(timeout time.Duration) time.Duration {
	if timeout/4 < tryMin {
		return tryMin
	}
	return timeout / 4
}

// limit begins a call. Its deadline is that of the context, or else follows from the store's timeout.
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

// limits returns a function that begins each request of a batch.
func (c *caller) limits(ctx context.Context) func() (*limit, error) {
	return func() (*limit, error) { return c.limit(ctx) }
}

// preliminaryLimits is like limits for preliminary reads. If the context has a deadline, all reads share half of the time until then.
func (c *caller) preliminaryLimits(ctx context.Context) func() (*limit, error) {
	end, has := ctx.Deadline()
	end = end.Add(-time.Until(end) / 2)
	return func() (*limit, error) {
		l, err := c.limit(ctx)
		if err != nil {
			return nil, err
		}
		half := l.preliminary()
		if has {
			half.end = earlier(end, l.end)
		}
		return half, nil
	}
}

// newID returns a request ID. It begins with the current time, because a serial table remembers only recent IDs. From the time, the table
// can tell whether an unknown ID is new or may have been forgotten.
func newID() ([]byte, error) {
	id := make([]byte, 16)
	binary.BigEndian.PutUint64(id, uint64(time.Now().UnixMilli())<<16)
	copy(id[6:], "ms")
	_, err := cryptorand.Read(id[8:])
	return id, err
}

// isSerial reports whether the table is known to be serial. It may be wrongly false until the table has been read.
func (c *caller) isSerial(table string) bool {
	_, is := c.serial.Load(table)
	return is
}

// unsafe returns why a write that may have been applied must not be retried, or the empty string if a retry is safe.
func (c *caller) unsafe(q *request) string {
	since := int32(safeRetriesSince)
	if q.call == "remove" && !q.overwrites {
		since = safeRemovesSince
	}
	switch {
	case c.isSerial(q.table): // A retry is safe in a serial table, which never applies a write twice.
	case (q.overwrites || !q.operation && !c.keepsSiblings(q.table)) && c.hasNodeBefore(since):
		return "it was not retried, because a node of an older release could let a retry overwrite a newer value"
	}
	return ""
}

// keepsSiblings reports whether a read has shown that the table is not a last_write_wins table. Only then does a causal context protect
// later writes.
func (c *caller) keepsSiblings(table string) bool {
	wins, _ := c.wins.Load(table)
	return wins == false
}

// mayNotRead reports whether the table has recently denied the read that precedes a write.
func (c *caller) mayNotRead(table string) bool {
	until, is := c.unread.Load(table)
	return is && time.Now().Before(until.(time.Time))
}

// tolerates reports whether a write can go ahead although the read before it has failed with err. It remembers a read that was denied for
// lack of permission. After any other failure, the next write reads again.
func (c *caller) tolerates(ctx context.Context, table string, err error) bool {
	known, is := err.(*Error)
	if !is || known.Code == CodeInvalidRequest || known.Code == CodeNotFound || ctx.Err() != nil || c.isClosed() {
		return false
	}
	if known.Code == CodeNotAuthorized {
		c.unread.Store(table, time.Now().Add(unreadFor))
	}
	return true
}

// withheld returns why a request must not be sent, given what a new connection has revealed, or nil if it may be sent.
func (c *caller) withheld(q *request) *lost {
	if why := c.ring.Load().misconfigured; why != "" {
		c.doubt(0) // The next call fetches the ring again, because the data centre may have been added by then.
		return &lost{why: why, final: true, refusal: &failure{code: CodeInvalidRequest, detail: why}}
	}
	if q.repeated { // The retry may have reached the first node of an older release that this client has met.
		if why := c.unsafe(q); why != "" {
			return &lost{why: why, final: true}
		}
	}
	return nil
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

// errAgain means that the attempt had no effect and that the node should be chosen again, for example because the ring has changed.
var errAgain = &lost{}

// try makes one attempt at one node. isGuess means that the node was chosen before the client had fetched the ring.
func (c *caller) try(l *limit, n *node, stay, isGuess bool, q *request, trace string, out *found) (*failure, int, *lost) {
	if q.dedicated != nil {
		return q.dedicated.try(l, n, q, trace, out)
	}
	if l.abort != nil {
		defer n.onHang(l.abort)()
	}
	if why := n.turn(l, stay); why != nil {
		return nil, 0, why
	}
	until := l.after(l.share)
	patience := until
	if soon := time.Now().Add(farOpening); c.far.Load() && !n.known.Load() && soon.Before(until) && c.knowsOne() {
		patience = soon
	}
	var rival chan struct{}
	if c.far.Load() && !isDone(c.greeted) {
		// No node has responded yet and one address has been silent, so others may be silent too. Use the first that responds.
		rival = c.greeted
		for _, one := range c.ring.Load().nodes {
			if one != n {
				one.greet(l.share)
			}
		}
	}
	made, why := n.acquire(l.ctx, patience, rival)
	if why != nil {
		return nil, 0, why
	}
	if c.isClosed() { // A concurrent Close may have missed this connection.
		n.release(made, false)
		return nil, 0, &lost{why: noConnection, busy: true}
	}
	if l.left() <= 0 || l.ctx.Err() != nil { // The call timed out or was cancelled while it waited for the connection.
		n.release(made, true)
		return nil, 0, &lost{why: "the timeout expired before the request could be sent", busy: true}
	}
	if c.outdated(made.hello.epoch) {
		n.releaseAfter(made, c.learn(l, made, made.hello.epoch))
		return nil, 0, errAgain
	}
	if isGuess && c.ring.Load().epoch > 0 { // The ring arrived while this call was connecting, so choose the node again.
		n.release(made, true)
		return nil, 0, errAgain
	}
	if why := c.withheld(q); why != nil {
		n.release(made, true)
		return nil, 0, why
	}
	made.out.begin(q.call, made.next())
	q.put(&made.out, &made.hello, until, trace)
	made.out.end()
	sent := len(made.out.data)
	bad, err := made.ask(l.ctx, until, func(r *reader) { *out = r.response(q.call) })
	if err == errLate && (l.ctx.Err() != nil || until == l.end) {
		n.leave(made) // The call ran out of time, but the node may be healthy.
		return nil, sent, &lost{why: noAnswer, sent: true}
	} else if err != nil {
		n.release(made, false)
		if l.ctx.Err() != nil {
			err = errors.New("no response yet")
		}
		return nil, sent, &lost{why: reason(err), sent: true}
	}
	if q.needsNewConnection(made) {
		n.release(made, false)
		return nil, 0, errAgain
	}
	if bad == nil && c.outdated(out.epoch) {
		err = c.learn(l, made, out.epoch)
	}
	if bad == nil && q.call == "get" {
		bad = out.partialRead()
	}
	n.releaseAfter(made, err)
	return bad, sent, nil
}

// choose returns the first replica of the key that has not been tried yet. Nodes that have failed recently come last. With knownFirst,
// nodes that have responded before are preferred. With urgent, failed nodes come last even if they are due to be probed.
func (c *caller) choose(q *request, asked []*node, knownFirst, urgent bool) *node {
	avoids := (*node).resting
	if urgent {
		avoids = (*node).failing
	}
	ring := c.ring.Load()
	nodes := ring.candidates(q)
	if knownFirst {
		for _, one := range nodes {
			if one.known.Load() && !slices.Contains(asked, one) && !avoids(one) {
				return one
			}
		}
	}
	var last *node
	fit := func(n *node) bool {
		if slices.Contains(asked, n) || q.local && !slices.Contains(nodes, n) {
			return false
		}
		if n != last && !avoids(n) {
			return true
		}
		if last == nil {
			last = n
		}
		return false
	}
	if place, known := ring.placeOf(q); known {
		if owner := ring.walk(place, c.isSerial(q.table), fit); owner != nil {
			return owner
		}
	} else if len(ring.claims) > 0 { // Any node will do, but those in the client's data centre come first.
		if owner := ring.walk(rand.N(len(ring.claims)), false, fit); owner != nil {
			return owner
		}
	}
	from := rand.N(len(nodes))
	for at := range nodes {
		if n := nodes[(from+at)%len(nodes)]; fit(n) {
			return n
		}
	}
	if last == nil {
		last = nodes[from]
	}
	return last
}

func isDone(signal <-chan struct{}) bool {
	select {
	case <-signal:
		return true
	default:
		return false
	}
}

func (c *caller) othersAreWell() bool {
	for _, one := range c.ring.Load().nodes {
		if !one.failing() {
			return true
		}
	}
	return false
}

// hasNodeBefore reports whether any node has reported an earlier API version. A node that the client has never connected to does not count.
func (c *caller) hasNodeBefore(version int32) bool {
	for _, one := range c.ring.Load().nodes {
		if reported := one.version.Load(); reported != 0 && reported < version {
			return true
		}
	}
	return false
}

// knowsOne reports whether any node has responded yet.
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
		c.log(n, "is failing, so other nodes are tried first: "+why)
	}
	if c.ring.Load().epoch > 0 {
		c.doubt(0)
	}
}

// log writes at most one line a minute about a node.
func (c *caller) log(n *node, what string) {
	if c.isLogDue(n.address) {
		c.print("node %s %s", n.address, what)
	}
}

func (c *caller) isLogDue(subject string) bool {
	now := time.Now()
	if before, isLogged := c.loggedAt.Load(subject); isLogged && now.Sub(before.(time.Time)) < logPause {
		return false
	}
	c.loggedAt.Store(subject, now)
	return true
}

func (c *caller) print(format string, values ...any) {
	if c.options.Log != nil {
		c.options.Log.Printf("ashlar: "+format, values...)
	}
}
