// Package cli holds the common parts of the programs sluice and sluice-slurm: exit codes, the
// client of the servers, input from files, and text that is safe for a terminal.
package cli

import (
	"errors"
	"fmt"

	"github.com/sluice-project/sluice/workload"
)

// Exit codes are a contract with scripts.
const (
	ExitOK          = 0
	ExitFailed      = 1
	ExitUsage       = 2
	ExitNotFound    = 3
	ExitConflict    = 4
	ExitDenied      = 5
	ExitUnreachable = 6 // also: no leader, timeout
	ExitInvalid     = 7
	ExitUnplaced    = 8 // accepted, but cannot be placed (fully) now
	ExitChanges     = 9 // plan or diff found changes and --exit-code was given
	ExitInterrupted = 130
)

// Exit is an error that carries an exit code. Err is nil if there is nothing left to print.
type Exit struct {
	Code int
	Err  error
}

func (e *Exit) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

func (e *Exit) Unwrap() error { return e.Err }

// Hint sets the next step of the error inside.
func (e *Exit) Hint(format string, args ...any) *Exit {
	if inner, ok := errors.AsType[*workload.Error](e.Err); ok {
		inner.Hint(format, args...)
	}
	return e
}

// Usagef reports a wrong command line.
func Usagef(format string, args ...any) *Exit {
	return &Exit{Code: ExitUsage, Err: workload.Errorf(workload.Invalid, format, args...)}
}

// CodeOf is the one place where an error becomes an exit code.
func CodeOf(err error) int {
	if err == nil {
		return ExitOK
	}
	if e, ok := errors.AsType[*Exit](err); ok {
		return e.Code
	}
	switch workload.KindOf(err) {
	case workload.NotFound:
		return ExitNotFound
	case workload.Conflict:
		return ExitConflict
	case workload.Denied:
		return ExitDenied
	case workload.Unavailable, workload.NotLeader:
		return ExitUnreachable
	case workload.Invalid:
		return ExitInvalid
	default:
		return ExitFailed
	}
}
