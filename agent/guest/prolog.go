package guest

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
)

const (
	// prologEvery is how often the agent checks that Slurm's Prolog makes miners yield.
	prologEvery = 30 * time.Second
	// idleWithin is how long after the node was last seen empty a loan's end may still be meant for an idle node.
	idleWithin = 10 * time.Second
)

// prologChecker is a Guest that can run a command before each start of its work.
type prologChecker interface {
	// PrologYields reports whether that command makes miners yield.
	PrologYields(ctx context.Context) (bool, error)
}

var (
	prologSetting = regexp.MustCompile(`(?m)^Prolog(?:\[[0-9]+\])? *= *(/.*?) *$`)
	yieldCommand  = regexp.MustCompile(`(?m)^[^#\n]*[ \t]agent[ \t]+yield\b`)
)

// PrologYields implements prologChecker.
func (s *slurm) PrologYields(ctx context.Context) (bool, error) { return PrologYields(ctx, s.scontrol) }

// PrologYields reports whether Slurm's Prolog makes miners yield. Slurm allows a pattern, and several Prologs.
func PrologYields(ctx context.Context, scontrol Tool) (bool, error) {
	out, err := scontrol(ctx, "", "show", "config")
	for _, m := range prologSetting.FindAllStringSubmatch(string(out), -1) {
		scripts, _ := filepath.Glob(m[1]) // A bad pattern matches nothing.
		if slices.ContainsFunc(scripts, callsYield) {
			return true, nil
		}
	}
	return false, err
}

func callsYield(script string) bool {
	info, err := os.Stat(script)
	if err != nil || !info.Mode().IsRegular() || info.Mode()&0o111 == 0 {
		return false
	}
	text, _ := os.ReadFile(script) // An unreadable script calls nothing.
	return yieldCommand.Match(text)
}

// checkProlog renews what the lender knows of the Prolog. After an error the last answer stands.
func (l *Lender) checkProlog(ctx context.Context) {
	checker, can := l.config.Guest.(prologChecker)
	if !can || l.config.Prolog || time.Since(l.prologChecked) < prologEvery {
		return
	}
	yields, err := checker.PrologYields(ctx)
	if err != nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if yields != l.prolog {
		l.host.Log.Info("Slurm's Prolog", "miners_yield", yields)
	}
	l.prolog, l.prologChecked = yields, time.Now()
}

// shared reports whether the node may be open beside Sluice's work. The caller holds mu.
func (l *Lender) shared() bool { return (l.prolog || l.config.Prolog) && l.use.Shareable }

// ReleaseIdle ends an idle loan without a hand-back, if the node may stay open. Closing it even for a moment could make
// the guest preempt elsewhere, and would evict work that has just arrived. The caller then stops the replica.
func (l *Lender) ReleaseIdle() {
	if !l.idleAndShared() { // A stop for a cap must not wait for a poll of a slow guest.
		return
	}
	l.acting.Lock()
	defer l.acting.Unlock()
	if l.idleAndShared() {
		_ = l.record(func(n *loan) { n.Lent, n.Open = false, true }) // If the mark stays, the replica hands the node back.
	}
}

func (l *Lender) idleAndShared() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.replica && l.shared() && time.Since(l.emptyAt) < idleWithin+l.config.Poll
}

// isReleased reports whether ReleaseIdle has ended the loan in a data directory.
func isReleased(dir string) bool {
	var l loan
	return shim.ReadJSON(dir, loanFile, &l) == nil && !l.Lent && l.Open
}

// Inspected returns a time of the boot clock, or 0. Status covers all work that the guest had started by then.
func (l *Lender) Inspected() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.reading.loans != l.loans {
		return 0
	}
	return l.reading.inspected
}
