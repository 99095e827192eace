package faultsim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// The judge of the plan searches all uses of a resting fleet for a clearly better one. It takes its figures from the
// truth, and calls nothing of the planner.

// use is what one machine does: a coin, a job, or rest.
type use struct {
	coin workload.CoinName
	job  *state.Job
}

func (u use) works() bool { return u != use{} }

func (u use) String() string {
	if u.job != nil {
		return fmt.Sprintf("job %d (%s bids %.3f)", u.job.ID, u.job.Spec.Tenant, float64(u.job.Spec.Value.Bid)/1e6)
	}
	return valueIf(u.works(), string(u.coin), "rest")
}

func (m *machine) use() use {
	if m.trains() {
		return use{job: m.n.w.state.Jobs.Ref(m.proc.run.Train.Job)}
	}
	if order := m.order(); order != nil {
		return use{coin: order.Coin}
	}
	return use{}
}

// choice is a use with the least by which it changes each goal's amount.
type choice struct {
	use
	gains []float64
}

// planSearch enumerates the places of the jobs, and then the uses of the other machines.
type planSearch struct {
	goals    []goal
	machines []*machine
	// choices holds each machine's coins and its rest, and best the most that any of them gains for each goal.
	choices [][]choice
	best    [][]float64

	plan  []use
	steps int
	found *goal // The plan serves this goal better than Sluice's does.
}

// maxSearchSteps bounds the search of one plan. The campaign counts the searches that reach it.
const maxSearchSteps = 100_000

// betterPlan describes a plan that clearly beats the present one, or returns "".
func (w *world) betterPlan() string {
	s := &planSearch{goals: w.goals(), machines: w.machines()}
	s.plan = make([]use, len(s.machines))
	for _, m := range s.machines {
		s.addChoices(m)
	}
	s.placeJobs(w.contenders(), make([]float64, len(s.goals)))
	w.cover[valueIf(s.steps > maxSearchSteps, "plan judged in part", "plan judged")]++
	if s.found == nil {
		return ""
	}
	result := w.leader.lastRound.Result
	text := []string{fmt.Sprintf("got a plan (%s, gap %d ppm) that this one beats for %s:", result.Stage, result.GapPPM, s.found.name)}
	for i, m := range s.machines {
		change := textIf(s.plan[i] != m.use(), " -> "+s.plan[i].String())
		if j := s.plan[i].job; j != nil && j.Phase == workload.Queued {
			change += fmt.Sprintf(", which waits with %s, %s", j.Reason.Code, j.Reason.Sentence("USD"))
		}
		text = append(text, fmt.Sprintf("%s %s [%s]%s", m.device.ID, m.use(), m.record().Reason.Code, change))
	}
	return strings.Join(text, "\n         ")
}

// otherRules are the reasons of waiting that the search does not model. Other judges check them.
var otherRules = []workload.Code{workload.CodeReserved, workload.CodeBudget, workload.CodeNotice, workload.CodeDataLocal, workload.CodeNodeFault}

// contenders lists the jobs that run, and then those that may start.
func (w *world) contenders() []*state.Job {
	var running, waiting []*state.Job
	for _, id := range w.state.JobIDs() {
		switch j := w.state.Jobs.Ref(id); {
		case j.Phase == workload.Active:
			running = append(running, j)
		case w.needsBid(j) && w.gpusOf(j.Spec.Tenant)+j.Spec.Gang.GPUs > w.guarantees[j.Spec.Tenant]:
		case j.Phase == workload.Queued && j.Spec.Replica == nil && !slices.Contains(otherRules, j.Reason.Code) && !w.mayYieldToAGang(j):
			waiting = append(waiting, j)
		}
	}
	return append(running, waiting...)
}

// mayYieldToAGang reports whether a stronger gang may hold the GPUs that a job lacks. A reason speaks of one place
// alone, so a cap or a target elsewhere can hide such a hold. So can a low bid, where only a floor would start the job.
func (w *world) mayYieldToAGang(j *state.Job) bool {
	code := j.Reason.Code
	ofOnePlace := code == workload.CodeCap || code == workload.CodeTarget || (code == workload.CodePrice && len(w.floorGoals()) > 0)
	return ofOnePlace && slices.ContainsFunc(w.state.JobIDs(), func(id workload.JobID) bool {
		gang := w.state.Jobs.Ref(id)
		return gang.Phase == workload.Queued && gang.Spec.Gang.GPUs > 1 && (gang.Spec.Value.Bid > j.Spec.Value.Bid || w.isOwnWork(j) && gang != j)
	})
}

func (s *planSearch) addChoices(m *machine) {
	var choices []choice
	for _, u := range m.usesWithoutJob() {
		choices = append(choices, choice{u, s.gainsOf(m, u)})
	}
	best := slices.Clone(choices[0].gains)
	for _, c := range choices {
		for g := range best {
			best[g] = max(best[g], c.gains[g])
		}
	}
	s.choices, s.best = append(s.choices, choices), append(s.best, best)
}

// usesWithoutJob lists rest and the coins that the machine may mine, its present use first.
func (m *machine) usesWithoutJob() []use {
	w, present := m.n.w, use{coin: m.use().coin}
	uses := []use{present}
	if m.onTrial() {
		return uses
	}
	if present.works() {
		uses = append(uses, use{})
	}
	if w.under(banLimit, m.n) || len(m.record().Avoids) > 0 { // After a failure, Sluice may wait for its next try.
		return uses
	}
	for _, name := range sorted(w.coins) {
		if name != present.coin && m.steady(w.coins[name].algorithm).rate > 0 {
			uses = append(uses, use{coin: name})
		}
	}
	return uses
}

func (s *planSearch) gainsOf(m *machine, u use) []float64 {
	gains := make([]float64, len(s.goals))
	for i, g := range s.goals {
		gains[i] = g.gain(m, u)
	}
	return gains
}

func (s *planSearch) over() bool { return s.found != nil || s.steps > maxSearchSteps }

// placeJobs tries each place of the first job with all places of the others. It leaves a better plan standing.
func (s *planSearch) placeJobs(jobs []*state.Job, gains []float64) {
	if len(jobs) == 0 {
		if s.overcommits() || s.takesGuaranteedRoom() {
			s.steps++
		} else {
			s.fill(0, gains)
		}
		return
	}
	u := use{job: jobs[0]}
	for _, place := range s.placesOf(u.job) {
		with := gains
		for _, i := range place {
			s.plan[i] = u
			with = added(with, s.gainsOf(s.machines[i], u))
		}
		s.placeJobs(jobs[1:], with)
		if s.over() {
			return
		}
		for _, i := range place {
			s.plan[i] = use{}
		}
	}
}

// takesGuaranteedRoom reports whether the plan stops an elastic job that has outgrown its guarantee, and leaves it no room to
// return within it.
func (s *planSearch) takesGuaranteedRoom() bool {
	for i, m := range s.machines {
		j, w := m.use().job, m.n.w
		if j == nil || s.plan[i].job == j || narrowest(j.Spec.Gang) == widthOf(j) {
			continue
		}
		room, left := 0, w.guarantees[j.Spec.Tenant]
		for n, other := range s.machines {
			switch planned := s.plan[n].job; {
			case planned == nil && other.mayStart(j):
				room++
			case planned != nil && planned.Spec.Tenant == j.Spec.Tenant:
				left--
			}
		}
		if needs := narrowest(j.Spec.Gang); needs <= left && needs > room {
			return true
		}
	}
	return false
}

// placesOf lists the sets of machines that a job may have, with the empty one. A running job does not move, and a
// replica is left to the judge of services.
func (s *planSearch) placesOf(j *state.Job) [][]int {
	var own, free []int
	for i, m := range s.machines {
		if m.use().job == j {
			own = append(own, i)
		} else if s.plan[i].job == nil && m.mayStart(j) {
			free = append(free, i)
		}
	}
	_, stoppedOnce := s.machines[0].n.w.preemptions.stopped[j.ID]
	switch {
	case j.Spec.Replica != nil, stoppedOnce && j.Phase == workload.Active: // A second stop would break ruleCycles.
		return [][]int{own}
	case j.Phase == workload.Active:
		return [][]int{own, nil}
	}
	return s.addGangs([][]int{nil}, j.Spec.Gang, nil, free)
}

// mayStart reports whether a waiting job may get the machine. One that has run may be bound to the nodes of its files.
func (m *machine) mayStart(j *state.Job) bool {
	onNode := func(id workload.DeviceID) bool { return id.Node() == m.n.id }
	last, ran := j.Current()
	if ran && (!onNode(last.Devices[0]) || !onNode(last.Devices[len(last.Devices)-1])) {
		return false
	}
	if last.FailedOn() == m.n.id && m.n.w.wall() < j.NotBefore.Add(state.StrikeTTL) { // It avoids that node for a while.
		return false
	}
	if m.n.w.exceedsBudgetOn(m.model, j) || m.isKeptFrom(j) {
		return false
	}
	return m.kind == workload.GPU && m.takesJobs() && m.n.canRun(j.Spec) && !m.n.closedForFailures()
}

// addGangs completes a gang in every way that takes the first free GPUs of its nodes.
func (s *planSearch) addGangs(gangs [][]int, shape workload.Gang, taken, free []int) [][]int {
	missing := narrowest(shape) - len(taken)
	if missing == 0 {
		return append(gangs, taken)
	}
	if len(free) == 0 {
		return gangs
	}
	next, onNode := s.machines[free[0]], 1
	for onNode < len(free) && s.machines[free[onNode]].n == next.n {
		onNode++
	}
	for count := min(onNode, missing); count > 0; count-- {
		alike := len(taken) == 0 || s.machines[taken[0]].gangsWith(next)
		if alike && (shape.PerNode == 0 || count == shape.PerNode) {
			gangs = s.addGangs(gangs, shape, slices.Concat(taken, free[:count]), free[onNode:])
		}
	}
	return s.addGangs(gangs, shape, taken, free[onNode:])
}

func narrowest(g workload.Gang) int {
	if g.Elastic != nil {
		return g.Elastic.Min
	}
	return g.GPUs
}

func (m *machine) gangsWith(other *machine) bool {
	alike := m.name == other.name && len(m.n.machines) == len(other.n.machines)
	return alike && m.n.in(other.n.site, other.n.hall)
}

// fill tries the choices of the machines from one on. It gives up where even their best gains would not be enough.
func (s *planSearch) fill(from int, gains []float64) {
	s.steps++
	hope := gains
	for i := from; i < len(s.machines); i++ {
		if s.plan[i].job == nil {
			hope = added(hope, s.best[i])
		}
	}
	improved := firstImproved(s.goals, hope)
	switch {
	case improved == nil:
	case improved == &s.goals[len(s.goals)-1] && s.breaksRanks(): // Money alone is no cause.
	case improved.backsOff && s.stopsResumedJob():
	case from == len(s.machines):
		s.found = improved
	case s.plan[from].job != nil:
		s.fill(from+1, gains)
	default:
		for _, c := range s.choices[from] {
			s.plan[from] = c.use
			s.fill(from+1, added(gains, c.gains))
			if s.over() {
				return
			}
		}
	}
}

// stopsResumedJob reports whether the plan stops a job that has resumed within the last hour, under the present policy.
func (s *planSearch) stopsResumedJob() bool {
	for i, m := range s.machines {
		j, st := m.use().job, m.n.w.state
		if j == nil || s.plan[i].job == j || len(j.Attempts) < 2 {
			continue
		}
		before, present := j.Attempts[len(j.Attempts)-2], j.Attempts[len(j.Attempts)-1]
		if before.Preempted && st.At.Sub(present.Created) < time.Hour && st.PolicyIndex <= uint64(present.Epoch) {
			return true
		}
	}
	return false
}

func added(a, b []float64) []float64 {
	sum := slices.Clone(a)
	for i := range sum {
		sum[i] += b[i]
	}
	return sum
}
