package state

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAReadyReplicaOnANewAgentGivesUpSomeOfItsGrace(t *testing.T) {
	const (
		grace  = time.Minute
		unlist = 5 * time.Second
	)
	for name, tc := range map[string]struct {
		ready bool
		agent AgentVersion
		want  time.Duration
	}{"ready": {true, Version17, unlist + MinDrainGrace}, "loading": {false, Version17, grace}, "an old agent": {true, Version16, grace}} {
		c := newest(t, "n1")
		spec := chatSpec("v1")
		spec.Job.Checkpoint.Grace = grace
		spec.Serve.Unlist = unlist
		c.applyChat(spec)
		replica := c.addReplica()
		c.run(replica, "n1/0")
		c.do(readiness(replica, tc.ready))
		c.do(Command{Devices: &DevicesChanged{Node: "n1", Agent: tc.agent}})
		expect.Equal(t, name, c.s.ShortestGrace(c.s.Jobs.Ref(replica)), tc.want)
	}
}

func TestADrainsDeadlineBoundsTheGraceOfReplicas(t *testing.T) {
	drain := func(within, left time.Duration) *Drain {
		return &Drain{DrainTerms: DrainTerms{Within: &within}, Step: workload.StepDraining, Deadline: epochOfTests.Add(left)}
	}
	for name, tc := range map[string]struct {
		drain *Drain
		want  time.Duration
	}{
		"no drain":        {nil, 0},
		"no deadline yet": {&Drain{DrainTerms: DrainTerms{Within: new(time.Hour)}, Step: workload.StepDraining}, 0},
		"no time at all":  {drain(0, 0), 0},
		"a minute left":   {drain(time.Hour, time.Minute), time.Minute},
		"a second left":   {drain(time.Hour, time.Second), MinDrainGrace},
	} {
		expect.Equal(t, name, Node{Drain: tc.drain}.MaxReplicaGrace(epochOfTests), tc.want)
	}
}
