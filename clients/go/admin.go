package ashlar

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"time"
)

const (
	// The timeout is divided among at most this many nodes, so that a node that hangs leaves time to try the others.
	adminShares         = 3
	adminPort           = "7312"
	madeWithin          = 10 * time.Second       // the default timeout, which is long because all members must agree on a new table
	newTableKnownWithin = 10 * time.Second       // the time within which every node is expected to learn of a new table
	adminPause          = 100 * time.Millisecond // the pause between two rounds of attempts
)

// releasedWithoutExpiry has the bundled resolvers whose values never expire. Releases before 0.9.0 have created such tables with a TTL,
// which is now refused.
var releasedWithoutExpiry = map[string]bool{"crdt": true}

// NewTable holds the settings for CreateTable.
type NewTable struct {
	Resolver string // the conflict resolver, such as "crdt" or "serial"; defaults to the nodes' setting
	GroupBy  string // with "/", the part of a key before the first "/" is its partition key
	Replicas int
	TTL      TTL    // the default TTL of the table's values, rounded up to whole seconds; 0 means no expiry
	Admin    string // the nodes' admin addresses, "n1:7312,n2:7312"; defaults to ASHLAR_ADMIN, or else port 7312 on the nodes
}

// CreateTable creates a table. If it already exists, CreateTable returns false and leaves it unchanged. The call times out after ten
// seconds if the context has no deadline.
func (s *Store) CreateTable(ctx context.Context, name string, how NewTable) (bool, error) {
	c := s.caller
	if _, has := ctx.Deadline(); !has {
		inner, done := context.WithTimeout(ctx, madeWithin)
		defer done()
		ctx = inner
	}
	l, err := c.limit(ctx)
	if err != nil {
		return false, err
	}
	switch {
	case l.cancelled() != nil:
		return false, l.cancelled()
	case how.TTL != 0 && how.TTL < TTL(time.Millisecond):
		return false, rejected("the TTL of a table must be a duration such as 60 * time.Second, or 0 for no expiry, not %v", time.Duration(how.TTL))
	case how.TTL > 0 && releasedWithoutExpiry[how.Resolver]:
		if may, err := s.mayCreateWithTTL(l, name); !may {
			return false, err
		}
	}
	if c.memory != nil {
		return c.memory.createTable(name, how)
	}
	names, timeout := c.adminPorts(how.Admin), l.left()
	var tries []Try
	landed := false
	for {
		ports := c.eachAddress(l, names)
		share := timeout / adminShares
		if len(ports) > 0 && len(ports) < adminShares {
			share = timeout / time.Duration(len(ports))
		}
		for _, port := range ports {
			bad, sent, why := c.createTable(&limit{ctx: ctx, end: l.after(share)}, port, name, how)
			if bad == nil && why == nil || bad != nil && bad.code == CodeConflict {
				c.made.Store(name, time.Now().Add(newTableKnownWithin))
				return bad == nil || landed, nil
			}
			if bad != nil {
				tries = append(tries, Try{port.address, bad.detail})
				landed = landed || bad.landed
				if !bad.code.passing() {
					return false, &Error{Code: bad.code, reason: bad.reason, Tries: tries[:len(tries)-1], kind: ErrRejected, why: bad.detail}
				}
			} else {
				tries = append(tries, Try{port.address, reason(why)})
				landed = landed || sent
			}
			if ctx.Err() != nil {
				break
			}
		}
		if err := c.pause(l, adminPause); err != nil {
			why := "the table was not created before the timeout: check that Admin or ASHLAR_ADMIN lists the nodes' admin addresses"
			if landed {
				why = "the request to create the table timed out"
			}
			return false, &Error{Tries: tries, kind: kindOf(0, landed), why: why, cause: ctx.Err()}
		}
	}
}

// mayCreateWithTTL reports whether to ask a node for a CRDT table with a TTL. That is not the case if the table exists already, so that an
// application that creates the table at every start keeps working.
func (s *Store) mayCreateWithTTL(l *limit, name string) (bool, error) {
	if _, err := s.Table(name).readContext(l, "-"); !errors.Is(err, ErrRejected) {
		return false, err
	}
	return true, nil
}

func (c *caller) adminPorts(given string) (out []*node) {
	if given == "" {
		given = os.Getenv("ASHLAR_ADMIN")
	}
	if given == "" {
		for _, one := range c.names {
			out = append(out, c.node(net.JoinHostPort(one.host, adminPort)))
		}
		return out
	}
	for _, one := range addressesOf(given, adminPort) {
		out = append(out, c.node(one))
	}
	return out
}

// eachAddress resolves the host names, and returns a node for each distinct address.
func (c *caller) eachAddress(l *limit, names []*node) (out []*node) {
	seen := map[string]bool{}
	for _, name := range names {
		found := &lookup{done: make(chan struct{})}
		if found.ask(l.ctx, name.address); len(found.addresses) < 2 {
			found.addresses = []string{name.address}
		}
		for _, address := range found.addresses {
			if !seen[address] {
				one := c.node(address)
				one.host, seen[address], out = name.host, true, append(out, one)
			}
		}
	}
	return out
}

func (c *caller) createTable(l *limit, port *node, name string, how NewTable) (bad *failure, sent bool, err error) {
	until := l.after(openingMin)
	made, why := port.dial(until)
	if why != nil {
		return nil, false, why
	}
	defer made.Close()
	timeoutAt := how.write(&made.out, made.next(), name)
	if left := int(l.left() / time.Millisecond); left > 0 {
		made.out.i32(timeoutAt, left)
	}
	made.out.end()
	bad, err = made.ask(l.ctx, l.end, (*reader).rest)
	return bad, true, err
}

// write begins the request, and returns the ID of its timeout field. Only set_table supports key groups.
func (how NewTable) write(w *writer, number int32, name string) int {
	seconds := int64(math.Ceil(time.Duration(how.TTL).Seconds()))
	if how.GroupBy == "" {
		w.begin("create_table", number)
		w.text(createTableRequestName, name)
		w.i32(createTableRequestReplicas, how.Replicas)
		if how.Resolver != "" {
			w.text(createTableRequestResolver, how.Resolver)
		}
		if seconds > 0 {
			w.i64(createTableRequestTtlS, seconds)
		}
		return createTableRequestTimeoutMs
	}
	settings := [][2]string{{"group-by", how.GroupBy}}
	if how.Resolver != "" {
		settings = append(settings, [2]string{"resolver", how.Resolver})
	}
	if how.Replicas != 0 {
		settings = append(settings, [2]string{"replicas", fmt.Sprint(how.Replicas)})
	}
	if seconds > 0 {
		settings = append(settings, [2]string{"ttl", fmt.Sprint(seconds, "s")})
	}
	w.begin("set_table", number)
	w.text(setTableRequestName, name)
	w.list(setTableRequestSettings, typeStruct, len(settings))
	for _, one := range settings {
		w.text(factName, one[0])
		w.text(factText, one[1])
		w.stop()
	}
	w.flag(setTableRequestCreate)
	return setTableRequestTimeoutMs
}

// isNew reports whether this store has just created the table, so that some nodes may not know it yet.
func (c *caller) isNew(table string) bool {
	until, is := c.made.Load(table)
	return is && time.Now().Before(until.(time.Time))
}
