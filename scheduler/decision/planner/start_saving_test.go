package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func stretching(least, most int) func(*workload.Spec) {
	return func(s *workload.Spec) { s.Gang.Elastic = &workload.Elastic{Min: least, Max: most, Step: 1} }
}

func threeAttempts(s *workload.Spec) { s.Limits.Attempts = 3 }

func TestAVictimLeavesAnElasticJobThatRetriesItsWholeWidth(t *testing.T) {
	w := worldOfG1(t, 2)
	cheap := w.startNow(1, "1", savesOften)
	rich := w.startNow(2, "9", stretching(1, 2), threeAttempts)
	w.crash(rich)
	w.run()
	w.wantJob(cheap, workload.Queued, workload.CodeReserved)
}

// The cap has room for one job.
func TestUnderACapAVictimWaitsForAStrongerJobThatRetries(t *testing.T) {
	w := worldOfG1(t, 4, northHaving("power: {cap: 400W}"))
	cheap := w.startNow(1, "1", savesOften)
	rich := w.startNow(1, "9", threeAttempts)
	w.crash(rich)
	w.run()
	w.wantJob(cheap, workload.Queued, workload.CodeReserved)
}

// The gang can preempt the middle bid only once that has started.
func TestAVictimWaitsForAGangThatAStartingJobBlocks(t *testing.T) {
	for waited, want := range map[time.Duration]workload.Phase{0: workload.Queued, maxRetryWait: workload.Active} {
		w := worldOfG1(t, 2)
		cheap := w.startNow(2, "1", savesOften, stretching(1, 2), limit(10*time.Minute))
		middle := w.startNow(1, "5", limit(time.Hour), threeAttempts)
		w.patchJob(middle, func(j *state.Job) { j.Attempts[0].Phase, j.Attempts[0].Started = workload.Starting, 0 })
		w.submit("gang", 2, "9")
		w.pass(waited)
		w.step()
		expect.Equal(t, "the victim after "+waited.String(), w.s.Jobs.At(cheap).Phase, want)
	}
}
