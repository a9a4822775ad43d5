package ashlar

import (
	"context"
	"math/rand/v2"
	"time"
)

// sending is a call with its attempts so far. Its methods decide whether, where and when to retry.
type sending struct {
	*caller
	l     *limit
	q     *request
	trace string

	tries      []Try
	asked      []*node       // the nodes that were tried in the current round
	began      time.Time     // when the latest attempt began, if the OnCall hook or a preliminary read needs to know
	next       *node         // the node to try next, or nil to choose the best one
	knownFirst bool          // whether to prefer nodes that have responded before
	unsure     bool          // whether an attempt may have been applied
	stayUntil  time.Time     // until when to keep retrying at an overloaded node that has asked for a delay, instead of trying another node
	backoff    time.Duration // the upper bound of the pause before the next attempt
}

// setback describes a failed attempt.
type setback struct {
	lost      *lost // nil if the node has responded
	code      Code  // 0 if the node returned no error code
	reason    Reason
	why       string
	wait      time.Duration // the pause before the next attempt
	throttled bool          // whether the node is healthy but overloaded, and has said when to retry
	givesUp   bool          // whether the node's response ends a preliminary read
	isBehind  bool          // whether the node may not know the table yet, so that another node should be asked
}

// send sends a request, retrying and failing over until it succeeds, fails permanently or reaches its deadline. unsure means that an
// earlier attempt may have been applied too.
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
	if q.round != nil && len(q.round.asked) < len(c.ring.Load().nodes) { // Otherwise a new round begins.
		s.asked = q.round.asked
	}
	if c.options.Trace != nil {
		s.trace = c.traceparent(l.ctx)
	}
	for {
		n, bad := s.ask(&out)
		if bad == nil {
			s.succeeded(n)
			if q.round != nil {
				*q.round = round{asked: s.asked, servedBy: n}
			}
			return out, s.unsure, nil
		}
		if bad.lost != nil && bad.lost.final {
			return found{}, s.unsure, s.failure(bad.why, bad)
		}
		s.tries = append(s.tries, Try{n.address, bad.why})
		s.blame(n, bad)
		why := s.reasonToStop(bad)
		if why == "" {
			s.plan(n, bad)
			why = s.await(bad)
		}
		if why != "" {
			return found{}, s.unsure, s.failure(why, bad)
		}
		// If no attempt was applied, retry with a new request ID. A serial table remembers only a key's recent request IDs, and rejects older
		// ones.
		if q.repeated = q.repeated || s.unsure; s.settles() && !s.unsure {
			if q.id, err = newID(); err != nil {
				return found{}, false, err
			}
		}
	}
}

// ask makes one attempt, and reports it to the OnCall hook.
func (s *sending) ask(out *found) (*node, *setback) {
	for {
		n := s.next
		if !s.isBound() {
			s.next = nil // If this loop repeats, it must choose a node again, because n may have failed or left the ring.
		}
		isGuess := n == nil && s.ring.Load().epoch == 0
		if n == nil {
			n = s.choose(s.q, s.asked, s.knownFirst, s.l.urgent)
		}
		if s.spread(s.l, n) {
			continue
		}
		if s.options.OnCall != nil || s.l.isPreliminary() {
			s.began = time.Now()
		}
		refusal, sent, fault := s.try(s.l, n, s.isBound(), isGuess, s.q, s.trace, out)
		if fault == errAgain {
			if s.l.left() > 0 && s.l.ctx.Err() == nil {
				continue
			}
			fault = &lost{why: "the node did not return the ring", busy: true}
		}
		if refusal != nil {
			noteTiming(s.l.ctx, refusal.timing)
		} else if fault == nil {
			noteTiming(s.l.ctx, out.timing)
		}
		bad := s.setback(n, refusal, fault)
		if s.options.OnCall != nil && (fault == nil || !fault.final) {
			event := Event{Call: s.q.call, Table: s.q.table, Node: n.address, Try: len(s.tries) + 1, Duration: time.Since(s.began), Bytes: sent}
			if bad != nil {
				event.Failed, event.Code = true, bad.code
			}
			s.onCall(event)
		}
		return n, bad
	}
}

// isBound reports whether this is a CRDT operation that a node may already have applied. It must then be retried at the same node, because
// no other node would recognise the retry.
func (s *sending) isBound() bool { return s.q.operation && s.unsure }

// settles reports whether the request is a single-key write to a serial table, for which Settle can find out whether it was applied.
func (s *sending) settles() bool { return s.q.write && s.q.routed && s.isSerial(s.q.table) }

// setback classifies the result of an attempt, and returns nil for a success. It also records whether the attempt may have been applied.
func (s *sending) setback(n *node, refusal *failure, fault *lost) *setback {
	if refusal == nil && fault == nil {
		return nil
	}
	bad := &setback{lost: fault}
	if fault != nil {
		bad.why, refusal = fault.why, fault.refusal
		s.unsure = s.unsure || s.q.write && fault.sent
	} else {
		s.unsure = s.unsure || s.q.write && refusal.landed
	}
	if refusal != nil {
		bad.code, bad.why, bad.wait = refusal.code, refusal.detail, time.Duration(refusal.afterMs)*time.Millisecond
		bad.reason = refusal.reason
		bad.throttled = fault == nil && bad.code == CodeOverloaded && bad.wait > 0
		bad.givesUp = fault == nil && s.l.givesUpAt(bad.code)
		if bad.code == CodeNotFound && s.isNew(s.q.table) {
			bad.code, bad.reason = CodeUnavailable, ""
		}
		bad.isBehind = bad.code == CodeNotFound && s.isBehind(n, refusal.epoch)
	}
	return bad
}

// isBehind reports whether to pass over a node because its epoch is older than the client's ring. Each node is passed over only once, so
// that a missing table still fails promptly.
func (s *sending) isBehind(n *node, epoch int64) bool {
	for _, one := range s.tries {
		if one.Node == n.address {
			return false
		}
	}
	return 0 < epoch && epoch < s.ring.Load().epoch
}

func (s *sending) succeeded(n *node) {
	if s.budget.Load() < budgetMax {
		s.budget.Add(1)
	}
	if n.answered() {
		s.log(n, "is responding again")
	}
}

// blame marks the node as failed if it caused the attempt to fail.
func (s *sending) blame(n *node, bad *setback) {
	silent := bad.lost != nil && !bad.lost.busy
	switch {
	case s.l.ctx.Err() != nil || bad.lost != nil && s.l.left() <= 0: // The call ended too early to show that the node hangs.
		// The write that follows a preliminary read must not wait at the same node again.
		if silent && (n.unanswered() || s.l.isPreliminary() && s.l.ctx.Err() == nil && time.Since(s.began) >= tryMin) {
			s.rest(n, noAnswer)
		}
	case s.isClosed():
	case bad.code == 0 && silent || bad.code.elsewhere():
		s.rest(n, bad.why)
	}
}

// reasonToStop returns why the request must not be retried, or the empty string if it may be.
func (s *sending) reasonToStop(bad *setback) string {
	switch {
	case s.l.ctx.Err() != nil:
		return s.l.ctx.Err().Error()
	case bad.lost != nil && s.l.left() <= 0:
		return "the call timed out"
	case s.isClosed():
		return "the store was closed"
	case bad.code != 0 && !bad.code.passing() && !bad.isBehind:
		return "the node rejected the request"
	case bad.givesUp:
		return "the read before the write failed"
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

// plan chooses the node for the next attempt, and stores the pause before it in bad.wait.
func (s *sending) plan(n *node, bad *setback) {
	everybody := false
	if bad.throttled && s.stays() {
		s.next = n
	} else {
		everybody = s.leave(n)
	}
	if bad.code.later() || everybody {
		if some := rand.N(s.backoff); some > bad.wait {
			bad.wait = some
		}
		s.backoff = min(2*s.backoff, pauseMax)
	}
}

// stays reports whether to retry at an overloaded node that has asked for a delay. Other nodes would apply the same rate limit, so a call
// stays for a quarter of its remaining time before it tries another.
func (s *sending) stays() bool {
	if s.stayUntil.IsZero() {
		s.stayUntil = time.Now().Add(s.l.left() / 4)
	}
	return time.Now().Before(s.stayUntil)
}

// leave sends the next attempt to another node if possible, and reports whether all nodes have now been tried.
func (s *sending) leave(n *node) bool {
	s.stayUntil = time.Time{}
	if s.isBound() {
		s.next = n
	}
	s.knownFirst = s.knownFirst || !n.known.Load() // Other addresses that have never responded may be unreachable too.
	s.asked = append(s.asked, n)
	everybody := s.isBound() || len(s.asked) >= len(s.ring.Load().candidates(s.q))
	if everybody {
		s.asked = s.asked[:0]
		s.forget()
	}
	return everybody
}

// await pauses before the next attempt, or returns the reason why there can be none.
func (s *sending) await(bad *setback) string {
	if s.l.left() <= bad.wait {
		return "the call timed out"
	}
	// Passing over a node that cannot be reached adds no load, so it is free until all nodes have been tried. Rate-limited retries are free
	// too, or one throttled table would exhaust the retry budget.
	unreached := bad.lost != nil && !bad.lost.sent && !bad.lost.busy && bad.lost.refusal == nil
	if !bad.throttled && !bad.isBehind && !(unreached && len(s.asked) > 0) {
		if s.budget.Load() < retryCost {
			return "retries are suspended because too many calls are failing"
		}
		s.budget.Add(-retryCost)
	}
	if err := s.pause(s.l, bad.wait); err != nil {
		return err.Error()
	} else if s.l.left() <= 0 {
		return "the call timed out"
	}
	return ""
}

func (s *sending) failure(why string, last *setback) error {
	// A client that may not read skips the read before its writes. This write was denied too, so stop skipping: the client may later be
	// granted read and write permission together.
	if s.q.overwrites && last.code == CodeNotAuthorized {
		s.unread.Delete(s.q.table)
	}
	cause := s.l.ctx.Err()
	if cause == nil && s.l.left() <= last.wait {
		cause = context.DeadlineExceeded
	}
	out := &Error{Code: last.code, reason: last.reason, Tries: s.tries, kind: kindOf(last.code, s.unsure), why: why, cause: cause}
	if s.unsure && s.settles() {
		out.settle = s.settler(s.q)
	}
	return out
}
