package ashlar

import (
	"context"
	"net"
	"time"
)

const lookAgain = time.Second

// lookup is a DNS lookup of a seed's host name.
type lookup struct {
	done      chan struct{}
	addresses []string
}

func (f *lookup) ask(ctx context.Context, address string) {
	defer close(f.done)
	host, port, _ := net.SplitHostPort(address)
	found, _ := net.DefaultResolver.LookupHost(ctx, host) // A lookup error is ignored here, because the attempt to connect reports it.
	named := map[string]bool{}
	for _, one := range found {
		if !named[one] {
			named[one] = true
			f.addresses = append(f.addresses, net.JoinHostPort(one, port))
		}
	}
}

// spread resolves a seed's host name. It returns true if there are several addresses, which then replace the name as separate seeds.
func (c *caller) spread(l *limit, n *node) bool {
	if !n.named || c.ring.Load().has(n) {
		return false
	}
	n.mutex.Lock()
	found := n.found
	if found == nil {
		found = &lookup{done: make(chan struct{})}
		n.found = found
		go found.ask(c.closing, n.address)
	}
	n.mutex.Unlock()
	c.wait(l, found.done)
	select {
	case <-found.done:
	default:
		return false // The call has ended before the lookup.
	}
	if len(found.addresses) < 2 {
		return false
	}
	c.seeding.Lock()
	defer c.seeding.Unlock()
	var seeds []*node
	for _, seed := range c.seeds {
		if seed != n {
			seeds = append(seeds, seed)
			continue
		}
		for _, address := range found.addresses {
			one := c.ring.Load().known(address)
			if one == nil {
				one = c.node(address)
				one.host, _, _ = net.SplitHostPort(n.address)
			}
			seeds = append(seeds, one)
		}
	}
	c.seed(seeds)
	c.spreadAt = time.Now()
	return true
}

// forget restores the original seeds when no node responds, so that their host names are resolved again.
func (c *caller) forget() {
	c.seeding.Lock()
	defer c.seeding.Unlock()
	if c.spreadAt.IsZero() || time.Since(c.spreadAt) < lookAgain {
		return
	}
	c.spreadAt = time.Time{}
	for _, one := range c.names {
		one.mutex.Lock()
		one.found = nil
		one.mutex.Unlock()
	}
	c.seed(c.names)
}

// seed replaces the list of seeds.
func (c *caller) seed(seeds []*node) {
	c.seeds = seeds
	next := *c.ring.Load()
	next.seed(seeds)
	c.ring.Store(&next)
}

// dial tries the addresses of a host name in quick succession, because some may be unreachable. Go's own dialer would wait two seconds for
// the first one.
func dial(ctx context.Context, address string, until time.Time) (net.Conn, error) {
	ctx, done := context.WithDeadline(ctx, until)
	defer done()
	host, port, _ := net.SplitHostPort(address)
	found, err := net.DefaultResolver.LookupHost(ctx, host)
	if err != nil {
		return nil, err
	}
	var dialer net.Dialer
	for ; len(found) > 1; found = found[1:] {
		one, over := context.WithTimeout(ctx, slice)
		made, err := dialer.DialContext(one, "tcp", net.JoinHostPort(found[0], port))
		over()
		if err == nil {
			return made, nil
		}
	}
	return dialer.DialContext(ctx, "tcp", net.JoinHostPort(found[0], port))
}
