package miners

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/mining/stratum"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// deniedEvery is the time between two logins that a pool denies, as pools ban an address that fails often.
const deniedEvery = 5 * time.Minute

// loginTrial is this node's part in the proof of a new login.
type loginTrial struct {
	mining.ShareWatch
	answer  workload.LoginAnswer
	err     string
	running bool
	next    time.Duration // The node may log in again at this CLOCK_BOOTTIME.
}

func (t *loginTrial) result() workload.ProbeResult {
	return workload.ProbeResult{Login: t.Login.Digest(), Answer: t.answer, Shares: t.Stage, Error: t.err}
}

// tryLogins logs in to the pools that the plan names, and follows the shares of their miners.
func (mm *Manager) tryLogins(samples []workload.Sample) {
	state, before := mm.State(), mm.probes.logins
	mm.probes.logins = nil
	for _, login := range state.Plan.Logins {
		t := &loginTrial{ShareWatch: mining.ShareWatch{Login: login}}
		if i := slices.IndexFunc(before, func(old *loginTrial) bool { return old.Login.Equal(login) }); i >= 0 {
			t = before[i]
		}
		mm.probes.logins = append(mm.probes.logins, t)
		t.Observe(samples, state.MiningOrders())
		if !t.running && t.answer != workload.LoginAccepted && mm.Boottime() >= t.next {
			mm.logIn(t, state.Plan.Node)
		}
	}
}

func (mm *Manager) logIn(t *loginTrial, node workload.NodeID) {
	t.running = true
	login := t.Login
	mm.Go(func() {
		answer, err := stratum.TryLogin(mm.Context(), login, string(node))
		mm.Call(mm.Context(), func() {
			t.running, t.answer, t.err = false, answer, ""
			if err != nil {
				t.err = err.Error()
			}
			t.next = mm.Boottime() + probeEvery
			if answer == workload.LoginDenied {
				t.next = mm.Boottime() + deniedEvery
			}
			mm.probes.report(mm)
		})
	})
}
