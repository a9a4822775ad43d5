package ashlar

import (
	"math"
	"net"
	"sort"
	"strconv"
	"strings"
)

// ring routes keys to their replicas. It is immutable, and is replaced as a whole.
type ring struct {
	epoch, addresses int64
	tokenFunction    string // how the token of a key is computed; empty if that is unknown
	datacentre       string // the data centre whose nodes are tried first
	claims           []claim
	members          []member
	remote           map[string]bool      // the IDs of the members of other data centres; empty if the client's has no members
	tables           map[string]ringTable // the tables that are serial or have key groups
	nodes            []*node              // the members, followed by the seeds that are not members
	whole            bool                 // whether all member addresses and token ranges were valid; if not, the ring is fetched again

	hasSeenDatacentre bool   // whether the client's data centre has had a member in this or an earlier ring
	misconfigured     string // why calls are rejected, if the application has named a data centre that does not exist
}

// checkDatacentre sets misconfigured unless the client's data centre has a member, or had one in an earlier ring.
func (r *ring) checkDatacentre(before *ring) {
	var names []string
	named := map[string]bool{}
	for _, one := range r.members {
		if !named[one.datacentre] {
			named[one.datacentre], names = true, append(names, one.datacentre)
		}
	}
	if r.hasSeenDatacentre = before.hasSeenDatacentre || named[r.datacentre]; !r.hasSeenDatacentre && r.datacentre != "" {
		sort.Strings(names)
		r.misconfigured = "no node is in the data centre " + r.datacentre + ": set Options.Datacentre to one of " + strings.Join(names, ", ")
	}
}

// has reports whether the node is a member.
func (r *ring) has(n *node) bool {
	for at := range r.members {
		if r.members[at].node == n {
			return true
		}
	}
	return false
}

// findRemote records which members are in other data centres. Call it before clean, which drops the members that have no address: such a
// member may still be reached through a seed address, and must be recognised as remote.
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

// candidates returns the nodes at which to try the request. If q.local is set, the members of other data centres are left out, unless there
// are no other nodes.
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

// known returns the node with this address, or nil.
func (r *ring) known(address string) *node {
	for _, one := range r.nodes {
		if one.address == address {
			return one
		}
	}
	return nil
}

// seed sets nodes to the members, followed by the seeds that are not members.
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

// readable reports whether an address has the form host:port. A node may report no address for a member that it has not heard from since it
// started.
func readable(address string) bool {
	host, port, err := net.SplitHostPort(address)
	number, wrong := strconv.ParseUint(port, 10, 16)
	return err == nil && wrong == nil && host != "" && number > 0
}

// reachedAt translates an advertised address with Options.Addresses, whose keys are either host:port or a host alone.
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

// clean drops the members that have no valid address, together with their token ranges, and any range whose member is unknown. Keys in a
// dropped range are routed to the preceding range's member until the ring is fetched again.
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
	separator string // the separator of the table's key groups, or empty if it has none
	serial    bool
}

// ring decodes a RingResponse.
func (r *reader) ring() (out ring) {
	out.tables = map[string]ringTable{}
	for id := r.field(); id != 0; id = r.field() {
		switch id {
		case ringResponseEpoch:
			out.epoch = r.i64()
		case ringResponseTokenFunction:
			out.tokenFunction = r.text()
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

// groupOf returns the partition key of a key or a prefix, and whether all keys that begin with it share that partition key.
func (r *ring) groupOf(table, key string) (string, bool) {
	if at := strings.Index(key, r.tables[table].separator); at > 0 {
		return key[:at], true
	}
	return key, false
}

// groupOfAll returns the partition key of the items, and whether they all belong to one key group.
func (r *ring) groupOfAll(table string, items []item) (string, bool) {
	first, _ := r.groupOf(table, items[0].key)
	for _, one := range items {
		if group, _ := r.groupOf(table, one.key); group != first {
			return "", false
		}
	}
	return first, r.tables[table].separator != ""
}

// placeOf returns the index of the token range (claim) that contains the keys of a request, or false if the request can go to any node.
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

// place returns the index of the token range (claim) that contains the key, or false if the client cannot compute its token.
func (r *ring) place(key string) (int, bool) {
	token, longest := xxh3, hashedMax
	switch r.tokenFunction {
	case "xxh3":
	case "key_prefix":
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

// walk goes round the ring from the token range at place, and returns the first node that ask accepts. It may offer a node several times.
// Nodes in the client's data centre come first, except in a serial table, where plain ring order puts the key's leader first.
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
