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

// learner keeps the ring up to date: one call asks for it, however many see that there is a newer one.
type learner struct {
	ring    atomic.Pointer[ring]
	current atomic.Int64 // no answer with this epoch or an older one is news; -1: look at the rest

	mutex sync.Mutex
	asked int64         // the newest epoch for which the ring was asked
	again time.Time     // when to ask for it all the same; zero: not
	later time.Duration // until a ring that is not whole is asked for again
	busy  chan struct{} // closed when the call that asks has ended
}

// outdated tells whether to call learn before going on: all calls wait for the first ring, and only one for each later one.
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

// doubt: a member cannot be reached. It may have moved to another address, which leaves the epoch as it is.
func (c *learner) doubt(after time.Duration) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.again = time.Now().Add(after)
	c.current.Store(-1)
}

// learn asks for the ring, or waits for the call that does. The error is that of the connection.
func (c *caller) learn(l *limit, made *connection, epoch int64) error {
	c.mutex.Lock()
	if busy := c.busy; busy != nil {
		c.mutex.Unlock()
		c.wait(l, busy)
		return nil
	}
	if !c.news(epoch) { // another call has asked meanwhile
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
		c.doubt(0) // this call had no time for it: the next one asks
	} else if err != nil {
		c.doubt(time.Second) // until then the old ring costs a hop
	} else if bad == nil && len(now.members) > 0 && now.epoch >= before.epoch {
		if c.take(now, made.hello.node) {
			c.later = 0
		} else { // the node has not heard of all others yet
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

// take puts a new ring in the place of the old one. teller is the id of the node that sent it. False: it is not whole.
func (c *caller) take(now ring, teller string) bool {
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
	// An address that only the program named stays in use.
	for at := range before.members {
		if one := before.members[at].node; !now.has(one) {
			one.left.Store(true)
			one.close(false)
		}
	}
	for name, table := range before.tables { // a get may know of a table that is newer than the ring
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
