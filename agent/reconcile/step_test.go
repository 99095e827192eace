package reconcile

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestHowTheEndOfAMinerIsReported(t *testing.T) {
	crashed := &workload.Quit{Wait: 1000} // Nobody knows how long an adopted miner ran.
	for name, c := range map[string]struct {
		run  Run
		exit Exited
		want Report
	}{
		"out of memory":    {Run{Phase: RunRunning}, Exited{Cause: CauseOOM}, Report{Kind: DidExit, Quit: crashed}},
		"a full disk":      {Run{Phase: RunRunning}, Exited{Cause: workload.CauseDisk}, Report{Kind: DidExit}},
		"by its lease":     {Run{Phase: RunRunning}, Exited{Cause: CauseLease, Note: "late"}, Report{Kind: Stopped, Note: "late"}},
		"before its turn":  {Run{Phase: RunRunning, Ailing: "ill"}, Exited{Cause: CauseSelf}, Report{Kind: DidExit, Quit: crashed}},
		"during a restart": {Run{Phase: RunStopping, Ailing: "ill", Why: "ill"}, Exited{Cause: CauseSelf}, Report{Kind: DidExit, Note: "ill"}},
	} {
		st, run := begin(t), c.run
		run.Kind, run.Mine, run.Devices, run.Epochs = workload.Mining, mine(0, 5).Mine, []workload.DeviceID{"n1/0"}, []workload.Epoch{5}
		got := effectsOf[Emit](st.apply(Restarted{Boot: "b1", Ended: []RunEnd{{run, c.exit}}}))[0].Report
		expect.Equal(t, name, Report{Kind: got.Kind, Note: got.Note, Quit: got.Quit}, c.want)
		expect.Equal(t, name+": closed epochs", len(st.s.Ended), 0)
	}
}

func TestAStalePlanCausesNoStep(t *testing.T) {
	st, _ := runningUnder(t, mine(0, 5))
	st.now.Real = st.s.Plan.ExpiresAt
	st.then("", st.plan(plan(4)))
}

func TestARestartForgetsTheLeaderAndRunsThatAreGone(t *testing.T) {
	st := begin(t)
	st.apply(st.plan(plan(5)))
	st.s.Begun["gone"] = true
	st.then("persist", Restarted{Boot: "b1"})
	expect.Equal(t, "live", st.s.Live, false)
	expect.Equal(t, "alone", st.s.alone(st.now), true)
}

func TestAStoredPlanNeitherStartsNorExtendsAJob(t *testing.T) {
	st, id := runningUnder(t, train(7, 1, 5, 0)[0])
	run := st.s.Runs[id]
	st.s = New(node, st.s.Durable, plan(6, train(7, 1, 5, 0)[0], train(8, 1, 5, 1)[0]))
	st.now.Boot += 10 * time.Minute
	st.then("", Restarted{Boot: "b1", Live: []Run{run}}, HeartbeatAcked{SentAt: st.now.Boot})
}

func TestAJobThatWasStoppedWhileStartingHasSpentItsEpoch(t *testing.T) {
	st := begin(t)
	st.apply(st.plan(plan(5, train(7, 1, 5, 0)...)))
	st.apply(CutOff{Devices: []workload.DeviceID{"n1/0"}})
	st.then("1 stopped n1/0 epoch 5 by order code 0\npersist", StartFailed{Run: "j7-a1-s1"}, CutOff{})
}

func TestAnAilingMinersStopNamesItsReasonOnce(t *testing.T) {
	st, id := runningUnder(t, mine(0, 5))
	st.apply(Ailing{Run: id, Note: "it hangs"})
	expect.Equal(t, "note", effectsOf[Emit](st.apply(Exited{Run: id, Cause: CauseOrder}))[0].Report.Note, "it hangs")
}
