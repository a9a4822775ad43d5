package ashlar

import (
	"sync"
	"sync/atomic"
	"time"
)

const (
	laterMin = time.Second
	laterMax = time.Minute
)

// learner keeps the ring up to date. If many calls notice a new epoch at once, only one of them fetches the ring.
type learner struct {
	ring atomic.Pointer[ring]
	// The highest epoch for which the ring need not be fetched. It is read without the mutex; -1 makes every caller take the mutex and check
	// again.
	current atomic.Int64

	mutex sync.Mutex
	asked int64         // the newest epoch for which the ring was fetched
	again time.Time     // when to fetch the ring again regardless of the epoch, or zero
	later time.Duration // the delay before an incomplete ring is fetched again
	busy  chan struct{} // non-nil while a call fetches the ring, and closed when it has finished
}

// outdated reports whether a request that has seen this epoch must call learn to fetch the ring. While a fetch is in progress, other
// requests continue with the old ring, and wait only if there is no ring yet.
func (c *learner) outdated(epoch int64) bool {
	if epoch <= c.current.Load() && c.ring.Load().epoch > 0 {
		return false
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.busy != nil {
		return c.ring.Load().epoch == 0
	}
	return c.news(epoch)
}

func (c *learner) news(epoch int64) bool {
	return epoch > c.asked || !c.again.IsZero() && !time.Now().Before(c.again)
}

// doubt schedules a fetch of the ring regardless of its epoch. A member that cannot be reached may have a new address, which does not
// change the epoch.
func (c *learner) doubt(after time.Duration) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.again = time.Now().Add(after)
	c.current.Store(-1)
}

// learn fetches the ring, or waits for the call that is already doing so. It returns an error only if the connection has failed.
func (c *caller) learn(l *limit, made *connection, epoch int64) error {
	c.mutex.Lock()
	if busy := c.busy; busy != nil {
		c.mutex.Unlock()
		c.wait(l, busy)
		return nil
	}
	if !c.news(epoch) { // Another call has fetched the ring in the meantime.
		c.mutex.Unlock()
		return nil
	}
	done := make(chan struct{})
	c.busy = done
	if epoch > c.asked {
		c.asked = epoch
	}
	c.again = time.Time{}
	c.current.Store(c.asked)
	c.mutex.Unlock()

	before := c.ring.Load()
	made.out.begin("ring", made.next())
	if before.whole {
		made.out.i64(ringRequestEpoch, before.epoch)
		made.out.i64(ringRequestAddresses, before.addresses)
	}
	made.out.end()
	until := l.after(c.share(c.options.Timeout))
	var now ring
	bad, err := made.ask(l.ctx, until, func(r *reader) { now = r.ring() })
	if err != nil && (l.ctx.Err() != nil || l.left() <= 0) {
		c.doubt(0) // This call ran out of time, so the next one fetches the ring.
	} else if err != nil {
		c.doubt(time.Second) // Until the next fetch, routing by the stale ring costs at most one extra hop.
	} else if bad == nil && len(now.members) > 0 && now.epoch >= before.epoch {
		if c.adoptRing(now, made.hello.node) {
			c.later = 0
		} else { // The node does not know all addresses yet, so fetch the ring again later.
			if c.later *= 2; c.later < laterMin {
				c.later = laterMin
			} else if c.later > laterMax {
				c.later = laterMax
			}
			c.doubt(c.later)
		}
	}
	c.mutex.Lock()
	c.busy = nil
	c.mutex.Unlock()
	close(done)
	return err
}

func (c *caller) wait(l *limit, busy chan struct{}) {
	timer := time.NewTimer(l.left())
	defer timer.Stop()
	select {
	case <-busy:
	case <-l.ctx.Done():
	case <-c.closing.Done():
	case <-timer.C:
	}
}

// adoptRing replaces the current ring, and reports whether the new one is complete. teller is the ID of the node that sent it.
func (c *caller) adoptRing(now ring, teller string) bool {
	c.seeding.Lock()
	defer c.seeding.Unlock()
	before := c.ring.Load()
	now.datacentre = c.options.Datacentre
	if now.datacentre == "" {
		now.datacentre = before.datacentre
	}
	for _, one := range now.members {
		if one.id == teller && now.datacentre == "" {
			now.datacentre = one.datacentre
		}
	}
	now.checkDatacentre(before)
	now.findRemote()
	now.clean(c.options.Addresses)
	known := map[string]*node{}
	for _, one := range before.nodes {
		known[one.address] = one
	}
	for at := range now.members {
		one := &now.members[at]
		if one.node = known[one.address]; one.node == nil {
			one.node = c.node(one.address)
			known[one.address] = one.node
		}
		one.node.left.Store(false)
	}
	now.seed(c.seeds)
	// Close the connections to former members. Seeds that were never members stay in use.
	for at := range before.members {
		if one := before.members[at].node; !now.has(one) {
			one.left.Store(true)
			one.close(false)
		}
	}
	// Forget the serial tables that were in the old ring but not in the new one. A table known only from a read may be too new to be in
	// either.
	for name, table := range before.tables {
		if table.serial && !now.tables[name].serial {
			c.serial.Delete(name)
		}
	}
	for name, table := range now.tables {
		if table.serial {
			c.serial.Store(name, true)
		}
	}
	c.ring.Store(&now)
	if now.epoch != before.epoch {
		c.print("the ring has epoch %d and %d nodes", now.epoch, len(now.members))
	}
	return now.whole
}
