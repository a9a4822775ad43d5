package ashlar

import (
	"context"
	"time"
)

// sending is one call with its tries so far. Its methods are the rules for repeats: whether, where and when.
type sending struct {
	*caller
	l     *limit
	q     *request
	trace string

	tries      []Try
	asked      []*node       // since all were asked last
	next       *node         // is asked next; nil: whichever is best
	knownFirst bool          // nodes that have ever answered come before others
	unsure     bool          // a try may have written
	stayUntil  time.Time     // at the node that says when to come again
	backoff    time.Duration // the longest pause before the next try
}

// setback is a try that did not help.
type setback struct {
	lost *lost // nil: the node has answered
	code Code  // 0: no node said why
	why  string
	wait time.Duration // before the next try
	told bool          // the node is well, has too much to do, and says when to come again
}

// send makes a call: it asks until there is an answer that stands, or the deadline has come. unsure: an earlier try may have
// written, too.
func (c *caller) send(l *limit, q *request) (out found, unsure bool, err error) {
	if err := l.cancelled(); err != nil {
		return out, false, err
	}
	if c.memory != nil {
		return c.memory.send(c, l, q)
	}
	if q.write && q.id == nil {
		if q.id, err = newID(); err != nil {
			return out, false, err
		}
	}
	s := sending{caller: c, l: l, q: q, backoff: firstPause}
	if c.options.Trace != nil {
		s.trace = c.traceparent(l.ctx)
	}
	for {
		n, bad := s.ask(&out)
		if bad == nil {
			s.succeeded(n)
			return out, s.unsure, nil
		}
		s.tries = append(s.tries, Try{n.address, bad.why})
		s.blame(n, bad)
		why := s.hopeless(bad)
		if why == "" {
			s.plan(n, bad)
			why = s.await(bad)
		}
		if why != "" {
			return found{}, s.unsure, s.failure(why, bad)
		}
		if q.repeated = q.repeated || s.unsure; s.settles() && !s.unsure { // a busy key may have forgotten requests as old as this one by now
			if q.id, err = newID(); err != nil {
				return found{}, false, err
			}
		}
	}
}

// ask makes one try, and tells the program of it.
func (s *sending) ask(out *found) (*node, *setback) {
	for {
		n := s.next
		if !s.isBound() {
			s.next = nil // it may have failed or left meanwhile
		}
		isGuess := n == nil && s.ring.Load().epoch == 0
		if n == nil {
			n = s.choose(s.q, s.asked, s.knownFirst, s.l.urgent)
		}
		if s.spread(s.l, n) {
			continue
		}
		var began time.Time
		if s.options.OnCall != nil {
			began = time.Now()
		}
		said, sent, fault := s.try(s.l, n, s.isBound(), isGuess, s.q, s.trace, out)
		if fault == errAgain {
			if s.l.left() > 0 && s.l.ctx.Err() == nil {
				continue
			}
			fault = &lost{why: "the node did not return the ring", busy: true}
		}
		if said != nil {
			noteTiming(s.l.ctx, said.timing)
		} else if fault == nil {
			noteTiming(s.l.ctx, out.timing)
		}
		bad := s.setback(said, fault)
		if s.options.OnCall != nil {
			event := Event{Call: s.q.call, Table: s.q.table, Node: n.address, Try: len(s.tries) + 1, Duration: time.Since(began), Bytes: sent}
			if bad != nil {
				event.Failed, event.Code = true, bad.code
			}
			s.onCall(event)
		}
		return n, bad
	}
}

// isBound tells that one node may have taken the change of a value that merges: no other knows it again.
func (s *sending) isBound() bool { return s.q.operation && s.unsure }

// settles tells that it is the write of one key in a serial table.
func (s *sending) settles() bool { return s.q.write && s.q.routed && s.isSerial(s.q.table) }

// setback is nil after a good answer. It notes whether the try may have written.
func (s *sending) setback(said *failure, fault *lost) *setback {
	if said == nil && fault == nil {
		return nil
	}
	bad := &setback{lost: fault}
	if fault != nil {
		bad.why, said = fault.why, fault.said
		s.unsure = s.unsure || s.q.write && fault.sent
	} else {
		s.unsure = s.unsure || s.q.write && said.landed
	}
	if said != nil {
		bad.code, bad.why, bad.wait = said.code, said.detail, time.Duration(said.afterMs)*time.Millisecond
		bad.told = fault == nil && bad.code == CodeOverloaded && bad.wait > 0
		if bad.code == CodeNotFound && s.isNew(s.q.table) {
			bad.code = CodeUnavailable
		}
	}
	return bad
}

func (s *sending) succeeded(n *node) {
	if s.budget.Load() < budgetMax {
		s.budget.Add(1)
	}
	if n.answered() {
		s.log(n, "is responding again")
	}
}

// blame lets the node rest, if the setback is its fault.
func (s *sending) blame(n *node, bad *setback) {
	silent := bad.lost != nil && !bad.lost.busy
	switch {
	case s.l.ctx.Err() != nil || bad.lost != nil && s.l.left() <= 0: // the call ended before the node was late
		if silent && n.unanswered() {
			s.rest(n, noAnswer)
		}
	case s.isClosed():
	case bad.code == 0 && silent || bad.code.elsewhere():
		s.rest(n, bad.why)
	}
}

// hopeless says why there is no other try; empty if there may be one.
func (s *sending) hopeless(bad *setback) string {
	switch {
	case s.l.ctx.Err() != nil:
		return s.l.ctx.Err().Error()
	case bad.lost != nil && s.l.left() <= 0:
		return "the call timed out"
	case s.isClosed():
		return "the store was closed"
	case bad.code != 0 && !bad.code.passing():
		return "the node rejected the request"
	}
	if s.isBound() {
		if _, known := s.ring.Load().placeOf(s.q); !known {
			return "no node is certain to recognise a retry of this CRDT operation"
		}
	}
	if s.unsure {
		return s.unsafe(s.q)
	}
	return ""
}

// plan sets where the next try goes, and in bad.wait when.
func (s *sending) plan(n *node, bad *setback) {
	everybody := false
	if bad.told && s.stays() {
		s.next = n
	} else {
		everybody = s.leave(n)
	}
	if bad.code.later() || everybody {
		if some := time.Duration(random(int64(s.backoff))); some > bad.wait {
			bad.wait = some
		}
		s.backoff = shorter(2*s.backoff, pauseMax)
	}
}

// stays tells whether to come again to a node that says when: for a quarter of the time. A table's limit is the same at the others.
func (s *sending) stays() bool {
	if s.stayUntil.IsZero() {
		s.stayUntil = time.Now().Add(s.l.left() / 4)
	}
	return time.Now().Before(s.stayUntil)
}

// leave lets the next try go to another node, where one can take it. True: all have been asked.
func (s *sending) leave(n *node) bool {
	s.stayUntil = time.Time{}
	if s.isBound() {
		s.next = n
	}
	s.knownFirst = s.knownFirst || !n.known.Load() // others may be as far out of reach
	s.asked = append(s.asked, n)
	everybody := s.isBound() || len(s.asked) >= len(s.ring.Load().candidates(s.q))
	if everybody {
		s.asked = s.asked[:0]
		s.forget()
	}
	return everybody
}

// await waits for the next try; or it says why there is none.
func (s *sending) await(bad *setback) string {
	if s.l.left() <= bad.wait {
		return "the call timed out"
	}
	if !bad.told { // else one table at its limit would use up the repeats of all
		if s.budget.Load() < repeatCost {
			return "retries are suspended because too many calls are failing"
		}
		s.budget.Add(-repeatCost)
	}
	if err := s.pause(s.l, bad.wait); err != nil {
		return err.Error()
	} else if s.l.left() <= 0 {
		return "the call timed out"
	}
	return ""
}

func (s *sending) failure(why string, last *setback) error {
	if s.q.overwrites && last.code == CodeNotAuthorized { // it has no right at all, and may get both
		s.unread.Delete(s.q.table)
	}
	cause := s.l.ctx.Err()
	if cause == nil && s.l.left() <= last.wait {
		cause = context.DeadlineExceeded
	}
	out := &Error{Code: last.code, Tries: s.tries, kind: kindOf(last.code, s.unsure), why: why, cause: cause}
	if s.unsure && s.settles() {
		out.settle = s.settler(s.q)
	}
	return out
}
