package ashlar

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// What an error means, by what a program does next: errors.Is(err, ashlar.ErrOutcomeUnknown).
var (
	// ErrRejected: it can never succeed as it is. Show the error to a person.
	ErrRejected = errors.New("rejected")
	// ErrNotAuthorized: the program's user lacks a right or a certificate, and the text says which. It is ErrRejected, too.
	ErrNotAuthorized = errors.New("not authorized")
	// ErrKeyTaken: the key of a Create has a value, or somebody else holds a lock. It is ErrRejected, too.
	ErrKeyTaken = errors.New("the key is taken")
	// ErrOutOfBounds means that the result of an Increment would be below Min or above Max, so nothing changed. Error.Value is the key's
	// current value. It also matches ErrRejected, as do the next two.
	ErrOutOfBounds = errors.New("out of bounds")
	// ErrOverflow means that the result of an Increment would not fit into an int64, so nothing changed.
	ErrOverflow = errors.New("overflow")
	// ErrNotANumber means that the key of an Increment holds something other than a 64-bit decimal integer, so nothing changed.
	ErrNotANumber = errors.New("not a number")
	// ErrLockLost: a lock has ended before it was released. Somebody else may have held it meanwhile.
	ErrLockLost = errors.New("the lock was lost")
	// ErrUnavailable: nothing was written; it may succeed later.
	ErrUnavailable = errors.New("unavailable")
	// ErrOutcomeUnknown: the write may be there, or come yet. Read the key, or put it again. In a serial table Settle tells.
	ErrOutcomeUnknown = errors.New("the write may be there, or come yet")
	// ErrSiblings: several values were written at the same time, and the table has no function to merge them. The entry that
	// comes with the error has them: set its Value and save it.
	ErrSiblings = errors.New("the key has several values that were written at the same time")
)

// Code is what a node calls an error.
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

// later codes pass by themselves; with elsewhere ones another node may do better at once.
func (c Code) later() bool     { return c == CodeUnavailable || c == CodeTimedOut || c == CodeOverloaded }
func (c Code) elsewhere() bool { return c == CodeIO || c == CodeCorrupt || c == CodeClosed }
func (c Code) passing() bool   { return c.later() || c.elsewhere() }

// A Try is one node that was asked, and why it did not help.
type Try struct{ Node, Why string }

// Error is the error of every call. Its text has no key and no value.
type Error struct {
	Code  Code // 0: no node said why
	Tries []Try
	// Failed has the keys of GetMany and PutMany that failed, and why.
	Failed map[string]error
	// Value is the key's current value if the error is ErrOutOfBounds.
	Value int64

	kind   error // one of those above
	why    string
	cause  error                                // context.Canceled or context.DeadlineExceeded
	settle func(context.Context) (found, error) // of the write of one key in a serial table
}

func (e *Error) Error() string {
	var out strings.Builder
	out.WriteString("ashlar: ")
	if e.kind == ErrOutcomeUnknown {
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

// Is tells what the error means: see ErrRejected and the others.
func (e *Error) Is(target error) bool {
	isRejection := e.kind == ErrKeyTaken || e.kind == ErrOutOfBounds || e.kind == ErrOverflow || e.kind == ErrNotANumber
	return target == e.kind || target == ErrRejected && isRejection ||
		target == ErrNotAuthorized && e.kind == ErrRejected && e.Code == CodeNotAuthorized
}

// Unwrap gives context.Canceled or context.DeadlineExceeded if that ended the call, nil otherwise.
func (e *Error) Unwrap() error { return e.cause }

func rejected(format string, values ...any) error {
	return &Error{Code: CodeInvalidRequest, kind: ErrRejected, why: fmt.Sprintf(format, values...)}
}

// isCrowded tells that a write that had read nothing was refused because others have since filled the key with siblings. Another read
// resolves that.
func isCrowded(err error) bool {
	known, is := err.(*Error)
	return is && known.kind == ErrRejected && known.Code == CodeInvalidRequest && strings.Contains(known.Error(), " siblings")
}

// kindOf a failure that stands.
func kindOf(code Code, landed bool) error {
	switch {
	case landed:
		return ErrOutcomeUnknown
	case code == 0 || code == CodeNoSpace || code.passing():
		return ErrUnavailable
	}
	return ErrRejected
}
