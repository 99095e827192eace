package planner

import (
	"cmp"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// Energy costs 0.08 USD/kWh for three more hours, and then 0.02.
func TestAJobWaitsForCheaperHoursOnlyWhileGPUsArePlentiful(t *testing.T) {
	for name, c := range map[string]struct {
		gpus, running, queued, others int
		policy, bid                   string
		priority                      workload.Priority
		waiting, want                 bool
	}{
		"plenty":                                  {gpus: 2, want: true},
		"two thirds are wanted":                   {gpus: 3, queued: 1, want: true},
		"queued jobs want more":                   {gpus: 4, queued: 2},
		"running jobs have more":                  {gpus: 6, running: 4},
		"its own class is nearly full":            {gpus: 2, running: 1, others: 8},
		"it waits already, and all are wanted":    {gpus: 1, waiting: true, want: true},
		"it waits already, but GPUs are short":    {gpus: 2, queued: 2, waiting: true},
		"it waits already, but its class is full": {gpus: 1, running: 1, others: 8, waiting: true},
		"a target asks for jobs":                  {gpus: 2, policy: targetHaving("use: training, measure: devices, min: 10%")},
		"its tenant has a guarantee":              {gpus: 2, policy: tenant("default", 1, 0)},
		"its tenant has a limit":                  {gpus: 2, policy: tenant("default", 0, 1)},
		"the delay costs more":                    {gpus: 2, bid: "100"},
		"low priority waits for any saving":       {gpus: 2, bid: "100", priority: workload.Low, want: true},
	} {
		w := worldOfG1(t, c.gpus, dearAfternoon, cmp.Or(c.policy, southSite))
		w.node("n2", "north", "g2", c.others)
		w.submitSingles(c.running, "1", gangOfModel("g1"))
		w.run()
		w.submitSingles(c.queued, "1")
		id := w.submit("flexible", 1, cmp.Or(c.bid, "1"), gangOfModel("g1"), limit(time.Hour), w.due(10*time.Hour),
			func(s *workload.Spec) { s.Value.Priority = c.priority })
		if c.waiting {
			w.patchJob(id, func(j *state.Job) { j.Reason = workload.Why(workload.CodeLater) })
		}
		_, got := w.composed().later.whyWait(w.s.Jobs.Ref(id))
		expect.Equal(t, name, got, c.want)
		_, got = w.composedOn(terms{later: true}).later.whyWait(w.s.Jobs.Ref(id))
		expect.Equal(t, name+", in the long run", got, false)
	}
}

func TestAJobWaitsByThePricesOfItsBestClass(t *testing.T) {
	w := worldOfG1(t, 2, dearAfternoon)
	w.node("n2", "north", "g2", 2)
	w.node("n3", "north", "g1", 3)
	id := w.submit("flexible", 1, "1", limit(time.Hour), w.due(10*time.Hour))
	saves, _ := w.composed().offering.waits[id].Value(workload.FigSaves)
	expect.Equal(t, "saving on a g2", saves, (500-350)*(80-20))
}
