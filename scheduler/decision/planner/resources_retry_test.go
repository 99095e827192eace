package planner

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// threeBigJobs has a node with four GPUs, whose memory suffices for two of three waiting jobs.
func threeBigJobs(t *testing.T) (*world, []workload.JobID) {
	w := newWorld(t)
	w.machine("n1", "north", 4)
	return w, []workload.JobID{w.submit("a", 1, "3", memory(40)), w.submit("b", 1, "2", memory(40)), w.submit("c", 1, "1", memory(40))}
}

func TestARetryOffersEachJobWhatTheStrongerStartsHaveLeft(t *testing.T) {
	w, ids := threeBigJobs(t)
	first := w.composed()
	retry := first.solveShares(nil, decide.Budget{}).placementToRetry()
	expect.Equal(t, "the first solve", retry, &earlierPlacement{starts: map[workload.JobID][]int{ids[0]: {0}, ids[1]: {1}},
		exchanged: map[workload.JobID]bool{ids[0]: false, ids[1]: false}, retries: 1})
	second := first.after(retry)
	expect.Equal(t, "the jobs of the retry", second.offering.jobs, ids[:2])
	expect.Equal(t, "a further retry", second.solveShares(nil, decide.Budget{}).placementToRetry(), nil)
	expect.Equal(t, "the first board knows no starts", first.filter.resources.earlier, nil)
}

func TestAStartThatARetryDoesNotRepeatFreesItsRoom(t *testing.T) {
	w, ids := threeBigJobs(t)
	outbid := w.submit("outbid", 1, "0.001", memory(1))
	earlier := &earlierPlacement{starts: map[workload.JobID][]int{ids[0]: {0}, ids[1]: {1}, outbid: {2}}, retries: 1}
	got := w.composed().after(earlier).solveShares(nil, decide.Budget{}).placementToRetry()
	if got == nil || got.retries != 2 || !got.strict || len(got.starts) != 2 {
		t.Errorf("got %+v, want a strict second retry with two starts", got)
	}
}

func TestAnExchangedStartGoesBeforeAllOthersInARetry(t *testing.T) {
	w, ids := threeBigJobs(t)
	const notAsked = 99
	earlier := &earlierPlacement{starts: map[workload.JobID][]int{ids[0]: {0}, ids[2]: {1}}, exchanged: map[workload.JobID]bool{ids[2]: true}}
	rs := w.composed().after(earlier).resources
	for id, want := range map[workload.JobID][2]int64{ids[2]: {100, 4}, ids[0]: {60, 3}, ids[1]: {20, 2}, notAsked: {20, 2}} {
		free, gpus := rs.afterStronger(id, 0, []int{0}, 4)
		expect.Equal(t, fmt.Sprint("GiB and GPUs for job ", id), [2]int64{free.Memory >> 30, int64(gpus)}, want)
	}
}

func TestTheFinalRetryOnlyRepeatsTheStartsThatHaveFoundRoom(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 4)
	w.sizedNode("n2", "north", "g2", 4, workload.Machine{})
	placed, other := w.submit("placed", 1, "2", memory(10), stretching(1, 2)), w.submit("other", 1, "1", memory(10))
	for name, c := range map[string]struct {
		earlier earlierPlacement
		offers  int
	}{
		"before it":         {earlierPlacement{starts: map[workload.JobID][]int{placed: {0, 1}}, retries: finalRetry - 1}, 6},
		"without any start": {earlierPlacement{retries: finalRetry}, 6},
		"with a start":      {earlierPlacement{starts: map[workload.JobID][]int{placed: {0, 1}}, retries: finalRetry}, 1},
	} {
		b := w.composed().after(&c.earlier)
		expect.Equal(t, "offers "+name, len(b.Problem.Offers), c.offers)
		if c.offers == 1 {
			expect.Equal(t, "class and width", [2]int{b.offering.offers[0].class, b.offering.offers[0].width}, [2]int{0, 2})
			expect.Equal(t, "the other job's reason", b.offering.waits[other].Code, workload.CodeQueue)
		}
	}
}

func TestAfterAVainStopTheSolverKeepsOnlyTheVictimsThatHaveWorked(t *testing.T) {
	const solved, exchanged, unplaced = 1, 2, 3
	earlier := earlierPlacement{starts: map[workload.JobID][]int{solved: {0}, exchanged: {1}}, exchanged: map[workload.JobID]bool{exchanged: true}}
	for strict, want := range map[bool][]bool{false: {true, true, true}, true: {true, false, false}} {
		earlier.strict = strict
		rs := resources{earlier: &earlier}
		got := []bool{rs.leavesVictimsToSolver(solved), rs.leavesVictimsToSolver(exchanged), rs.leavesVictimsToSolver(unplaced)}
		expect.Equal(t, fmt.Sprint("strict: ", strict), got, want)
	}
}
