package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// The job beats mining at its start. KAS then pays ten times as much.
func TestARunningJobSaysWhatKeepsItFromABetterCoin(t *testing.T) {
	for rule, want := range map[string]workload.Code{
		southSite: workload.CodeDwell,
		targetHaving("use: training, measure: devices, min: 100%"): workload.CodeTarget,
	} {
		w := newWorld(t, rule)
		w.node("n1", "north", "g1", 1)
		id := w.submit("job", 1, "0.04")
		w.run()
		w.set(hashprice("6"))
		w.decide()
		expect.Equal(t, "the job's reason", w.round.ExplainJob(id).Reasons[0].Code, want)
		x, err := w.round.ExplainDevice("n1/0")
		expect.NoError(t, err)
		expect.Equal(t, "the job's gross", x.Now.Money.Gross, 40_000)
		expect.Equal(t, "the reason against KAS", x.Alternatives[1].Reason.Code, want)
		x.DecidedBy("other")
		for i, alt := range x.Alternatives {
			expect.Equal(t, "the target decides against "+nameUse(alt.Use), alt.Reason.Text(workload.FigTarget) == "other", i == 1)
		}
	}
}

func TestAQueuedJobLearnsWhatIsLeftOfItsDeadline(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 1)
	id := w.submit("job", 1, "0.001", limit(time.Hour), w.due(4*time.Hour))
	for _, want := range []workload.Figure{workload.FigLaxity.Of(3 * time.Hour), workload.FigTooLateFor.Of(start.Add(4 * time.Hour))} {
		w.decide()
		figures := w.round.ExplainJob(id).Reasons[1].Figures
		expect.Equal(t, "the last figure", figures[len(figures)-1], want)
		w.pass(4 * time.Hour)
	}
}
