// Package ashlar stores and reads values in an Ashlar cluster, a distributed key-value store.
//
// A Store finds the node that owns a key, repeats what is safe to repeat, and goes on at other nodes while one is down. Each call
// ends with the deadline of its context, or else after 2 s.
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

// Version is that of the server it came with.
const Version = "0.9.0"

const defaultPort = "7311"

// Options for a Store. What is not set has a default.
type Options struct {
	// Timeout for a whole call whose context has no deadline, repeats included: 2 s, at most a minute.
	Timeout time.Duration
	// Consistency of all tables: as each says.
	Consistency Consistency
	// Datacentre whose nodes to ask first: that of the first node that answers.
	Datacentre string
	// Connections to a node at most: 64. Each serves one call at a time, and more calls wait.
	Connections int
	// TLS for a cluster that wants certificates: that of the folder ASHLAR_KEYS, if it is set. See Keys.
	TLS *tls.Config
	// OnCall is called after each try of a call, for metrics. It must be quick.
	OnCall func(Event)
	// Trace gives the W3C traceparent that goes with a call.
	Trace func(context.Context) string
	// Around is called at the begin of each whole call of the program, for traces. It may give another context, and a function that is
	// told how the call ended.
	Around func(context.Context, Call) (context.Context, func(error))
	// Addresses under which the program reaches nodes that call themselves otherwise: {"10.0.0.1:7311": "localhost:17311"}.
	Addresses map[string]string
	// Log hears when a node fails or is back, and when the ring changes: at most a line a minute about each node.
	Log *log.Logger
}

// Event is one try of a call. It has no key and no value.
type Event struct {
	Call, Table, Node string
	Try               int // 1 for the first
	Duration          time.Duration
	Failed            bool
	Code              Code // why; 0: no answer
	Bytes             int  // sent
}

// Call is one call of the program, with all its tries. It has no key and no value.
type Call struct {
	Name  string // Get, Put, Update, ...; each page of a scan is a Scan
	Table string
}

// Store is the cluster: one for the whole program, for any number of goroutines.
type Store struct{ caller *caller }

// Open takes the nodes as "n1,n2:7311"; without any those of ASHLAR_ENDPOINTS, or else this machine. It connects at the first call.
// "memory://" is for tests: a store in this process, without nodes.
// One Options may follow.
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
	if folder := os.Getenv("ASHLAR_KEYS"); folder != "" && chosen.TLS == nil {
		keys, err := Keys(folder)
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
		return nil, rejected("the timeout is %v: at most %v", chosen.Timeout, callMax)
	}
	if chosen.Connections == 0 {
		chosen.Connections = 64
	}
	addresses := addressesOf(nodes, defaultPort)
	if len(addresses) == 0 || chosen.Connections < 0 {
		return nil, rejected("no node is named, or connections are %d", chosen.Connections)
	}
	made := newCaller(addresses, chosen)
	var err error
	if made.memory, err = memoryOf(nodes); err != nil {
		return nil, err
	}
	return &Store{made}, nil
}

// addressesOf gives each of the nodes once, with a port.
func addressesOf(nodes, usual string) (addresses []string) {
	named := map[string]bool{}
	for _, one := range strings.Split(nodes, ",") {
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

// Close ends the calls that are under way. A program may end without it.
func (s *Store) Close() error {
	s.caller.close()
	for _, one := range s.caller.ring.Load().nodes {
		one.close(true)
	}
	return nil
}

// Ping is nil once a node has answered: for a health check.
func (s *Store) Ping(ctx context.Context) error {
	l, err := s.caller.limit(ctx)
	if err == nil {
		_, _, err = s.caller.send(l, &request{call: "hello", fields: func(w *writer, _ *hello) { w.greet() }})
	}
	return err
}

// Table has values of bytes. JSON, Text and Values make others of it.
func (s *Store) Table(name string) *Table[[]byte] {
	same := func(value []byte) ([]byte, error) { return value, nil }
	return &Table[[]byte]{caller: s.caller, name: name, level: s.caller.options.Consistency, encode: same, decode: same}
}

// Consistency says how many replicas must answer: Replicas(2), or one of the levels.
type Consistency struct{ level, replicas int }

// The levels. The zero value is what the table says.
var (
	One         = Consistency{level: levelOne}
	Two         = Consistency{level: levelTwo}
	Three       = Consistency{level: levelThree}
	Quorum      = Consistency{level: levelQuorum}
	All         = Consistency{level: levelAll}
	LocalOne    = Consistency{level: levelLocalOne}
	LocalQuorum = Consistency{level: levelLocalQuorum}
	EachQuorum  = Consistency{level: levelEachQuorum}
	Any         = Consistency{level: levelAny} // of a write; its reads ask one replica
)

// Replicas is a number of replicas that must answer.
func Replicas(count int) Consistency { return Consistency{level: levelCount, replicas: count} }

func (c Consistency) write(w *writer, write bool) {
	if c == (Consistency{}) {
		return
	}
	if c == Any && !write {
		c = One
	}
	w.structure(requestOptionsConsistency)
	w.i32(consistencyLevel, c.level)
	if c.level == levelCount {
		w.i32(consistencyReplicas, c.replicas)
	}
	w.stop()
}
