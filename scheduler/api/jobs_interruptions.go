package api

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/nextstep"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// addInterruptions adds the suspensions of a job's attempts, and its silent nodes.
func (o *operator) addInterruptions(m *sluicev1.Job, v *state.View, j state.Job) {
	for i, a := range j.Attempts {
		if a.Paused != 0 || a.Suspended != 0 {
			_, wall := o.clock(v)
			m.Attempts[i].SuspendedMs = int64(a.SuspendedTime(wall))
		}
	}
	if lost, is := o.silence(v, j); is && !j.Phase.Final() {
		m.Reason = reason(lost.reason(), "")
	}
}

// silence describes the silent nodes of a live attempt. Its instants are of the real clock, and are 0
// if this leader has heard none of the nodes.
type silence struct {
	nodes        []string
	since, until workload.Instant
	wait         time.Duration // from the last word to the end of the attempt
}

func (o *operator) silence(v *state.View, j state.Job) (s silence, is bool) {
	a, tried := j.Current()
	if !tried || a.Phase.Final() {
		return s, false
	}
	for i, d := range a.Devices {
		n := v.Nodes.Ref(d.Node())
		if n == nil || !n.Silent || (i < len(a.Done) && a.Done[i]) || slices.Contains(s.nodes, string(n.ID)) {
			continue
		}
		s.nodes = append(s.nodes, string(n.ID))
		if at, ok := o.core.LastSeen(n.ID); ok && (s.since == 0 || workload.InstantOf(at) < s.since) {
			s.since = workload.InstantOf(at)
		}
	}
	if len(s.nodes) == 0 {
		return s, false
	}
	lease := v.Lease(j.Spec)
	s.wait = lease + j.StopGrace(a, v.Policy.Cluster().MaxGrace) + nodeplan.Margin(lease)
	if s.since != 0 {
		s.until = s.since.Add(s.wait)
	}
	return s, true
}

func (s silence) reason() workload.Reason {
	when := []workload.Figure{workload.FigGivenUpWithin.Of(s.wait)}
	if s.since != 0 {
		when = []workload.Figure{workload.FigSince.Of(s.since), workload.FigGivenUpAt.Of(s.until)}
	}
	return workload.Why(workload.CodeSilent, slices.Concat([]workload.Figure{workload.FigNode.Of(slurm.Compress(s.nodes))}, when,
		[]workload.Figure{workload.FigOrAtOnceBy.Of(s.fence().Command)})...)
}

func (s silence) fence() nextstep.Step { return nextstep.FenceNode.On(s.nodes[0]) }

// sentence is what an explanation adds to its verdict.
func (s silence) sentence(wall workload.Instant) string {
	who := "Node " + s.nodes[0] + " has"
	if len(s.nodes) > 1 {
		who = "Nodes " + slurm.Compress(s.nodes) + " have"
	}
	if s.since == 0 {
		return fmt.Sprintf(" %s not answered. Sluice gives up the attempt within %s.", who, workload.SpanInWords(s.wait))
	}
	return fmt.Sprintf(" %s not answered for %s. Sluice gives up the attempt in %s.", who,
		workload.SpanInWords(wall.Sub(s.since)), workload.SpanInWords(max(s.until.Sub(wall), 0)))
}
