package state

import (
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// others puts the numbers of jobs in the place of their names.
func (s *State) others(after []workload.After) ([]workload.After, *workload.Error) {
	after = slices.Clone(after)
	for i := range after {
		if strings.Contains(after[i].Job, "_") && !s.steersCourses() { // as older servers answer
			return nil, workload.Errorf(workload.NotFound, "there is no job named %q", after[i].Job).Hint("sluice job list --all")
		}
		id, err := s.FindJob(after[i].Job)
		if err != nil {
			return nil, err
		}
		after[i].Job = id.String()
	}
	return after, nil
}

// stand is how a condition on another job stands.
type stand int

const (
	open  stand = iota // it may still come true
	met                // it has, from an instant on
	never              // it cannot any more
)

// condition judges one of them. from is the real instant at which it holds, 0 for long.
func (s *State) condition(after workload.After) (how stand, from workload.Instant, other Job) {
	on, err := s.FindJob(after.Job)
	if err != nil {
		return met, 0, other // it ended so long ago that it was forgotten
	}
	other = s.Jobs.At(on)
	if after.Whole {
		return s.wholeGroup(after, other)
	}
	switch {
	case after.On == workload.OnStart && (other.Started != 0 || other.Phase.Final()):
		if after.Delay > 0 {
			from = s.begun(other).Add(after.Delay)
		}
		return met, from, other
	case !s.over(other):
		return open, 0, other
	case after.On != workload.OnEnd && after.On != workload.OnStart && (other.Phase == workload.Succeeded) == (after.On == workload.OnFailure):
		return never, 0, other
	}
	return met, 0, other
}

// wholeGroup judges a condition on all jobs of a group: it has succeeded if all have, and
// failed if one has, once all have ended.
func (s *State) wholeGroup(after workload.After, first Job) (how stand, from workload.Instant, other Job) {
	succeeded := true
	other = first
	for _, id := range s.members(first.ID) {
		j, known := s.Jobs.Get(id)
		if !known {
			continue
		}
		each := workload.After{Job: id.String(), On: workload.OnEnd}
		if after.On == workload.OnStart {
			each.On, each.Delay = after.On, after.Delay
		}
		h, at, _ := s.condition(each)
		if h != met {
			return open, 0, j
		}
		from = max(from, at)
		if j.Phase != workload.Succeeded && succeeded {
			succeeded, other = false, j
		}
	}
	if (after.On == workload.OnFailure && succeeded) || ((after.On == workload.OnSuccess || after.On == "") && !succeeded) {
		return never, 0, other
	}
	return met, from, other
}

// members lists the jobs of a group that are still known, and more. What is not in the
// memo is found once.
func (s *State) members(first workload.JobID) []workload.JobID {
	if s.memo.groups == nil {
		s.memo.groups = map[workload.JobID][]workload.JobID{}
		for id, j := range s.Jobs.All() { // sorted below
			if j.Group != 0 {
				s.memo.groups[j.Group] = append(s.memo.groups[j.Group], id)
			}
		}
		for _, ids := range s.memo.groups { // each stands alone: order does not matter
			slices.Sort(ids)
		}
	}
	if ids := s.memo.groups[first]; len(ids) > 0 {
		return ids
	}
	return []workload.JobID{first}
}

// begun is when a job first started, or ended without, by the real clock.
func (s *State) begun(j Job) workload.Instant {
	if j.Started != 0 && len(j.Attempts) > 0 && j.Attempts[0].Began != 0 {
		return j.Attempts[0].Began
	}
	if j.Started != 0 {
		return s.Wall
	}
	return s.Wall - max(s.At-j.Ended, 0)
}

// verdict is what conditions come to: how they stand, from when on, and which other job
// decides it.
type verdict struct {
	stand
	from  workload.Instant
	by    workload.After
	other Job
}

// conditions judges all that a job waits for.
func (s *State) conditions(j *Job) verdict {
	best := verdict{stand: met}
	for i, after := range j.Spec.After {
		if slices.ContainsFunc(j.Spec.After[:i], func(a workload.After) bool { return a.Way == after.Way }) {
			continue // that way was looked at
		}
		v := s.way(j, after.Way)
		if i == 0 || (v.stand != never && best.stand == never) || (v.stand == met && (best.stand != met || v.from < best.from)) {
			best = v
		}
	}
	return best
}

// way judges the conditions of one way. The first that keeps the job is named.
func (s *State) way(j *Job, n int) verdict {
	v := verdict{stand: met}
	for _, after := range j.Spec.After {
		if after.Way != n {
			continue
		}
		switch how, from, other := s.condition(after); {
		case how == never || (how == open && j.Spec.Unmet != workload.UnmetWait):
			return verdict{stand: how, by: after, other: other}
		case how == open && v.stand == met: // a later one may be past hope
			v = verdict{stand: open, by: after, other: other}
		case how == met && v.stand == met && from >= v.from:
			v.from, v.by = from, after
		}
	}
	return v
}

// settleDependency moves a job between Waiting and Queued, or cancels it when
// what it waits on can no longer come and it is not to outlive that.
func (s *State) settleDependency(id workload.JobID) {
	j := s.Jobs.At(id)
	v := s.conditions(&j)
	switch {
	case v.stand == never && j.Spec.Unmet != workload.UnmetWait:
		j.Phase, j.Ended = workload.Cancelled, s.At
		j.Reason = workload.Why(workload.CodeWaitsOn, workload.Name("job", v.by.Job), workload.Name("ended", string(v.other.Phase)))
		s.putJob(j)
		s.Finished = append(s.Finished, id)
		s.regroup(id)
		return
	case v.stand != met:
		if j.Phase != workload.Waiting || j.Reason.Code == workload.CodeGroup {
			s.addWaiting(id)
		}
		j.Phase, j.Reason = workload.Waiting, workload.Why(workload.CodeWaitsOn, workload.Name("job", v.by.Job))
		if v.stand == never {
			j.Reason = workload.Why(workload.CodeNever, workload.Name("job", v.other.ID.String()), workload.Name("wanted", v.by.On), workload.Name("ended", string(v.other.Phase)))
		}
		s.putJob(j)
		s.regroup(id)
		return
	}
	if j.Phase == workload.Waiting {
		j.Phase, j.Reason, j.Queued = workload.Queued, workload.Why(workload.CodeNew), s.At
		s.putJob(j)
	}
	if v.from > s.Wall { // so long after a start
		j.NotBefore = max(j.NotBefore, v.from)
		j.Reason = workload.Why(workload.CodeWaitsOn, workload.Name("job", v.by.Job), workload.When("from", v.from))
		s.putJob(j)
	}
	s.regroup(id)
}

// settleDependents looks at every waiting job once. Mostly a job waits on an older one, so
// that in ascending order one pass carries an end as far as it goes. Where a change made
// one wait on a younger one, passes go on until none ends any more.
func (s *State) settleDependents() {
	for again := true; again; {
		var still []workload.JobID
		ended := false
		var judged *Job // the last that goes on waiting: thousands of an array wait for the same
		for _, id := range s.Waiting {
			j := s.Jobs.Ref(id)
			if j == nil {
				continue
			}
			if j.Phase == workload.Waiting && j.Reason.Code != workload.CodeNever && (judged == nil || !waitsAlike(j, judged)) {
				s.settleDependency(id)
				j, judged = s.Jobs.Ref(id), nil
				if j.Phase == workload.Waiting && j.Reason.Code == workload.CodeWaitsOn {
					judged = j
				}
			}
			ended = ended || j.Phase.Final()
			if j.Phase == workload.Waiting && j.Reason.Code != workload.CodeGroup {
				still = append(still, id)
			}
		}
		s.Waiting = still
		again = ended && slices.ContainsFunc(still, func(id workload.JobID) bool { return s.Jobs.At(id).Changes > 0 })
	}
}

// Group is a limit that jobs share: of those in the queue, at work or still leaving, Going,
// there are at most so many; the others stand Behind in phase Waiting. Going ascends;
// Behind is in the order in which they will go.
type Group struct {
	Parallel int              `json:"parallel"`
	Going    []workload.JobID `json:"going,omitempty"`
	Behind   []workload.JobID `json:"behind,omitempty"`
}

// joinGroup enters a new job in the group that its spec names.
func (s *State) joinGroup(j *Job) {
	if g := j.Spec.Group; g != nil {
		j.Group = j.ID
		if n, err := strconv.ParseUint(g.First, 10, 63); err == nil {
			j.Group = workload.JobID(n)
		}
		if s.memo.groups != nil {
			s.memo.groups[j.Group] = append(s.memo.groups[j.Group], j.ID)
		}
	}
}

// regroup follows a job that has changed its phase, and lets the next of its group go
// where there is room. A group is kept while it has members that it concerns.
func (s *State) regroup(id workload.JobID) {
	j := s.Jobs.At(id)
	if j.Group == 0 || j.Spec.Group == nil {
		return
	}
	g, known := s.Groups.Get(j.Group)
	if !known {
		if j.Spec.Group.Parallel == 0 {
			return
		}
		g.Parallel = j.Spec.Group.Parallel
	}
	takes := j.Phase == workload.Queued || j.Phase == workload.Active || j.Completing()
	g.Going = member(g.Going, id, takes)
	g.Behind = s.lineUp(g.Behind, id, j.Phase == workload.Waiting && j.Reason.Code == workload.CodeGroup)
	if g.Parallel > 0 && len(g.Going) > g.Parallel && j.Phase == workload.Queued {
		s.stepBack(&j, &g)
	}
	s.advanceGroup(&g)
	s.putGroup(j.Group, g)
}

// stepBack has a queued job wait for its group.
func (s *State) stepBack(j *Job, g *Group) {
	j.Phase, j.Reason = workload.Waiting, workload.Why(workload.CodeGroup, workload.Count("at once", int64(g.Parallel)), workload.Name("array", j.Group.String()))
	s.putJob(*j)
	g.Going, g.Behind = member(g.Going, j.ID, false), s.lineUp(g.Behind, j.ID, true)
}

// advanceGroup queues those behind as far as there is room.
func (s *State) advanceGroup(g *Group) {
	for len(g.Behind) > 0 && (g.Parallel == 0 || len(g.Going) < g.Parallel) {
		next := s.Jobs.At(g.Behind[0])
		next.Phase, next.Reason, next.Queued = workload.Queued, workload.Why(workload.CodeNew), s.At
		s.putJob(next)
		g.Going, g.Behind = member(g.Going, next.ID, true), g.Behind[1:]
	}
}

func (s *State) putGroup(first workload.JobID, g Group) {
	if len(g.Going)+len(g.Behind) == 0 || g.Parallel == 0 {
		s.Groups.Delete(first)
		return
	}
	if s.Groups == nil {
		s.Groups = &Table[workload.JobID, Group]{}
	}
	s.Groups.Put(first, g)
}

// member puts a job into an ascending list, or takes it out. Lists are replaced: views
// share them.
func member(list []workload.JobID, id workload.JobID, in bool) []workload.JobID {
	at, found := slices.BinarySearch(list, id)
	switch {
	case in && !found:
		return slices.Insert(slices.Clone(list), at, id)
	case !in && found:
		return slices.Delete(slices.Clone(list), at, at+1)
	}
	return list
}
