package ashlar

import (
	"math"
	"net"
	"sort"
	"strconv"
	"strings"
)

// ring tells which nodes own a key. It never changes: a newer one takes its place.
type ring struct {
	epoch, addresses int64
	partitioner      string
	datacentre       string // whose nodes are asked first
	claims           []claim
	members          []member
	remote           map[string]bool      // the IDs of the members of other data centres; empty if the client's has no members
	tables           map[string]ringTable // those that are not as usual
	nodes            []*node              // the members, then those that only the program named
	whole            bool                 // all that the node told could be read; else it is to be asked again
}

// has tells whether the node is a member.
func (r *ring) has(n *node) bool {
	for at := range r.members {
		if r.members[at].node == n {
			return true
		}
	}
	return false
}

// findRemote must precede clean, because a member without an address may still be reached as a seed.
func (r *ring) findRemote() {
	r.remote = map[string]bool{}
	for _, one := range r.members {
		if one.datacentre != r.datacentre {
			r.remote[one.id] = true
		}
	}
	if len(r.remote) == len(r.members) {
		r.remote = nil
	}
}

// candidates returns the nodes at which to try the request. A local request skips the members of other data centres, if any node remains.
func (r *ring) candidates(q *request) (nodes []*node) {
	if !q.local {
		return r.nodes
	}
	skipped := map[*node]bool{}
	for _, one := range r.members {
		skipped[one.node] = r.remote[one.id]
	}
	for _, one := range r.nodes {
		if !skipped[one] {
			nodes = append(nodes, one)
		}
	}
	if nodes == nil {
		return r.nodes
	}
	return nodes
}

// known gives the node with this address; nil: there is none.
func (r *ring) known(address string) *node {
	for _, one := range r.nodes {
		if one.address == address {
			return one
		}
	}
	return nil
}

// seed sets the nodes: the members, then those that the program named.
func (r *ring) seed(seeds []*node) {
	r.nodes = nil
	named := map[string]bool{}
	add := func(n *node) {
		if !named[n.address] {
			named[n.address] = true
			r.nodes = append(r.nodes, n)
		}
	}
	for _, one := range r.members {
		add(one.node)
	}
	for _, one := range seeds {
		add(one)
	}
}

// readable tells whether an address is host:port. A node may give none for a member that it has not heard since its start.
func readable(address string) bool {
	host, port, err := net.SplitHostPort(address)
	number, wrong := strconv.ParseUint(port, 10, 16)
	return err == nil && wrong == nil && host != "" && number > 0
}

// reachedAt is where the program reaches a node that calls itself so: the map has host:port, or the host alone.
func reachedAt(address string, reached map[string]string) string {
	host, port, err := net.SplitHostPort(address)
	other, is := reached[address]
	if !is && err == nil {
		other, is = reached[host]
	}
	switch {
	case !is:
		return address
	case readable(other):
		return other
	}
	return net.JoinHostPort(strings.Trim(other, "[]"), port)
}

// clean passes over what cannot be read: the member before it on the circle takes its keys meanwhile.
func (r *ring) clean(reached map[string]string) {
	told, claims := r.members, r.claims
	r.members, r.claims = nil, nil
	places, named := make([]int, len(told)), map[string]bool{}
	for at, one := range told {
		one.address = reachedAt(one.address, reached)
		if places[at] = -1; readable(one.address) {
			places[at] = len(r.members)
			r.members = append(r.members, one)
			named[one.address] = true
		}
	}
	for _, one := range claims {
		if one.owner >= 0 && one.owner < len(places) && places[one.owner] >= 0 {
			r.claims = append(r.claims, claim{one.first, places[one.owner]})
		}
	}
	r.whole = len(named) == len(told) && len(r.claims) == len(claims)
}

type claim struct {
	first uint64
	owner int
}

type member struct {
	id, address, datacentre string
	node                    *node
}

type ringTable struct {
	separator string // of its groups; empty: it has none
	serial    bool
}

// ring reads a RingResponse.
func (r *reader) ring() (out ring) {
	out.tables = map[string]ringTable{}
	for id := r.field(); id != 0; id = r.field() {
		switch id {
		case ringResponseEpoch:
			out.epoch = r.i64()
		case ringResponsePartitioner:
			out.partitioner = r.text()
		case ringResponseMembers:
			r.structs(func() { out.members = append(out.members, r.member()) })
		case ringResponseClaims:
			r.structs(func() { out.claims = append(out.claims, r.claim()) })
		case ringResponseAddresses:
			out.addresses = r.i64()
		case ringResponseTables:
			r.structs(func() {
				name, table := r.table()
				out.tables[name] = table
			})
		default:
			r.skip()
		}
	}
	return out
}

func (r *reader) table() (name string, t ringTable) {
	for id := r.field(); id != 0; id = r.field() {
		switch id {
		case ringTableName:
			name = r.text()
		case ringTableGroupBy:
			t.separator = r.text()
		case ringTableSerial:
			t.serial = r.flag()
		default:
			r.skip()
		}
	}
	return name, t
}

func (r *reader) member() (m member) {
	for id := r.field(); id != 0; id = r.field() {
		switch id {
		case ringMemberNode:
			m.id = r.text()
		case ringMemberAddress:
			m.address = r.text()
		case ringMemberDatacentre:
			m.datacentre = r.text()
		default:
			r.skip()
		}
	}
	return m
}

func (r *reader) claim() (c claim) {
	wrong := false
	for id := r.field(); id != 0; id = r.field() {
		switch id {
		case ringClaimFirst:
			first, err := strconv.ParseUint(r.text(), 16, 64)
			if c.first = first; err != nil {
				wrong = true
			}
		case ringClaimOwner:
			c.owner = r.i32()
		default:
			r.skip()
		}
	}
	if wrong {
		c.owner = -1
	}
	return c
}

// groupOf gives what places a key. True: that places all keys which begin so, too.
func (r *ring) groupOf(table, key string) (string, bool) {
	if at := strings.Index(key, r.tables[table].separator); at > 0 {
		return key[:at], true
	}
	return key, false
}

// groupOfAll gives what places all the items, if they are of one group.
func (r *ring) groupOfAll(table string, items []item) (string, bool) {
	first, _ := r.groupOf(table, items[0].key)
	for _, one := range items {
		if group, _ := r.groupOf(table, one.key); group != first {
			return "", false
		}
	}
	return first, r.tables[table].separator != ""
}

// placeOf gives the claim that holds the keys of a request, unless any node serves it.
func (r *ring) placeOf(q *request) (int, bool) {
	if q.routed {
		group, _ := r.groupOf(q.table, q.key)
		return r.place(group)
	}
	if q.group != nil {
		if group, is := q.group(r); is {
			return r.place(group)
		}
	}
	return 0, false
}

// place gives the claim that holds the key, unless any node serves it.
func (r *ring) place(key string) (int, bool) {
	token, longest := xxh3, hashedMax
	switch r.partitioner {
	case "equal_partitions", "hash_ring":
	case "ordered":
		token, longest = ordered, math.MaxInt
	default:
		return 0, false
	}
	if len(r.claims) == 0 || len(key) > longest {
		return 0, false
	}
	t := token(key)
	at := sort.Search(len(r.claims), func(at int) bool { return r.claims[at].first > t })
	return (at + len(r.claims) - 1) % len(r.claims), true
}

// walk calls ask for the owners of a claim and then for all other nodes, those of the own data centre first, until it is true.
// A node may come several times. In a serial table the first owner leads, however far away it is.
func (r *ring) walk(place int, serial bool, ask func(*node) bool) *node {
	for _, near := range [2]bool{true, false} {
		for at := range r.claims {
			owner := &r.members[r.claims[(place+at)%len(r.claims)].owner]
			if (serial || owner.datacentre == r.datacentre) == near && ask(owner.node) {
				return owner.node
			}
		}
	}
	return nil
}
