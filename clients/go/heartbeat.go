package ashlar

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

const (
	beatInterval = 200 * time.Millisecond
	beatSlack    = 200 * time.Millisecond // a heartbeat times out after this time plus twice the time that it took to connect
)

// heartbeat notices within half a second that a node hangs while it holds the long polls of callers that wait for a lock. A long poll
// cannot show this, because a healthy node does not respond either until the key is written. The client therefore sends hello to the node
// several times a second, on one connection for all its waiters.
type heartbeat struct {
	handshake atomic.Int64 // the shortest time that it has taken to connect, which indicates the node's distance; 0 if unknown

	mutex     sync.Mutex
	listeners map[*func()]bool
	stop      context.CancelFunc
}

func (h *heartbeat) noteHandshake(took time.Duration) {
	if known := h.handshake.Load(); known == 0 || int64(took) < known {
		h.handshake.Store(int64(took))
	}
}

func (h *heartbeat) patience() time.Duration {
	if known := time.Duration(h.handshake.Load()); known > 0 {
		return beatSlack + min(2*known, openingMin)
	}
	return beatSlack + openingMin
}

// onHang registers listener to be called if heartbeats show that the node hangs, and returns a function that unregisters it. It does
// nothing if the client has no other node to switch to.
func (n *node) onHang(listener func()) (cancel func()) {
	if ring := n.caller.ring.Load(); len(ring.nodes) < 2 || ring.epoch == 0 {
		return func() {}
	}
	h := &n.heartbeat
	h.mutex.Lock()
	defer h.mutex.Unlock()
	if len(h.listeners) == 0 {
		ctx, stop := context.WithCancel(n.caller.closing)
		h.listeners, h.stop = map[*func()]bool{}, stop
		go n.beat(ctx)
	}
	h.listeners[&listener] = true
	return func() {
		h.mutex.Lock()
		defer h.mutex.Unlock()
		if delete(h.listeners, &listener); len(h.listeners) == 0 {
			h.stop()
		}
	}
}

// beat sends heartbeats until the context ends. Only a timeout counts as a hang. Other errors are ignored, because if the node has died,
// the long polls lose their own connections and notice without a heartbeat.
func (n *node) beat(ctx context.Context) {
	var made *connection
	for n.caller.pause(&limit{ctx: ctx}, beatInterval) == nil {
		var why *lost
		until := time.Now().Add(n.heartbeat.patience() - grace)
		if made == nil {
			made, why = n.connect(until)
		} else if why = made.greet(ctx, until); why != nil {
			made.Close()
			made = nil
		}
		if why != nil && why.why == noAnswer && ctx.Err() == nil {
			n.caller.rest(n, "it does not respond to heartbeats")
			n.heartbeat.alert()
		}
	}
	if made != nil {
		made.Close()
	}
}

func (h *heartbeat) alert() {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	for listener := range h.listeners {
		(*listener)()
	}
}

// hasFailingNode reports whether any node has failed and not responded since. It is always false if there is only one node.
func (c *caller) hasFailingNode() bool {
	nodes := c.ring.Load().nodes
	for _, one := range nodes {
		if len(nodes) > 1 && one.failing() {
			return true
		}
	}
	return false
}
