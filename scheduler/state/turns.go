package state

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Line holds the gangs of one site whose devices are free and that wait for a turn of its ramps.
// Its instants are of the market clock.
type Line struct {
	// Waiting ascends by arrival. An attempt that has ended stays listed until the next turn.
	Waiting []workload.AttemptID `json:"waiting,omitempty"`
	Since   workload.Instant     `json:"since,omitempty"` // when the first of them came
	Paid    workload.Instant     `json:"paid,omitempty"`  // the ramp has paid for the last gang by then
	Rest    workload.Instant     `json:"rest,omitempty"`  // the site's miners skip their turns until then
}

// TurnsGiven lets gangs of a site's line start.
type TurnsGiven struct {
	Site  workload.SiteName    `json:"site"`
	Start []workload.AttemptID `json:"start,omitempty"`
	Paid  workload.Instant     `json:"paid"`
	Rest  workload.Instant     `json:"rest"`
}

// AwaitsTurn reports whether only a ramp keeps an attempt from starting.
func (a Attempt) AwaitsTurn() bool {
	return a.Phase == workload.Reserved && !slices.Contains(a.Freed, false)
}

// InLine finds an attempt that waits for its turn.
func (s *State) InLine(id workload.AttemptID) (Attempt, bool) {
	a, ok := s.Jobs.At(id.Job).Current()
	return a, ok && a.Number == id.Attempt && a.AwaitsTurn()
}

// joinLine has a gang wait that stands under a ramp of the policy. It reports false for any other.
func (s *State) joinLine(id workload.JobID, a Attempt) bool {
	site := s.Devices.At(a.Devices[0]).Site
	var slowest workload.Reason
	var limit int64
	for _, r := range s.Policy.Site(site).Ramps(site) {
		var rise int64
		for _, dev := range a.Devices {
			if d := s.Devices.At(dev); r.Covers(d.Hall, d.Rack) {
				rise += d.Work.Watts
			}
		}
		if rise > 0 && (limit == 0 || r.Limit < limit) {
			limit = r.Limit
			slowest = workload.Why(workload.CodeRamp, workload.Name("ramp of", r.Name), workload.Power("allows each minute", r.Limit), workload.Power("job needs", rise))
		}
	}
	if limit == 0 || s.Agreed() < Version11 {
		return false
	}
	line := s.Lines[site]
	if len(line.Waiting) == 0 {
		line.Since = s.At
	}
	line.Waiting = append(slices.Clip(line.Waiting), workload.AttemptID{Job: id, Attempt: a.Number})
	s.putLine(site, line)
	j := s.Jobs.At(id)
	j.Reason = slowest
	s.putJob(j)
	return true
}

// begin lets the ranks of a gang start whose devices are all free.
func (s *State) begin(id workload.JobID, a Attempt) {
	a.Phase = workload.Starting
	for _, dev := range a.Devices {
		s.touch(dev.Node())
	}
	s.attempt(id, a)
	if j := s.Jobs.At(id); j.Reason.Code == workload.CodeRamp {
		j.Reason = a.Reason
		s.putJob(j)
	}
}

func (s *State) applyTurns(c TurnsGiven) Result {
	line, known := s.Lines[c.Site]
	if !known {
		return refuse(workload.Errorf(workload.Conflict, "no job has waited for a ramp of site %s", c.Site))
	}
	for _, id := range c.Start {
		if a, waits := s.InLine(id); waits {
			s.begin(id.Job, a)
		}
	}
	line.Waiting = slices.DeleteFunc(slices.Clone(line.Waiting), func(id workload.AttemptID) bool {
		_, waits := s.InLine(id)
		return !waits
	})
	if len(line.Waiting) == 0 {
		line.Waiting = nil
	}
	if line.Rest != c.Rest {
		s.touchWaitingMiners(c.Site)
	}
	line.Paid, line.Rest = c.Paid, c.Rest
	s.putLine(c.Site, line)
	return Result{}
}

// touchWaitingMiners has a new plan sent to the nodes of a site that would use their next turn.
func (s *State) touchWaitingMiners(site workload.SiteName) {
	for _, id := range s.NodeIDs() {
		if node := s.Nodes.At(id); node.Site == site && slices.ContainsFunc(node.Devices, func(dev workload.DeviceID) bool {
			d := s.Devices.Ref(dev)
			return d.Assigned.Kind == workload.Mining && !d.Settled()
		}) {
			s.touch(id)
		}
	}
}

func (s *State) putLine(site workload.SiteName, line Line) {
	lines := make(map[workload.SiteName]Line, len(s.Lines)+1)
	maps.Copy(lines, s.Lines)
	lines[site], s.Lines = line, lines
}
