// Package ashlar is the Go client for Ashlar, a distributed key-value store.
//
// A Store routes each request to a replica of its key, retries when that is safe, and fails over to other nodes while one is down. A call
// ends at the deadline of its context, or after 2 seconds if the context has none.
package ashlar

import (
	"context"
	"crypto/tls"
	"log"
	"net"
	"os"
	"strings"
	"time"
)

// Version is the Ashlar release that this library belongs to.
const Version = "1.0.0"

const defaultPort = "7311"

// Options configures a Store. Every field is optional.
type Options struct {
	// Timeout limits a whole call, including retries, if its context has no deadline. The default is 2 seconds, the maximum a minute.
	Timeout time.Duration
	// Consistency applies to all tables. The default is each table's own setting.
	Consistency Consistency
	// OwnersOnly requests a strict quorum in all tables; see Table.OwnersOnly. If it is false, each table's own setting applies.
	OwnersOnly bool
	// Datacentre is the data centre whose nodes are tried first. The default is that of the first node that responds. Calls fail with
	// ErrRejected if no node is in it.
	Datacentre string
	// Connections is the maximum number of connections to each node, 64 by default. Each serves one call at a time; further calls wait.
	Connections int
	// TLS configures the client certificate and the CA. By default they come from ASHLAR_TLS_BUNDLE, or else from ASHLAR_TLS_DIR. See Keys.
	TLS *tls.Config
	// OnCall is called after each attempt of a call, for metrics. It must return quickly, and may be called from several goroutines at once.
	OnCall func(Event)
	// Trace returns the W3C traceparent to send with a call.
	Trace func(context.Context) string
	// Around is called at the start of each whole call, for tracing. It can return a derived context, and a function that receives the call's
	// error when the call ends. That function can call TimingOf to learn where the call spent its time.
	Around func(context.Context, Call) (context.Context, func(error))
	// Addresses maps advertised node addresses to reachable ones: {"10.0.0.1:7311": "localhost:17311"}.
	Addresses map[string]string
	// Log receives a line when a node fails or recovers (at most one a minute for each node), and when the ring changes.
	Log *log.Logger
}

// Event describes one attempt of a call. It contains no key or value.
type Event struct {
	Call, Table, Node string
	Try               int // 1 for the first attempt
	Duration          time.Duration
	Failed            bool
	Code              Code // if Failed: the error code, or 0 if the node did not respond
	Bytes             int  // the size of the request
}

// Call describes a whole call with all its attempts. It contains no key or value.
type Call struct {
	Name  string // Get, Put, Update, ...; each page of a scan is a Scan
	Table string
}

// Store is a client for one cluster. It is safe for concurrent use, so the whole program can share one.
type Store struct{ caller *caller }

// Open returns a client for the cluster of these nodes, such as "n1,n2:7311". An empty string stands for ASHLAR_ENDPOINTS, or else
// 127.0.0.1, and "memory://" opens an in-memory store for tests. The client connects on first use. At most one Options may follow.
func Open(nodes string, options ...Options) (*Store, error) {
	chosen := Options{}
	if len(options) > 0 {
		chosen = options[0]
	}
	if nodes == "" {
		if nodes = os.Getenv("ASHLAR_ENDPOINTS"); nodes == "" {
			nodes = "127.0.0.1"
		}
	}
	if chosen.TLS == nil {
		keys, err := tlsOfEnvironment()
		if err != nil {
			return nil, err
		}
		chosen.TLS = keys
	}
	switch {
	case len(options) > 1:
		return nil, rejected("Open takes one Options, not %d", len(options))
	case chosen.Timeout == 0:
		chosen.Timeout = 2 * time.Second
	case chosen.Timeout < 0 || chosen.Timeout > callMax:
		return nil, rejected("Timeout must be positive and at most %v, not %v", callMax, chosen.Timeout)
	}
	if chosen.Connections == 0 {
		chosen.Connections = 64
	}
	addresses := addressesOf(nodes, defaultPort)
	if len(addresses) == 0 || chosen.Connections < 0 {
		return nil, rejected("Open requires at least one node, and Connections (%d) must not be negative", chosen.Connections)
	}
	made := newCaller(addresses, chosen)
	var err error
	if made.memory, err = memoryOf(nodes); err != nil {
		return nil, err
	}
	return &Store{made}, nil
}

// addressesOf returns the distinct addresses in a comma-separated list as host:port, with usual as the default port.
func addressesOf(nodes, usual string) (addresses []string) {
	named := map[string]bool{}
	for one := range strings.SplitSeq(nodes, ",") {
		if one = strings.TrimSpace(one); one == "" {
			continue
		}
		host, port, err := net.SplitHostPort(one)
		if err != nil {
			host, port = strings.Trim(one, "[]"), usual
		}
		if address := net.JoinHostPort(host, port); !named[address] {
			named[address] = true
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// Close aborts calls in progress and closes all connections. A program can also exit without calling it.
func (s *Store) Close() error {
	s.caller.close()
	for _, one := range s.caller.ring.Load().nodes {
		one.close(true)
	}
	return nil
}

// Ping returns nil if any node responds. Use it for health checks.
func (s *Store) Ping(ctx context.Context) error {
	l, err := s.caller.limit(ctx)
	if err == nil {
		_, _, err = s.caller.send(l, &request{call: "hello", fields: func(w *writer, _ *hello) { w.greet() }})
	}
	return err
}

// Table opens a table whose values are byte slices. Wrap it with JSON, Text or Values for other types.
func (s *Store) Table(name string) *Table[[]byte] {
	same := func(value []byte) ([]byte, error) { return value, nil }
	t := &Table[[]byte]{caller: s.caller, name: name, level: quorum{Consistency: s.caller.options.Consistency}, encode: same, decode: same}
	if s.caller.options.OwnersOnly {
		return t.OwnersOnly(true)
	}
	return t
}

// Consistency is a consistency level: one of the named levels, or a number such as Replicas(2).
type Consistency struct{ level, replicas int }

// The named consistency levels. The zero Consistency stands for the table's own setting.
var (
	One         = Consistency{level: levelOne}
	Two         = Consistency{level: levelTwo}
	Three       = Consistency{level: levelThree}
	Quorum      = Consistency{level: levelQuorum}
	All         = Consistency{level: levelAll}
	LocalOne    = Consistency{level: levelLocalOne}
	LocalQuorum = Consistency{level: levelLocalQuorum}
	EachQuorum  = Consistency{level: levelEachQuorum}
	Any         = Consistency{level: levelAny} // for writes; reads at this level use One
)

// Replicas returns the consistency level at which count replicas must respond.
func Replicas(count int) Consistency { return Consistency{level: levelCount, replicas: count} }

// quorum says how many nodes must respond to a request, and whether fallback nodes count. Its zero value stands for the table's settings.
type quorum struct {
	Consistency
	ownersOnly, hasOwnersOnly bool
}

func (c quorum) write(w *writer, write bool) {
	if c == (quorum{}) {
		return
	}
	if c.Consistency == Any && !write {
		c.Consistency = One
	}
	w.structure(requestOptionsConsistency)
	w.i32(consistencyLevel, c.level)
	if c.level == levelCount {
		w.i32(consistencyReplicas, c.replicas)
	}
	if c.hasOwnersOnly {
		w.boolean(consistencyOwnersOnly, c.ownersOnly)
	}
	w.stop()
}
