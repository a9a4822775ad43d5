package ashlar

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// The kinds of error, grouped by what the caller should do next. Test for them with errors.Is.
var (
	// ErrRejected means that the request was refused, and retrying it unchanged will not help.
	ErrRejected = errors.New("rejected")
	// ErrNotAuthorized means that the client lacks a permission or a certificate; the message says which. It also matches ErrRejected.
	ErrNotAuthorized = errors.New("not authorized")
	// ErrKeyTaken means that the key of a Create already exists, or that another client holds the lock. It also matches ErrRejected.
	ErrKeyTaken = errors.New("the key is taken")
	// ErrOutOfBounds means that the result of an Increment would be below Min or above Max, so nothing changed. Error.Value is the key's
	// current value. It also matches ErrRejected, as do ErrOverflow and ErrNotANumber.
	ErrOutOfBounds = errors.New("out of bounds")
	// ErrOverflow means that the result of an Increment would not fit into an int64, so nothing changed.
	ErrOverflow = errors.New("overflow")
	// ErrNotANumber means that the key of an Increment holds something other than a 64-bit decimal integer, so nothing changed.
	ErrNotANumber = errors.New("not a number")
	// ErrLockLost means that a lock expired or was removed before it was released, so another client may have held it in the meantime.
	ErrLockLost = errors.New("the lock was lost")
	// ErrUnavailable means that nothing was written. The same call may succeed later.
	ErrUnavailable = errors.New("unavailable")
	// ErrOutcomeUnknown means that the write may have been applied, or may still be. In a serial table, call Settle; otherwise read the key or
	// write it again.
	ErrOutcomeUnknown = errors.New("the write may or may not have been applied")
	// ErrSiblings means that the key has several concurrent values, and the table has no merge function. They are in the entry that is
	// returned with the error: set its Value and save it.
	ErrSiblings = errors.New("the key has several concurrent values (siblings)")
)

// Code is an error code of the API.
type Code int

// The codes of the API.
const (
	CodeInvalidRequest Code = errorInvalidRequest
	CodeUnavailable    Code = errorUnavailable
	CodeTimedOut       Code = errorTimedOut
	CodeOverloaded     Code = errorOverloaded
	CodeNotAuthorized  Code = errorNotAuthorized
	CodeNoSpace        Code = errorNoSpace
	CodeIO             Code = errorIo
	CodeCorrupt        Code = errorCorrupt
	CodeConflict       Code = errorConflict
	CodeUnsupported    Code = errorUnsupported
	CodeNotFound       Code = errorNotFound
	CodeClosed         Code = errorClosed
)

// later reports whether the error is transient, so that the call can be retried after a pause. elsewhere reports whether it concerns only
// one node, so that another node can be tried at once.
func (c Code) later() bool     { return c == CodeUnavailable || c == CodeTimedOut || c == CodeOverloaded }
func (c Code) elsewhere() bool { return c == CodeIO || c == CodeCorrupt || c == CodeClosed }
func (c Code) passing() bool   { return c.later() || c.elsewhere() }

var codeNames = map[Code]Reason{
	CodeInvalidRequest: "invalid_request", CodeUnavailable: "unavailable", CodeTimedOut: "timed_out", CodeOverloaded: "overloaded",
	CodeNotAuthorized: "not_authorized", CodeNoSpace: "no_space", CodeIO: "io", CodeCorrupt: "corrupt", CodeConflict: "conflict",
	CodeUnsupported: "unsupported", CodeNotFound: "not_found", CodeClosed: "closed",
}

// Reason is the stable name of an error's cause. Later releases may add reasons, so handle an unknown one by its Code.
type Reason string

// reasonOfOlderNode derives the reason for an error from a node before 0.16.0, which sends none. No other function may look at a message.
func reasonOfOlderNode(bad *failure) Reason {
	says := func(phrase string) bool { return strings.Contains(bad.detail, phrase) }
	switch {
	case bad.code == CodeNotAuthorized && says(" been revoked"):
		return ReasonRevoked
	case bad.code != CodeInvalidRequest:
	case bad.landed:
		return ReasonOutcomeUnknown
	case says("limits.siblings_refuse"):
		return ReasonTooManySiblings
	case says("blind puts"):
		return ReasonBlindPut
	case says(" siblings"):
		return ReasonSiblingsTooLarge
	case says("limits.entry_bytes"):
		return ReasonEntryTooLarge
	case says("expires_us"):
		return ReasonAlreadyExpired
	case says("every request needs a majority"):
		return ReasonQuorumRequired
	case says("with a new"):
		return ReasonRequestIDTooOld
	}
	return ""
}

// A Try is one node that was tried, with its error.
type Try struct{ Node, Why string }

// Error is the type of the library's errors. Its message never contains a key or a stored value.
type Error struct {
	Code  Code // 0 if no node returned a code
	Tries []Try
	// Failed holds the keys that failed in a batch call, with their errors.
	Failed map[string]error
	// Value is the key's current value if the error is ErrOutOfBounds.
	Value int64
	// ExpiresIn is the key's remaining TTL if the error is ErrOutOfBounds. See Counted.ExpiresIn.
	ExpiresIn time.Duration

	kind   error  // one of the Err variables
	reason Reason // empty if the code says it all
	why    string
	cause  error                                // context.Canceled or context.DeadlineExceeded
	settle func(context.Context) (found, error) // asks whether the write was applied; set only for a single-key write to a serial table

	isStored bool // whether the write was certainly applied, so that only its result is unknown
}

// Reason returns one of the Reason constants, or else the name of the code, such as "timed_out". It is empty if there is no code.
func (e *Error) Reason() Reason {
	if e.reason == "" {
		return codeNames[e.Code]
	}
	return e.reason
}

func (e *Error) Error() string {
	var out strings.Builder
	out.WriteString("ashlar: ")
	if e.kind == ErrOutcomeUnknown && !e.isStored {
		out.WriteString(e.kind.Error() + ": ")
	}
	out.WriteString(e.why)
	times := map[Try]int{}
	for _, try := range e.Tries {
		times[try]++
	}
	for _, try := range e.Tries {
		switch count := times[try]; {
		case count == 1:
			fmt.Fprintf(&out, "; %s: %s", try.Node, try.Why)
		case count > 1:
			fmt.Fprintf(&out, "; %s: %s (%d times)", try.Node, try.Why, count)
		}
		times[try] = 0
	}
	return out.String()
}

// Is reports whether the error is of a kind such as ErrRejected.
func (e *Error) Is(target error) bool {
	isRejection := e.kind == ErrKeyTaken || e.kind == ErrOutOfBounds || e.kind == ErrOverflow || e.kind == ErrNotANumber
	return target == e.kind || target == ErrRejected && isRejection ||
		target == ErrNotAuthorized && e.kind == ErrRejected && e.Code == CodeNotAuthorized
}

// Unwrap returns the underlying error, if any, such as context.Canceled or context.DeadlineExceeded.
func (e *Error) Unwrap() error { return e.cause }

var errorTypes = []struct {
	kind error
	name string
}{
	{ErrNotAuthorized, "NotAuthorized"}, {ErrKeyTaken, "KeyTaken"}, {ErrOutOfBounds, "OutOfBounds"}, {ErrOverflow, "Overflow"},
	{ErrNotANumber, "NotANumber"}, {ErrRejected, "Rejected"}, {ErrLockLost, "LockLost"}, {ErrUnavailable, "Unavailable"},
	{ErrOutcomeUnknown, "OutcomeUnknown"}, {ErrSiblings, "Siblings"},
}

// ErrorType names the most specific kind of an error, such as "KeyTaken" for ErrKeyTaken, for metrics and OpenTelemetry's error.type. It
// returns "_OTHER" for an error that is not the library's, and the empty string for nil.
func ErrorType(err error) string {
	if err == nil {
		return ""
	}
	for _, one := range errorTypes {
		if errors.Is(err, one.kind) {
			return one.name
		}
	}
	return "_OTHER"
}

func rejected(format string, values ...any) error { return rejectedAs("", format, values...) }

func rejectedAs(reason Reason, format string, values ...any) error {
	return &Error{Code: CodeInvalidRequest, reason: reason, kind: ErrRejected, why: fmt.Sprintf(format, values...)}
}

// isCrowded reports whether a write was rejected because the key takes no further sibling. The write can succeed after a new read, whose
// causal context covers the existing ones.
func isCrowded(err error) bool {
	known, is := err.(*Error)
	return is && known.kind == ErrRejected &&
		(known.reason == ReasonTooManySiblings || known.reason == ReasonSiblingsTooLarge || known.reason == ReasonBlindPut)
}

// isWriteRefused reports whether a write was definitely refused for a lasting reason, such as a read-only table, a missing permission or a
// full disk.
func isWriteRefused(err error) bool {
	known, is := err.(*Error)
	return is && known.kind != ErrOutcomeUnknown && (known.Code == CodeInvalidRequest || known.Code == CodeNotAuthorized || known.Code == CodeNoSpace)
}

// kindOf returns the kind of error for a call that has finally failed. landed means that the write may have been applied.
func kindOf(code Code, landed bool) error {
	switch {
	case landed:
		return ErrOutcomeUnknown
	case code == 0 || code == CodeNoSpace || code.passing():
		return ErrUnavailable
	}
	return ErrRejected
}
