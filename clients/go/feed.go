package ashlar

import (
	"bytes"
	"context"
	"encoding/binary"
	"math/rand/v2"
	"time"
)

const (
	sharesMax = 65536
	feedIdle  = 50 * time.Millisecond // the minimum interval between requests that return nothing
	// How long a follower keeps using a node that delivers changes but cannot reach the change logs of all other nodes.
	lackingMax = 10 * time.Second
)

// Feed has the options of Changes: where in the change feed to start, and which keys to follow. Every field is optional.
type Feed struct {
	// Since is the Position of the last event that was processed. If it is nil, the feed begins with a snapshot of the table.
	Since []byte
	// Share and Shares divide the keys among several consumers. With Share 3 and Shares 8, the feed has the third of eight parts.
	Share, Shares int
	// FromNow skips the first snapshot if Since is nil, so that only the keys that change from now on are delivered.
	FromNow bool
	// UntilCaughtUp ends the iteration once the follower has caught up, instead of waiting for further changes.
	UntilCaughtUp bool
}

// FeedEventKind tells the events of a change feed apart.
type FeedEventKind string

// The kinds of event.
const (
	Change        FeedEventKind = "change"         // a key with its current state
	SnapshotBegin FeedEventKind = "snapshot_begin" // all keys of the table follow; any unfinished snapshot is abandoned
	SnapshotEnd   FeedEventKind = "snapshot_end"   // every key that was not delivered since SnapshotBegin is gone
	Progress      FeedEventKind = "progress"       // no key has changed, but Position has advanced
)

// FeedEvent is an event of a change feed.
type FeedEvent[T any] struct {
	Kind  FeedEventKind
	Key   string    // set for a Change
	Entry *Entry[T] // set for a Change, unless the key is gone
	// Position is where it is safe to resume once this event has been processed, or nil if there is no position yet. Do not modify it.
	Position []byte
}

type pendingEvent struct {
	kind FeedEventKind
	key  *found
}

// Follower iterates over the events of a change feed. See Changes.
type Follower[T any] struct {
	iterator
	table    *Table[T]
	feed     Feed   // the options of Changes; feed.Since is advanced to the position after the pending events
	before   []byte // the position before the pending events
	route    string // a random routing key, which makes the requests prefer the nodes of the client's own data centre
	pending  []pendingEvent
	caughtUp bool
	leaveAt  time.Time // when to try another node, if this one still cannot read all change logs
	event    FeedEvent[T]
}

// Changes follows the table's change feed, which delivers each changed key at least once, with its current state. The follower uses a
// connection of its own, so close it when you are done. It uses the table's consistency level only if that is Quorum or LocalQuorum.
//
//	follower := carts.Changes(ashlar.Feed{Since: position})
//	defer follower.Close()
//	for follower.Next(ctx) {
//		apply(follower.Event())
//		position = follower.Event().Position
//	}
//	return follower.Err()
func (t *Table[T]) Changes(feed Feed) *Follower[T] {
	f := &Follower[T]{line: newDedicated(t.caller), table: t, feed: feed,
		route: string(binary.LittleEndian.AppendUint64(nil, uint64(rand.Int64())))}
	f.feed.Since = append([]byte(nil), feed.Since...)
	if feed.Since != nil && len(feed.Since) == 0 { // An empty position probably comes from a truncated file.
		f.err = rejected("the position is empty: Since must be the Position of an event, or nil to begin with a snapshot")
	} else if (feed.Share != 0 || feed.Shares != 0) && (feed.Share < 1 || feed.Share > feed.Shares || feed.Shares > sharesMax) {
		f.err = rejected("Share must be from 1 to Shares, and Shares at most %d, not %d and %d", sharesMax, feed.Share, feed.Shares)
	}
	f.ended = f.err != nil
	return f
}

// Next waits for the next event, and retries while nodes are unavailable. It returns false at the end, after Close, on an error, or when
// the context ends. Next can be called again after a context has ended, or after a value could not be decoded or merged. For such a value,
// Event still has the key and the position, and after ErrSiblings also the entry.
func (f *Follower[T]) Next(ctx context.Context) bool {
	f.event = FeedEvent[T]{}
	if (len(f.pending) == 0 || f.line.interruption(ctx) != nil) && !f.advance(ctx, f.fetch) {
		return false
	}
	next := f.pending[0]
	f.pending = f.pending[1:]
	f.event, f.err = FeedEvent[T]{Kind: next.kind, Position: f.before}, nil
	if len(f.pending) == 0 { // Only the last event of a page gets the new position, so resuming from an earlier event repeats the page.
		f.event.Position = f.feed.Since
	}
	if next.key != nil {
		if f.event.Key = string(next.key.key); len(next.key.versions) > 0 {
			f.event.Entry, f.err = f.table.entry(f.event.Key, *next.key)
		}
	}
	return f.err == nil
}

// Event returns the current event.
func (f *Follower[T]) Event() FeedEvent[T] { return f.event }

// fetch reads pages until one has events or the iteration is complete.
func (f *Follower[T]) fetch(ctx context.Context) error {
	for due := time.Now(); len(f.pending) == 0; {
		if f.caughtUp && f.feed.UntilCaughtUp {
			f.end()
			break
		} else if err := f.table.caller.pause(&limit{ctx: ctx}, time.Until(due)); err != nil {
			return err
		}
		due = time.Now().Add(feedIdle)
		if err := f.line.persistently(ctx, "Changes", f.table.name, f.readPage); err != nil {
			return err
		}
	}
	return nil
}

func (f *Follower[T]) readPage(ctx context.Context) error {
	page, err := f.line.call(ctx, f.request())
	if err != nil {
		return err
	}
	f.before, f.feed.Since, f.caughtUp = f.feed.Since, append([]byte{}, page.page...), page.yes
	f.judgeNode(&page)
	if page.begins {
		f.pending = append(f.pending, pendingEvent{kind: SnapshotBegin})
	}
	for at := range page.items {
		f.pending = append(f.pending, pendingEvent{Change, &page.items[at]})
	}
	if page.ends {
		f.pending = append(f.pending, pendingEvent{kind: SnapshotEnd})
	}
	if len(f.pending) == 0 && !bytes.Equal(f.before, f.feed.Since) {
		f.pending = append(f.pending, pendingEvent{kind: Progress})
	}
	return nil
}

// judgeNode switches to another node if the feed cannot catch up because the current node cannot reach the change logs of some other nodes.
func (f *Follower[T]) judgeNode(page *found) {
	if page.yes || page.lacking == 0 {
		f.leaveAt = time.Time{}
		return
	}
	f.leaveAt = earlier(f.leaveAt, time.Now().Add(lackingMax))
	if len(page.items) == 0 && !page.begins || time.Now().After(f.leaveAt) {
		f.leaveAt = time.Time{}
		f.line.moveOn(f.request())
	}
}

func (f *Follower[T]) request() *request {
	q := &request{call: "changes", table: f.table.name, options: changesRequestOptions}
	q.group = func(*ring) (string, bool) { return f.route, true }
	if level := f.table.level.Consistency; level == Quorum || level == LocalQuorum {
		q.level.Consistency = level
	}
	q.local = q.level.Consistency != Quorum // A feed position that was issued at the level LocalQuorum is rejected by other data centres.
	// A request without a feed position is never a long poll. If it failed after waiting, its retry would start later and miss changes.
	if f.feed.Since != nil && !f.feed.UntilCaughtUp {
		q.wait = waitMax
	}
	q.fields = func(w *writer, _ *hello) {
		if f.feed.Since != nil {
			w.bytes(changesRequestPosition, f.feed.Since)
		}
		w.i32(changesRequestLimit, 0)
		if f.feed.Shares != 0 {
			w.i32(changesRequestShare, f.feed.Share)
			w.i32(changesRequestShares, f.feed.Shares)
		}
		w.i32(changesRequestWaitMs, int(q.wait.Milliseconds()))
		if f.feed.Since == nil && f.feed.FromNow {
			w.flag(changesRequestFromNow)
		}
	}
	return q
}
