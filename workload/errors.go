package workload

import (
	"errors"
	"fmt"
	"time"
)

// Kind is the closed vocabulary of what can go wrong. It is mapped to a gRPC
// code, an HTTP status and an exit code in one function each.
type Kind uint8

const (
	// Internal is a defect of ours.
	Internal Kind = iota
	// Invalid means that the request can never succeed as written.
	Invalid
	// NotFound means that the thing named does not exist.
	NotFound
	// Conflict means that something changed meanwhile; read again and retry.
	Conflict
	// Unavailable means that a part we need cannot be reached; retry later.
	Unavailable
	// NotLeader means that another server must be asked.
	NotLeader
	// Denied means that the caller may not do this.
	Denied
	// Exhausted means that a quota or limit is used up.
	Exhausted
)

var kindNames = [...]string{"internal", "invalid", "not found", "conflict", "unavailable", "not leader", "denied", "exhausted"}

// String returns the words used in messages.
func (k Kind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return "internal"
}

// Error carries a kind, a sentence without capital or full stop, the next step
// for the reader, and the cause.
type Error struct {
	Kind Kind
	Text string
	Next string // what to do about it; may be empty
	Err  error  // cause, already part of Text; may be nil
	// Kept: what was asked is stored and will be done. Asking again, there or
	// elsewhere, brings nothing.
	Kept bool
	// Wait is after how long it is worth asking again; 0 = not known.
	Wait time.Duration
	// Field is the path of the field at fault, such as "gang.gpus", and Detail says what is
	// wrong with it. Both are already part of Text. FieldErrorf sets them.
	Field, Detail string
	// Faults lists what is wrong with a document. If it is set, it covers all that Text says.
	Faults []Fault
}

// Fault is one mistake in a document. If its position is unknown, only Text is set.
type Fault struct {
	File   string `json:"file,omitempty"`
	Line   int    `json:"line,omitempty"`
	Column int    `json:"column,omitempty"`
	Path   string `json:"path,omitempty"` // Path names the field, such as "gang.gpus".
	Text   string `json:"text"`
}

func (e *Error) Error() string { return e.Text }

func (e *Error) Unwrap() error { return e.Err }

// Errorf builds an error of a kind. %w wraps a cause, whose next step is kept.
func Errorf(kind Kind, format string, args ...any) *Error {
	err := fmt.Errorf(format, args...)
	cause := errors.Unwrap(err)
	return &Error{Kind: kind, Text: err.Error(), Err: cause, Next: NextOf(cause)}
}

// FieldErrorf builds an error about one field of a job or a request.
func FieldErrorf(kind Kind, field, format string, args ...any) *Error {
	e := Errorf(kind, format, args...)
	e.Field, e.Detail = field, e.Text
	e.Text = field + ": " + e.Detail
	return e
}

// FieldOf returns the field at fault and what is wrong with it, as the first Error in the
// chain names them. Both are empty if it names no field.
func FieldOf(err error) (field, detail string) {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Field, e.Detail
	}
	return "", ""
}

// JoinFaults builds one error from several errors about a document, and keeps their faults.
func JoinFaults(kind Kind, errs ...error) *Error {
	e := Errorf(kind, "%s", errors.Join(errs...))
	for _, err := range errs {
		faults := FaultsOf(err)
		if faults == nil {
			faults = []Fault{{Text: err.Error()}}
		}
		e.Faults = append(e.Faults, faults...)
	}
	return e
}

// FaultsOf returns the faults of the first Error in the chain.
func FaultsOf(err error) []Fault {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Faults
	}
	return nil
}

// Hint sets the next step.
func (e *Error) Hint(format string, args ...any) *Error {
	e.Next = fmt.Sprintf(format, args...)
	return e
}

// IsKept reports whether the first Error in the chain says that the request is kept.
func IsKept(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Kept
}

// WaitOf is after how long the first Error in the chain says to ask again.
func WaitOf(err error) time.Duration {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Wait
	}
	return 0
}

// KindOf returns the kind of the first Error in the chain, or Internal.
func KindOf(err error) Kind {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Kind
	}
	return Internal
}

// NextOf returns the next step named by the first Error in the chain.
func NextOf(err error) string {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Next
	}
	return ""
}
