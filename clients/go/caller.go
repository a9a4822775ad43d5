package ashlar

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"math"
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
	unreadFor  = time.Minute // until a write tries again to read a table that it may not
	logPause   = time.Minute // between two lines about a node
)

// Every request has its table there, and every one for one key its key.
const tableField, keyField = getRequestTable, getRequestKey

// request is one call on its way.
type request struct {
	call, table string
	key         string
	routed      bool                       // by its key: it is one for one key
	group       func(*ring) (string, bool) // by which one without a key is routed
	options     int                        // number of the field for RequestOptions
	level       Consistency
	fields      func(w *writer, h *hello) // those before it, but for table and key
	after       func(w *writer)           // those behind it
	write       bool
	operation   bool   // on a value that merges: only the node that may have taken it knows it again
	overwrites  bool   // whatever is there: a repeat could replace what others wrote since the first try
	id          []byte // by which nodes know a write again; none: one is made
	repeated    bool   // a try with that id may have been made

	dedicated *dedicated    // the connection of a request that waits at the node
	wait      time.Duration // for how long it may do so
	local     bool          // only a node in the client's data centre may serve it
}

// put writes all fields of the request.
func (q *request) put(w *writer, h *hello, until time.Time, trace string) {
	if q.options == 0 { // it has neither a table nor options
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

// limit is what a call may take.
type limit struct {
	ctx   context.Context
	end   time.Time
	share time.Duration // of one try
	// An urgent call never serves as the probe of whether a node that has failed is back, because that may take its whole share.
	urgent bool
	// If set, abort ends the call as soon as heartbeats show that its node hangs. None is sent if the node responds promptly.
	abort context.CancelFunc
}

func (l *limit) left() time.Duration { return time.Until(l.end) }

// after returns the time when wait has passed, or the end of the call if that comes first.
func (l *limit) after(wait time.Duration) time.Time {
	if until := time.Now().Add(wait); until.Before(l.end) {
		return until
	}
	return l.end
}

// cancelled is the error of a request whose context ended before it was sent, or nil.
func (l *limit) cancelled() error {
	if err := l.ctx.Err(); err != nil {
		return &Error{kind: ErrUnavailable, why: "the request was not sent: " + err.Error(), cause: err}
	}
	return nil
}

// caller has what all calls of a store share.
type caller struct {
	learner
	options Options
	memory  *memory // where no node is asked
	names   []*node // as the program has them

	seeding  sync.Mutex
	seeds    []*node   // the same, with a node for each address of a name
	spreadAt time.Time // when that was looked up

	contention contention
	locks      lockQueues

	budget  atomic.Int64
	far     atomic.Bool     // an address that never answered was silent: perhaps none is within reach but those that did
	closing context.Context // done when the store is closed
	close   context.CancelFunc
	told    sync.Map // address: when something was logged about it
	wins    sync.Map // table: whether the latest write wins there, as its gets tell
	serial  sync.Map // tables that are, as their gets and the ring tell
	unread  sync.Map // table that this program may not read: until when its writes do not try
	made    sync.Map // table that this program has made: until when a node may not have heard of it
}

func newCaller(addresses []string, options Options) *caller {
	c := &caller{options: options}
	c.closing, c.close = context.WithCancel(context.Background())
	c.budget.Store(budgetMax)
	c.contention.queues, c.contention.windows = map[subject]*updateQueue{}, map[subject]lastUpdate{}
	c.locks.all, c.locks.prefix = map[subject]*lockQueue{}, uint64(random(math.MaxInt64))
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

// newID begins with the time, by which a serial table knows whether it can still remember the write.
func newID() ([]byte, error) {
	id := make([]byte, 16)
	binary.BigEndian.PutUint64(id, uint64(time.Now().UnixMilli())<<16)
	copy(id[6:], "ms")
	_, err := rand.Read(id[8:])
	return id, err
}

// isSerial tells it as far as is known: a get finds out.
func (c *caller) isSerial(table string) bool {
	_, is := c.serial.Load(table)
	return is
}

// unsafe says why a write that may have been made is not sent again; empty if it is.
func (c *caller) unsafe(q *request) string {
	switch {
	case c.isSerial(q.table): // nothing is written twice there
	case c.latestWins(q.table):
		return "it was not retried, because in a last_write_wins table a retry could overwrite a newer value"
	case q.overwrites:
		return "it was not retried, because without the read permission a retry could overwrite a newer value"
	}
	return ""
}

func (c *caller) latestWins(table string) bool {
	wins, _ := c.wins.Load(table)
	return wins == true
}

// mayNotRead tells whether a read before a write was refused lately.
func (c *caller) mayNotRead(table string) bool {
	until, is := c.unread.Load(table)
	return is && time.Now().Before(until.(time.Time))
}

// refusesReads tells whether this error of a read before a write is for lack of the right, and remembers that.
func (c *caller) refusesReads(table string, err error) bool {
	if !errors.Is(err, ErrNotAuthorized) {
		return false
	}
	c.unread.Store(table, time.Now().Add(unreadFor))
	return true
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

// try asks one node once. isGuess means that the node was chosen before the first ring was known.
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
	if l.left() <= 0 || l.ctx.Err() != nil { // nobody waits for it any more
		n.give(made, true)
		return nil, 0, &lost{why: "the timeout expired before the request could be sent", busy: true}
	}
	if c.outdated(made.hello.epoch) {
		n.giveAfter(made, c.learn(l, made, made.hello.epoch))
		return nil, 0, errAgain
	}
	if isGuess && c.ring.Load().epoch > 0 { // The ring has arrived while this call was connecting.
		n.give(made, true)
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
			err = errors.New("no response yet")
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
// knownFirst: those that have ever answered before others. urgent: see limit.
func (c *caller) choose(q *request, asked []*node, knownFirst, urgent bool) *node {
	avoids := (*node).resting
	if urgent {
		avoids = (*node).failing
	}
	ring := c.ring.Load()
	nodes := ring.candidates(q)
	if knownFirst {
		for _, one := range nodes {
			if one.known.Load() && !contains(asked, one) && !avoids(one) {
				return one
			}
		}
	}
	var last *node
	fit := func(n *node) bool {
		if contains(asked, n) || q.local && !contains(nodes, n) {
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
	}
	from := int(random(int64(len(nodes))))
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
	if before, told := c.told.Load(subject); told && now.Sub(before.(time.Time)) < logPause {
		return false
	}
	c.told.Store(subject, now)
	return true
}

func (c *caller) print(format string, values ...any) {
	if c.options.Log != nil {
		c.options.Log.Printf("ashlar: "+format, values...)
	}
}
