package guest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// loanFile holds the loan, in the agent's data directory.
const loanFile = "loan.json"

// loan is what the next agent must know, also after a reboot. Each field is on disk before the
// action that it records.
type loan struct {
	// Lent is set from before the node is opened until the guest is certainly gone.
	Lent  bool          `json:"lent,omitempty"`
	Grace time.Duration `json:"grace,omitempty"`
	// Fenced is set from before the guest's daemon is stopped until it has been started again.
	Fenced bool            `json:"fenced,omitempty"`
	Boot   workload.BootID `json:"boot,omitempty"` // The daemon was stopped in this boot.
	// Occupied names work that the guest runs here without a loan. Sluice waits for its end.
	Occupied string `json:"occupied,omitempty"`
}

// Host is what a Lender needs of the agent.
type Host struct {
	Dir  string
	Boot workload.BootID
	Log  *slog.Logger
	// GPUs counts the node's GPUs, and GPUProcesses lists the processes on them.
	GPUs         func() int
	GPUProcesses func(context.Context) []int
	// Changed is called when Status may have changed.
	Changed func()
}

// Lender keeps a node closed unless a replica lends it, and lets no other work start before the guest
// is gone.
type Lender struct {
	config Config
	host   Host

	// acting is held while the loan or the node's state in the guest is changed.
	acting sync.Mutex

	mu       sync.Mutex
	loan     loan
	replica  bool // A replica runs, or is about to.
	loans    int  // It counts the changes of replica, and so dates a reading.
	reading  reading
	fenceErr error
}

// NewLender reads the loan. On its first start, a node counts as occupied until the guest says otherwise.
func NewLender(config Config, host Host) (*Lender, error) {
	l := &Lender{config: config, host: host, reading: reading{err: errNotRead}}
	err := shim.ReadJSON(host.Dir, loanFile, &l.loan)
	switch {
	case errors.Is(err, os.ErrNotExist):
		l.loan.Occupied = "the node has yet to be closed"
	case err != nil:
		return nil, workload.Errorf(workload.Internal, "%s in %s is unreadable: %w", loanFile, host.Dir, err).Hint("remove it; the agent then waits until the guest's work has ended")
	case l.loan.Fenced && l.loan.Boot != host.Boot:
		l.loan.Lent = true // The reboot has started the daemon again.
	}
	return l, nil
}

var errNotRead = errors.New("the guest has not been read yet")

// CheckReturned fails if an earlier agent has left the node with a guest, and otherwise forgets the loan.
// It is for an agent that names no guest.
func CheckReturned(dir string) error {
	var l loan
	if err := shim.ReadJSON(dir, loanFile, &l); err != nil {
		return nil // There is no loan, or none that says anything.
	}
	if l.Lent || l.Fenced {
		return workload.Errorf(workload.Conflict, "the node is still lent, and the agent names no guest").Hint("start it with --guest until the node is back")
	}
	return os.Remove(filepath.Join(dir, loanFile))
}

// Config returns the lender's configuration.
func (l *Lender) Config() Config { return l.config }

func (l *Lender) current() loan {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.loan
}

// record changes the loan, on disk first. The caller holds acting.
func (l *Lender) record(change func(*loan)) error {
	next := l.current()
	change(&next)
	if next == l.current() {
		return nil
	}
	if err := shim.WriteJSON(l.host.Dir, loanFile, next, true); err != nil {
		return fmt.Errorf("the loan cannot be recorded: %w", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.loan = next
	return nil
}

func (l *Lender) setReplica(runs bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.replica = runs
	l.loans++
}

// Begin records a loan. The caller then starts the replica, and calls End when the replica is gone or
// could not start.
func (l *Lender) Begin(grace time.Duration) error {
	l.acting.Lock()
	defer l.acting.Unlock()
	if now := l.current(); now.Lent || now.Fenced {
		return workload.Errorf(workload.Unavailable, "%s has not confirmed the end of the last loan", l.config.Kind)
	}
	if err := l.record(func(n *loan) { n.Lent, n.Grace, n.Occupied = true, grace, "" }); err != nil {
		return err
	}
	l.setReplica(true)
	return nil
}

// Adopt takes over the replica of an earlier agent. It must be called before Run.
func (l *Lender) Adopt() { l.setReplica(true) }

// Ending says how far a replica came with the hand-back.
type Ending int

const (
	// Confirmed means that the replica has seen the guest leave.
	Confirmed Ending = iota
	// Overdue means that the replica was told to stop, and the guest has had its chance.
	Overdue
	// Interrupted means that the replica died unasked, so the guest has yet to get its grace.
	Interrupted
)

// End takes the node back after a replica. If that fails, the node stays held and Run tries again.
func (l *Lender) End(ctx context.Context, how Ending) {
	l.acting.Lock()
	defer l.acting.Unlock()
	l.reclaim(ctx, how)
	l.setReplica(false)
}

// Held says why no other work may start on the node's GPUs. It is empty if work may.
func (l *Lender) Held() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.held()
}

func (l *Lender) held() string {
	switch {
	case l.loan.Lent:
		return fmt.Sprintf("%s (the node is not back yet)", l.config.Kind)
	case l.loan.Occupied != "":
		return fmt.Sprintf("%s (%s)", l.config.Kind, l.loan.Occupied)
	}
	return ""
}
