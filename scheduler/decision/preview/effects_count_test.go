package preview

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyASlowedJobWithATimeLimitMayEndUnfinished(t *testing.T) {
	c := newCluster(t, "a", "b", "c", "d")
	limited := jobSpec()
	limited.Limits.Time = time.Hour
	slowed, unlimited, faster := c.runJob(limited, "a"), c.runJob(jobSpec(), "b"), c.runJob(limited, "c")
	c.runJob(limited, "d")
	before, after := c.View(), c.View()
	for id, watts := range map[workload.DeviceID]int64{"a/0": 200, "b/0": 200, "c/0": 350} {
		d := after.Devices.At(id)
		d.Work = state.Work{Watts: watts, PowerCap: watts}
		after.Devices.Put(id, d)
	}
	paces := comparison{start: before, without: course{view: before}, with: course{view: after}, now: noon, wall: noon,
		toldOfJob: map[workload.JobID]EffectKind{}}
	for _, e := range paces.jobEffects(noon) {
		paces.add(e)
	}
	pace := Difference{Kind: JobPace}
	paces.add(Effect{Difference: pace, Devices: 1, Jobs: []workload.JobID{9}, TimeLimited: []workload.JobID{9}})
	expect.Equal(t, "effects", paces.effects,
		[]Effect{{Difference: pace, Devices: 4, Jobs: []workload.JobID{slowed, unlimited, faster, 9}, TimeLimited: []workload.JobID{slowed, 9}}})
}
