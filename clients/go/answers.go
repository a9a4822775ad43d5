package ashlar

import (
	"fmt"
	"math"
	"time"
)

// version is one stored version of a key, decoded from the Thrift struct VersionValue.
type version struct {
	value            []byte
	written, expires int64 // microseconds since 1970; expires is 0 if the value has no TTL
	kind             string
}

// found is a decoded response, or one item of it. It has the fields of all kinds of response, and each call fills in only some.
type found struct {
	key       []byte
	versions  []version
	context   []byte
	epoch     int64
	timing    *Timing
	yes       bool          // the boolean result: stored (put_if, settle), found (remove), changed (wait_for_write) or caught up (changes)
	failure   *failure      // the error of a failed item of a batch
	items     []found       // the items of a batch or a page
	page      []byte        // the token from which the next scan, wait_for_write or changes request continues
	begins    bool          // whether a snapshot of the table begins with this page of a change feed
	ends      bool          // whether a snapshot of the table ends after this page of a change feed
	lacking   int           // the number of nodes whose change logs could not be read for this page
	wins      bool          // whether the table is a last_write_wins table
	serial    bool          // whether the table is serial
	outcome   int32         // the outcome of an increment
	written   int64         // the write time of a put_if in a serial table, in microseconds since 1970
	sum       *int64        // the new value of a CRDT counter or an increment, if the node reports it
	expiresIn time.Duration // the remaining TTL of an incremented key, or 0 if the node does not report it

	degraded, hasDegraded bool // the node's flag for a degraded read, and whether it has sent one
	lacksOwners           bool // whether fewer replicas responded than the consistency level required
	hasNoOwners           bool // whether only fallback nodes responded
}

// mayHaveMissedKey reports whether a degraded read has found nothing, which is no evidence that there is nothing to remove.
func (f *found) mayHaveMissedKey() bool { return len(f.versions) == 0 && f.isDegraded() }

// isDegraded reports whether fallback nodes made up the quorum of a read. Nodes before 1.0.0 do not send the flag.
func (f *found) isDegraded() bool { return f.degraded || !f.hasDegraded && f.lacksOwners }

// partialRead returns an error if a node before 1.0.0, which sends no flag for degraded reads, has returned a CRDT or a missing key from
// fallback nodes alone. Later nodes fail such a read as unavailable, and so does the library.
func (f *found) partialRead() *failure {
	if f.hasDegraded || !f.hasNoOwners {
		return nil
	}
	for _, one := range f.versions {
		if one.kind == "" || one.kind == "plain" {
			return nil
		}
	}
	return &failure{code: CodeUnavailable,
		detail: "no replica of the key is reachable, and only a replica can return a CRDT or report that a key does not exist"}
}

// failure is an error that a node has returned, decoded from the Thrift struct StoreError.
type failure struct {
	code    Code
	reason  Reason
	detail  string
	afterMs int
	landed  bool
	epoch   int64 // the epoch of the node's cluster metadata, or 0
	timing  *Timing
}

func (r *reader) version() (v version) {
	for id := r.field(); id != 0; id = r.field() {
		switch id {
		case versionValueValue:
			v.value = r.bytes()
		case versionValueWrittenUs:
			v.written = r.i64()
		case versionValueExpiresUs:
			v.expires = r.i64()
		case versionValueKind:
			v.kind = r.text()
		default:
			r.skip()
		}
	}
	return v
}

func (r *reader) versions() (all []version) {
	r.structs(func() { all = append(all, r.version()) })
	return all
}

func (r *reader) items(read func() found) (all []found) {
	r.structs(func() { all = append(all, read()) })
	return all
}

// layout has the Thrift field IDs of a response, with 0 for a field that the response lacks.
type layout struct{ versions, context, epoch, yes, items, page, wins, sum, serial, written, outcome, begins, ends, lacking, expiresIn, degraded int }

var layouts = map[string]layout{
	"get": {versions: getResponseValues, context: getResponseContext, epoch: getResponseAchieved, wins: getResponseLatestWins,
		serial: getResponseSerial, degraded: getResponseDegraded},
	"put":       {context: putResponseContext, epoch: putResponseAchieved, sum: putResponseSum},
	"remove":    {context: removeResponseContext, epoch: removeResponseAchieved, yes: removeResponseFound},
	"put_if":    {yes: putIfResponseStored, context: putIfResponseContext, epoch: putIfResponseAchieved, written: putIfResponseWrittenUs},
	"settle":    {yes: settleResponseStored, sum: settleResponseValue, expiresIn: settleResponseExpiresInMs},
	"increment": {outcome: incrementResponseOutcome, sum: incrementResponseValue, epoch: incrementResponseAchieved, expiresIn: incrementResponseExpiresInMs},
	"multi_get": {items: multiGetResponseItems},
	"multi_put": {items: multiPutResponseItems},
	"scan":      {items: scanResponseEntries, page: scanResponsePage, epoch: scanResponseAchieved},
	"changes": {items: changesResponseChanges, page: changesResponsePosition, yes: changesResponseCaughtUp,
		begins: changesResponseSnapshotBegins, ends: changesResponseSnapshotEnds, lacking: changesResponseUnreachable},
	"wait_for_write": {page: waitResponseMark, yes: waitResponseChanged},
}

func (r *reader) response(call string) (f found) {
	at := layouts[call]
	for id := r.field(); id != 0; id = r.field() {
		switch id {
		case at.versions:
			f.versions = r.versions()
		case at.context:
			f.context = r.bytes()
		case at.epoch:
			r.achieved(&f)
		case at.degraded:
			f.degraded, f.hasDegraded = r.flag(), true
		case at.yes:
			f.yes = r.flag()
		case at.items:
			switch call {
			case "multi_get":
				f.items = r.items(func() found { return r.item(&gotItem) })
			case "multi_put":
				f.items = r.items(func() found { return r.item(&writtenItem) })
			default:
				f.items = r.items(r.entry)
			}
			for i := range f.items {
				if f.items[i].timing != nil {
					f.timing = f.items[i].timing
				}
			}
		case at.page:
			f.page = r.bytes()
		case at.begins:
			f.begins = r.flag()
		case at.ends:
			f.ends = r.flag()
		case at.lacking:
			f.lacking = r.i32()
		case at.wins:
			f.wins = r.flag()
		case at.serial:
			f.serial = r.flag()
		case at.written:
			f.written = r.i64()
		case at.sum:
			sum := r.i64()
			f.sum = &sum
		case at.expiresIn:
			f.expiresIn = milliseconds(r.i64())
		case at.outcome:
			f.outcome = int32(r.i32())
		default:
			r.skip()
		}
	}
	if call == "put" && f.hasNoOwners { // A node before 1.0.0 also reports the part of a counter that a fallback node holds.
		f.sum = nil
	}
	return f
}

// milliseconds converts to a Duration. It saturates, because a TTL can be longer than the 292 years that a Duration can hold.
func milliseconds(count int64) time.Duration {
	if count > int64(math.MaxInt64/time.Millisecond) {
		return math.MaxInt64
	}
	return time.Duration(count) * time.Millisecond
}

// entry decodes a ScanEntry, which is one key of a scan or of a change feed.
func (r *reader) entry() (f found) {
	for id := r.field(); id != 0; id = r.field() {
		switch id {
		case scanEntryKey:
			f.key = r.bytes()
		case scanEntryValues:
			f.versions = r.versions()
		case scanEntryContext:
			f.context = r.bytes()
		default:
			r.skip()
		}
	}
	return f
}

// itemLayout has the Thrift field IDs of a MultiGetItem, a MultiPutItem or a StoreError.
type itemLayout struct{ status, key, versions, context, code, reason, detail, after, landed, achieved, degraded int }

var (
	gotItem = itemLayout{status: multiGetItemStatus, key: multiGetItemKey, versions: multiGetItemValues, context: multiGetItemContext,
		code: multiGetItemErrorCode, detail: multiGetItemDetail, after: multiGetItemRetryAfterMs,
		achieved: multiGetItemAchieved, reason: multiGetItemReason, degraded: multiGetItemDegraded}
	writtenItem = itemLayout{status: multiPutItemStatus, key: multiPutItemKey, context: multiPutItemContext, code: multiPutItemErrorCode,
		detail: multiPutItemDetail, after: multiPutItemRetryAfterMs, landed: multiPutItemMayHaveLanded,
		achieved: multiPutItemAchieved, reason: multiPutItemReason}
	// A StoreError has no status field, because it always describes a failure.
	storeError = itemLayout{code: storeErrorErrorCode, detail: storeErrorDetail, after: storeErrorRetryAfterMs,
		landed: storeErrorMayHaveLanded, achieved: storeErrorAchieved, reason: storeErrorReason}
)

func (r *reader) item(at *itemLayout) (f found) {
	var bad failure
	if at.status == 0 {
		f.failure = &bad
	}
	for id := r.field(); id != 0; id = r.field() {
		switch id {
		case at.status:
			if status := r.i32(); status != statusOk {
				f.failure = &bad
			}
		case at.key:
			f.key = r.bytes()
		case at.versions:
			f.versions = r.versions()
		case at.context:
			f.context = r.bytes()
		case at.code:
			bad.code = Code(r.i32())
		case at.reason:
			bad.reason = Reason(r.text())
		case at.detail:
			bad.detail = r.text()
		case at.after:
			bad.afterMs = r.i32()
		case at.achieved:
			r.achieved(&f)
			bad.epoch, bad.timing = f.epoch, f.timing
		case at.degraded:
			f.degraded, f.hasDegraded = r.flag(), true
		case at.landed:
			bad.landed = r.flag()
		default:
			r.skip()
		}
	}
	if at == &gotItem && f.failure == nil {
		f.failure = f.partialRead()
	}
	if bad.reason == "" {
		bad.reason = reasonOfOlderNode(&bad)
	}
	return f
}

func unknownCall(detail string) *failure {
	return &failure{code: CodeUnsupported, detail: "the node runs an older release that does not support this call: " + detail}
}

// answer decodes a frame without its length prefix. It calls good to read a successful response, and returns a StoreError as a failure.
func answer(frame []byte, number int32, good func(r *reader)) (*failure, error) {
	r := &reader{data: frame}
	head := uint32(r.number())
	r.kind = typeString
	r.bytes()
	if got := int32(r.number()); r.err == nil && got != number {
		return nil, fmt.Errorf("received the response to request %d instead of %d", got, number)
	}
	var bad *failure
	done := false
	for id := -1; ; {
		if r.kind = r.byte(); r.kind == 0 {
			break
		}
		if data := r.take(2); data != nil {
			id = int(data[0])<<8 | int(data[1])
		}
		switch {
		case head == 0x80010002 && id == 0 && r.kind == typeStruct:
			good(r)
			done = true
		case head == 0x80010002 && id == 1 && r.kind == typeStruct:
			bad = r.item(&storeError).failure
		case head == 0x80010003 && id == 1 && r.kind == typeString:
			bad = unknownCall(r.text())
		default:
			r.skip()
		}
	}
	if r.err == nil && (len(r.data) > 0 || bad == nil && !done) {
		r.err = errDamaged
	}
	return bad, r.err
}
