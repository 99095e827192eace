package nodeplan

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func (o *ordering) ramp(ramp string) {
	docs, err := config.Parse("p.yaml", []byte(strings.Replace(ordersPolicy, "cap: 9kW", "cap: 9kW"+ramp, 1)))
	if err != nil {
		o.t.Fatal(err)
	}
	o.do(state.Command{Policy: &state.PolicyChanged{Revision: o.s.Revision + 1, Documents: config.NewSet(docs...)}})
}

// freed places a job of 800 W on a device, and has its node say twice that the device is free.
func (o *ordering) freed(id workload.DeviceID) workload.JobID {
	job := o.do(state.Command{Actor: "ann", Submit: &state.JobSubmitted{Spec: workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"x"}}}}}).Job
	seat := state.Seat{Device: id, Epoch: o.s.Devices.At(id).Epoch, Work: state.Work{Watts: 800}}
	o.do(state.Command{Plan: &state.Plan{Starts: []state.Start{{Job: job, Devices: []state.Seat{seat}, Reason: workload.Why(workload.CodeJob)}}}})
	for range 2 {
		o.do(state.Command{Events: &state.WorkloadsReported{Node: id.Node(), Events: []state.WorkloadEvent{{Seq: o.s.Index, Kind: state.EventFreed, Device: id, Epoch: o.s.Devices.At(id).Epoch}}}})
	}
	return job
}

func TestTheLineFollowsJobsAndPolicy(t *testing.T) {
	o := newOrdering(t, "")
	o.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	o.ramp(", ramp: 1kW/min")
	jobs := []workload.JobID{o.freed("n1/0"), o.freed("n1/1"), o.freed("n2/0"), o.freed("n2/1")}
	after := func(seconds workload.Instant, want ...workload.JobID) {
		t.Helper()
		o.s.At += seconds * 1000
		if given, news := Turns(o.s.View(), "north", o.s.At, 1500); news {
			o.do(state.Command{Turns: &given})
		}
		var waiting []workload.JobID
		for _, id := range o.s.Lines["north"].Waiting {
			waiting = append(waiting, id.Job)
		}
		if !slices.Equal(waiting, want) {
			t.Fatalf("jobs %v wait, want %v", waiting, want)
		}
	}
	after(0, jobs[1:]...)
	if as := o.plan("n1").Assignments; as[0].Hold || !as[1].Hold || o.s.Jobs.At(jobs[0]).Reason.Code != workload.CodeJob {
		t.Errorf("the first alone is to start: %+v", as)
	}
	if why := o.s.Jobs.At(jobs[1]).Reason.Sentence(""); !strings.HasSuffix(why, "it needs 800 W, and the draw of site north may rise by only 1000 W a minute.") {
		t.Error(why)
	}
	o.do(state.Command{Cancel: &state.JobCancelled{Job: jobs[1]}})
	after(60, jobs[1:]...)
	after(60, jobs[3]) // the cancelled job has cost no time
	o.ramp("")
	after(0)
	if rest := RestsUntil(o.s.View(), o.s.Nodes.At("n1")); rest != 0 {
		t.Errorf("without a ramp miners rest until %d", rest)
	}
	o.freed("n1/1")
	if o.plan("n1").Assignments[1].Hold {
		t.Error("a job waits where the policy names no ramp")
	}
}

func TestMinersRestOnWhileAGangWaits(t *testing.T) {
	o := newOrdering(t, "")
	o.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	o.ramp(", ramp: 1kW/min")
	o.freed("n1/0")
	o.freed("n1/1")
	first, _ := Turns(o.s.View(), "north", o.s.At, 1500)
	o.do(state.Command{Turns: &first})
	first.Start, first.Rest = nil, o.s.At
	o.do(state.Command{Turns: &first})
	if got, news := Turns(o.s.View(), "north", o.s.At, 1500); !news || got.Start != nil || got.Rest <= first.Rest {
		t.Errorf("got %+v (news: %t), want no start and a rest beyond %d", got, news, first.Rest)
	}
}

func TestMinersRestUntilTheRampHasRoomAfterTheLastGang(t *testing.T) {
	v := busyNodes(t)
	v.Policy.Site("north").Power.Ramp, v.Jobs.Ref(1).Attempts[0].Phase = 1000, workload.Reserved
	_, news := Turns(v, "north", v.At, 0)
	expect.Equal(t, "news without a queue", news, false)
	gang := []workload.AttemptID{{Job: 1, Attempt: 1}}
	v.Lines = map[workload.SiteName]state.RampQueue{"north": {Waiting: gang, Paid: v.At}}
	before, after := workload.RampGap(1000, 600)
	miners, _ := workload.RampGap(1000, rampStates(v, "north", v.At, 0)[0].steps[0])
	paid := v.At + before + after
	got, _ := Turns(v, "north", v.At+before, 0)
	expect.Equal(t, "at the gang's turn", got, state.RampStarts{Site: "north", Start: gang, Paid: paid, Rest: paid + miners})
}

// The ramp is 5 kW a minute, of which a tenth is a reserve.
func TestALargeStepRestsOnlyIfJobsHaveUsedItsRoom(t *testing.T) {
	large, _ := workload.RampGap(5000, 3000)
	small, _ := workload.RampGap(5000, 2000)
	for name, c := range map[string]struct {
		steps    []int64
		jobs     int64
		onlyRamp bool
		want     workload.Instant
	}{
		"the jobs leave room":      {[]int64{3000}, 1500, true, 0},
		"they do not":              {[]int64{3000}, 1501, true, large},
		"under one of two ramps":   {[]int64{3000}, 300, false, large},
		"a step that is not alone": {[]int64{3000, 2000}, 300, true, small},
	} {
		g := rampState{Ramp: config.Ramp{Limit: 5000}, steps: c.steps, jobs: c.jobs}
		expect.Equal(t, name, g.restAfterJobs(c.onlyRamp), c.want)
	}
}

func TestAJobCountsAgainstTheRampForAMinute(t *testing.T) {
	v := busyNodes(t)
	v.Policy.Site("north").Power.Ramp = 1000
	for _, id := range v.Jobs.At(1).Attempts[0].Devices {
		d := v.Devices.Ref(id)
		d.Use, d.Since = d.Assigned, v.At
	}
	jobsAt := func(now workload.Instant) int64 { return rampStates(v, "north", now, now)[0].jobs }
	expect.Equal(t, "watts within the minute", jobsAt(v.At+workload.IsolatedGap-1), 600)
	expect.Equal(t, "watts after it", jobsAt(v.At+workload.IsolatedGap), 0)
}
