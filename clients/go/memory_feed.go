package ashlar

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math/bits"
	"math/rand/v2"
	"sort"
	"time"
)

const memoryPageMax = 1000

// memoryFeed is the change feed of a table of the in-memory store, and has the counters on which its watchers wait.
type memoryFeed struct {
	id           int64
	writes       int64
	keys, groups map[string]int64 // the number of the last write to each key and each key group
	// Each long poll has its own channel, which the next write closes. A shared channel could outlive the testing/synctest bubble in which it
	// was created.
	sleepers map[chan struct{}]bool
}

func newMemoryFeed() memoryFeed {
	return memoryFeed{id: rand.Int64(), keys: map[string]int64{}, groups: map[string]int64{}, sleepers: map[chan struct{}]bool{}}
}

// memoryPosition is a position in the feed. Read is the number of the last write that was delivered. During a snapshot, Snapshot is the
// number of the last write before the snapshot began; otherwise it is -1.
type memoryPosition struct{ ID, Share, Shares, Read, Snapshot int64 }

func (p memoryPosition) encode() []byte {
	var data bytes.Buffer
	_ = binary.Write(&data, binary.BigEndian, p)
	return binary.BigEndian.AppendUint32(data.Bytes(), crc32.ChecksumIEEE(data.Bytes()))
}

// resume continues from an encoded position. That position must belong to the same table, and must cover the requested part of the keys.
func (p *memoryPosition) resume(data []byte) error {
	var given memoryPosition
	switch err := binary.Read(bytes.NewReader(data), binary.BigEndian, &given); {
	case err != nil || !bytes.Equal(given.encode(), data):
		return rejected("the position is damaged, or does not come from an in-memory store: follow the table without a position to start again")
	case given.ID != p.ID:
		return &Error{Code: CodeConflict, kind: ErrRejected, why: "the position belongs to the change feed of another table or store"}
	case (p.Share-1)*given.Shares < (given.Share-1)*p.Shares || p.Share*given.Shares > given.Share*p.Shares:
		return &Error{Code: CodeConflict, kind: ErrRejected,
			why: fmt.Sprintf("the position belongs to share %d/%d, which does not contain share %d/%d", given.Share, given.Shares, p.Share, p.Shares)}
	}
	p.Read, p.Snapshot = given.Read, given.Snapshot
	return nil
}

func (p *memoryPosition) covers(group string) bool {
	if len(group) > hashedMax {
		group = group[:hashedMax]
	}
	share, _ := bits.Mul64(xxh3(group), uint64(p.Shares))
	return int64(share)+1 == p.Share
}

func (t *memoryTable) record(key string) {
	f := &t.feed
	f.writes++
	f.keys[key], f.groups[t.groupOf(key)] = f.writes, f.writes
	for written := range f.sleepers {
		close(written)
		delete(f.sleepers, written)
	}
}

// await answers a request. A long poll is evaluated again after each write to its table, until it has something to report.
func (m *memory) await(l *limit, q *request, wanted map[int]any) (out found, err error) {
	m.Lock()
	defer m.Unlock()
	for end := time.Now().Add(q.wait); ; {
		out, err = m.answer(q.call, q.level.Consistency, wanted)
		hasNews := len(out.items) > 0 || out.ends || q.call != "changes" && out.yes
		if q.wait == 0 || err != nil || hasNews || !time.Now().Before(end) {
			return out, err
		}
		feed := &m.tables[q.table].feed
		written, timer := make(chan struct{}), time.NewTimer(time.Until(end))
		feed.sleepers[written] = true
		m.Unlock()
		select {
		case <-written:
		case <-timer.C:
		case <-l.ctx.Done():
		}
		timer.Stop()
		m.Lock()
		delete(feed.sleepers, written)
		if err := l.cancelled(); err != nil {
			return found{}, err
		}
	}
}

// mark answers a wait_for_write request with the current write counter of the key or key group. It never blocks.
func (t *memoryTable) mark(key string, wanted map[int]any) (out found, err error) {
	if wanted[waitRequestGroup] == true && t.groupOf(key) == key {
		return out, rejected("the prefix does not lie within one key group: it must contain the table's GroupBy separator, but not begin with it")
	}
	given, _ := wanted[waitRequestMark].([]byte)
	out.page = binary.BigEndian.AppendUint64(nil, uint64(t.feed.groups[t.groupOf(key)]))
	out.yes = !bytes.Equal(given, out.page)
	return out, nil
}

// changes answers a ChangesRequest without waiting.
func (t *memoryTable) changes(wanted map[int]any) (out found, err error) {
	p := memoryPosition{ID: t.feed.id, Share: 1, Shares: 1, Read: t.feed.writes, Snapshot: -1}
	if shares, is := wanted[changesRequestShares].(int); is {
		p.Share, p.Shares = int64(wanted[changesRequestShare].(int)), int64(shares)
	}
	if given, is := wanted[changesRequestPosition].([]byte); is {
		if err := p.resume(given); err != nil {
			return out, err
		}
		out.items = t.changed(&p)
		if out.ends = p.Snapshot >= 0 && p.Read == t.feed.writes; out.ends {
			p.Snapshot = -1
		}
	} else if wanted[changesRequestFromNow] != true {
		p.Read, p.Snapshot, out.begins = 0, t.feed.writes, true
	}
	out.page, out.yes = p.encode(), p.Snapshot < 0 && p.Read == t.feed.writes
	return out, nil
}

// changed returns the keys of the next page in the order of their last writes, and advances the position. A snapshot leaves out the keys
// that were already gone when it began.
func (t *memoryTable) changed(p *memoryPosition) (page []found) {
	var keys []string
	for key, write := range t.feed.keys {
		if write > p.Read && p.covers(t.groupOf(key)) && (write > p.Snapshot || len(t.cells[key].alive()) > 0) {
			keys = append(keys, key)
		}
	}
	sort.Slice(keys, func(a, b int) bool { return t.feed.keys[keys[a]] < t.feed.keys[keys[b]] })
	if p.Read = t.feed.writes; len(keys) > memoryPageMax {
		keys, p.Read = keys[:memoryPageMax], t.feed.keys[keys[memoryPageMax-1]]
	}
	for _, key := range keys {
		page = append(page, found{key: []byte(key), versions: t.cells[key].found(false), context: t.cells[key].context()})
	}
	return page
}
