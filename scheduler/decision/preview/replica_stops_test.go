package preview

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const chat workload.ServiceID = "default/j"

func (c cluster) serviceOf(program string) state.Command {
	spec := workload.ServiceSpec{Job: jobSpec(), Replicas: workload.Scaling{Min: 1, Max: 1}, Serve: &workload.Serve{Unlist: 5 * time.Second}}
	spec.Job.Run.Command = []string{program}
	return state.Command{Service: &state.ServiceApplied{Spec: spec, Over: c.Services[chat].Applied}}
}

// serving returns a cluster with a ready replica on the node a. Its grace is a minute, of which a drain may leave it 15 s.
func serving(t *testing.T, nodes ...workload.NodeID) cluster {
	c := newCluster(t, nodes...)
	c.do(c.serviceOf("v1"))
	c.do(state.Command{Scaled: &state.ServiceScaled{Service: chat, Over: c.Index, Wanted: 1, Start: 1}})
	ready := state.ReplicaReadiness{AttemptID: workload.AttemptID{Job: c.run(1, "a"), Attempt: 1}, Ready: true}
	c.do(state.Command{Readiness: &state.ReadinessChanged{Replicas: []state.ReplicaReadiness{ready}}})
	return c
}

func TestWhenADrainStopsAReplica(t *testing.T) {
	const s = time.Second
	for name, tc := range map[string]struct {
		nodes  []workload.NodeID
		within time.Duration
		want   []any // timing, latest stop and grace
	}{
		"room for a successor":    {[]workload.NodeID{"a", "b"}, 100 * s, []any{OnceReplaced, 85 * s, 15 * s}},
		"no room":                 {[]workload.NodeID{"a"}, 100 * s, []any{OnceReplaced, 40 * s, 60 * s}},
		"no room and little time": {[]workload.NodeID{"a"}, 30 * s, []any{Now, 0 * s, 30 * s}},
		"no time for a successor": {[]workload.NodeID{"a", "b"}, 15 * s, []any{Now, 0 * s, 15 * s}},
		"less than the least":     {[]workload.NodeID{"a", "b"}, s, []any{Now, 0 * s, state.MinDrainGrace}},
		"at once":                 {[]workload.NodeID{"a", "b"}, 0, []any{Now, 0 * s, 60 * s}},
	} {
		drain := &state.NodesDrained{Nodes: []workload.NodeID{"a"}, DrainTerms: state.DrainTerms{Within: &tc.within}}
		got := serving(t, tc.nodes...).follow(state.Command{Drain: drain})[0]
		expect.Equal(t, name, []any{got.Timing, got.Within, got.Grace}, tc.want)
		expect.Equal(t, name+": it finds no room", got.Room == NoRoom, len(tc.nodes) == 1)
	}
}

func TestAnUpdateMeansAnOutageIfTheSuccessorNeedsTheOnlyReplicasGPU(t *testing.T) {
	for name, tc := range map[string]struct {
		nodes   []workload.NodeID
		program string
		want    []string
	}{
		"a free GPU":        {[]workload.NodeID{"a", "b"}, "v2", []string{"1 replaced ends"}},
		"none":              {[]workload.NodeID{"a"}, "v2", []string{"1 outage ends"}},
		"the same document": {[]workload.NodeID{"a"}, "v1", nil},
	} {
		c := serving(t, tc.nodes...)
		var got []string
		scaled := &state.ServiceScaled{Service: chat, Over: c.Index + 1, Wanted: 1, Canary: tc.program != "v1"}
		for _, stop := range c.follow(c.serviceOf(tc.program), state.Command{Scaled: scaled}) {
			got = append(got, fmt.Sprint(stop.Job.ID, " ", stop.Timing, " ", stop.Outcome))
		}
		expect.Equal(t, name, got, tc.want)
	}
}

func TestAnUpdateReplacesEachOldReplicaThatDoesNotStopAtOnce(t *testing.T) {
	c := serving(t, "a", "b")
	stop := &state.ServiceScaled{Service: chat, Over: c.Index + 1, Wanted: 1, Stop: []workload.JobID{1}}
	var got []string
	for _, stop := range c.follow(c.serviceOf("v2"), state.Command{Scaled: stop}) {
		got = append(got, fmt.Sprint(stop.Job.ID, " ", stop.Timing == OnceReplaced))
	}
	expect.Equal(t, "a replica that stops at once is replaced too", got, []string{"1 false"})
}

func TestAnUpdateMeansNoOutageIfTheSuccessorCannotUseTheReplicasGPU(t *testing.T) {
	c := serving(t, "a", "b")
	update := c.serviceOf("v2")
	update.Service.Spec.Job.Gang.GPUs = 2
	c.runJob(jobSpec(), "b")
	got := c.follow(update, state.Command{Scaled: &state.ServiceScaled{Service: chat, Over: c.Index + 1, Wanted: 1, Canary: true}})
	expect.Equal(t, "timing", got[0].Timing, OnceReplaced)
}

func TestADrainWithoutADeadlineStopsAReplicaOnceItIsReplaced(t *testing.T) {
	got := serving(t, "a", "b").follow(state.Command{Drain: &state.NodesDrained{Nodes: []workload.NodeID{"a"}}})[0]
	expect.Equal(t, "timing, latest stop and grace", []any{got.Timing, got.Within, got.Grace}, []any{OnceReplaced, time.Duration(0), time.Minute})
}
