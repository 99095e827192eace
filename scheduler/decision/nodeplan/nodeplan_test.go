package nodeplan

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const ordersPolicy = `
kind: Cluster
name: default
maxGrace: 1m
miningLease: 5h
---
kind: Site
name: north
zone: Europe/Berlin
territory: DE
power: {cap: 9kW}
---
kind: Feed
name: kas
sources: [{value: 1}]
unit: USD/GH/day
---
kind: Coin
name: KAS
algorithm: kheavyhash
hashprice: {feed: kas}
---
kind: Wallet
name: w
coin: KAS
address: practice
---
kind: Pool
name: p
coin: KAS
endpoints: ["stratum+tcp://127.0.0.1:1", "stratum+tcp://127.0.0.1:2"]
scheme: FPPS
wallet: w
---
kind: Miner
name: practice
program: prog
algorithms: [kheavyhash]
devices: [sim]
args: [a, b]
---
kind: DeviceProfile
model: g1
modes: [{algorithm: kheavyhash, hashrate: 1GH/s, power: 200W, powerCap: 210W}]
training: {speed: 1, power: 300W}
idle: 20W
`

type ordering struct {
	t *testing.T
	s *state.State
}

func (o *ordering) do(c state.Command) state.Result {
	o.t.Helper()
	c.Version, c.Request = state.SchemaVersion, state.NewRequestID(o.s.At+1000, fmt.Sprint(o.s.Index))
	c.At, c.Wall = o.s.At+1000, o.s.Wall+1000
	if o.s.Index == 0 {
		c.At = workload.InstantOf(time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC))
		c.Wall = c.At
		c.Request = state.NewRequestID(c.At, "0")
	}
	r := o.s.Apply(o.s.Index+1, c)
	if r.Error != "" || len(r.Refused) > 0 {
		o.t.Fatalf("refused: %+v", r)
	}
	return r
}

func newOrdering(t *testing.T, more string) *ordering {
	t.Helper()
	o := &ordering{t: t, s: state.New()}
	docs, err := config.Parse("p.yaml", []byte(ordersPolicy[1:]+more))
	if err != nil {
		t.Fatal(err)
	}
	o.do(state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: config.NewSet(docs...)}})
	for _, node := range []workload.NodeID{"n1", "n2"} {
		reg := &state.NodeRegistered{Node: node, Site: "north", Boot: "b", Instance: "i", Address: string(node) + ":7"}
		for i := range 2 {
			id := workload.NewDeviceID(node, i)
			reg.Devices = append(reg.Devices, workload.Device{ID: id, UUID: string(id), Kind: workload.GPU, Model: "g1", Driver: "sim", Sim: true, Health: workload.Healthy})
		}
		o.do(state.Command{Node: reg})
	}
	return o
}

func (o *ordering) plan(node workload.NodeID) workload.NodePlan {
	v := o.s.View()
	return For(v, NewOutlook(v, o.s.At), "c", node, o.s.Wall)
}

func TestATaskGetsItsVariablesBesideTheSharedOnes(t *testing.T) {
	o := newOrdering(t, "")
	spec := workload.Spec{Name: "sweep", Gang: workload.Gang{GPUs: 1}, Group: &workload.Group{},
		Run: workload.Run{Command: []string{"x"}, Env: map[string]string{"RATE": "0.1"}}}
	first := o.do(state.Command{Actor: "ann", Submit: &state.JobSubmitted{Spec: spec, Indices: []int32{3, 7}}}).Job
	seat := state.Seat{Device: "n1/0", Epoch: o.s.Devices.At("n1/0").Epoch}
	o.do(state.Command{Plan: &state.Plan{Starts: []state.Start{{Group: 1, Job: first + 1, Devices: []state.Seat{seat}, Reason: workload.Why(workload.CodeJob)}}}})
	want := map[string]string{"RATE": "0.1", "SLURM_ARRAY_TASK_ID": "7", "SLURM_ARRAY_JOB_ID": first.String()}
	if got := o.plan("n1").Assignments[0].Train.Spec.Run.Env; !maps.Equal(got, want) {
		t.Errorf("the task has the variables %v, want %v", got, want)
	}
}

func TestOrdersOfAGang(t *testing.T) {
	o := newOrdering(t, "")
	spec := workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 2}, Run: workload.Run{Command: []string{"x"}}, Checkpoint: workload.Checkpoint{Grace: time.Hour}}
	job := o.do(state.Command{Actor: "ann", Submit: &state.JobSubmitted{Spec: spec}}).Job
	seats := []state.Seat{}
	for _, id := range []workload.DeviceID{"n2/1", "n1/0"} {
		seats = append(seats, state.Seat{Device: id, Epoch: o.s.Devices.At(id).Epoch})
	}
	o.do(state.Command{Plan: &state.Plan{
		Starts: []state.Start{{Group: 1, Job: job, Devices: seats, Reason: workload.Why(workload.CodeJob)}},
		Moves: []state.Move{{Device: "n1/1", Epoch: o.s.Devices.At("n1/1").Epoch, Use: workload.Use{Kind: workload.Mining, Option: "KAS"},
			Work: state.Work{Watts: 200, Coin: "KAS"}, Reason: workload.Why(workload.CodePrice)}}}})
	p := o.plan("n1")
	if p.Cluster != "c" || p.Serial != o.s.Index || p.ExpiresAt != p.IssuedAt.Add(24*time.Hour) || len(p.Assignments) != 2 {
		t.Fatalf("%+v", p)
	}
	train, mine := p.Assignments[0], p.Assignments[1]
	if !train.Hold || train.Train == nil || train.Train.Rank != 1 || train.Train.World != 2 || train.Train.Master != "n2:7" || train.Train.Watts != 300 ||
		train.Epoch != o.s.Devices.At("n1/0").Epoch || train.Lease != workload.DefaultLease {
		t.Errorf("rank 1: %+v %+v", train, train.Train)
	}
	if train.StopGrace != time.Minute || train.Train.Spec.Checkpoint.Grace != time.Minute {
		t.Errorf("its grace is above Cluster.maxGrace: %s", train.StopGrace)
	}
	if mine.Mine == nil || mine.Hold || mine.Lease != 5*time.Hour || mine.StopGrace != MinerGrace || mine.Mine.Wallet != "practice" ||
		mine.Mine.PowerCap != 210 || len(mine.Mine.Endpoints) != 2 || fmt.Sprint(mine.Mine.Command) != "[prog a b]" {
		t.Errorf("miner: %+v %+v", mine, mine.Mine)
	}
	// Once the last seat is free every rank may start.
	for i, id := range []workload.DeviceID{"n1/0", "n2/1"} {
		if !o.plan("n1").Assignments[0].Hold {
			t.Fatalf("released with %d of 2 free", i)
		}
		o.do(state.Command{Events: &state.WorkloadsReported{Node: id.Node(), Events: []state.WorkloadEvent{
			{Seq: 1, Kind: state.EventFreed, Device: id, Epoch: o.s.Devices.At(id).Epoch}}}})
	}
	if o.plan("n1").Assignments[0].Hold || o.plan("n2").Assignments[1].Hold {
		t.Error("still held with every seat free")
	}
	// A stopped gang is no longer ordered.
	o.do(state.Command{Cancel: &state.JobCancelled{Job: job}})
	if a := o.plan("n1").Assignments[0]; a.Use.Kind != workload.Parked || a.Train != nil || a.Epoch != workload.Epoch(o.s.Index) {
		t.Errorf("after its end: %+v", a)
	}
}

// When a gang that is being stopped has saved all parts of its checkpoint, its nodes hear of it.
func TestOthersHearThatAGangHasSaved(t *testing.T) {
	o := newOrdering(t, "")
	job := o.do(state.Command{Actor: "ann", Submit: &state.JobSubmitted{Spec: workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 2}, Run: workload.Run{Command: []string{"x"}}}}}).Job
	var seats []state.Seat
	for _, id := range []workload.DeviceID{"n1/0", "n2/0"} {
		seats = append(seats, state.Seat{Device: id, Epoch: o.s.Devices.At(id).Epoch})
	}
	o.do(state.Command{Plan: &state.Plan{Starts: []state.Start{{Group: 1, Job: job, Devices: seats, Reason: workload.Why(workload.CodeJob)}}}})
	epoch := o.s.Devices.At("n1/0").Epoch
	tell := func(seq uint64, kind state.EventKind, saved bool, nodes ...workload.NodeID) {
		for _, n := range nodes {
			o.do(state.Command{Events: &state.WorkloadsReported{Node: n, Events: []state.WorkloadEvent{
				{Seq: seq, Kind: kind, Device: workload.NewDeviceID(n, 0), Epoch: epoch, Job: job, Attempt: 1, Saved: saved, Cause: "order"}}}})
		}
	}
	tell(1, state.EventFreed, false, "n1", "n2")
	tell(2, state.EventStarted, false, "n1", "n2")
	o.do(state.Command{Actor: "ann", Steer: &state.JobSteered{Job: job, Requeue: true}})
	if p := o.plan("n2"); len(p.Saved) > 0 {
		t.Errorf("nothing has saved, and n2 hears %v", p.Saved)
	}
	save := func(s state.Save) {
		o.do(state.Command{Saved: &state.CheckpointsSaved{Saves: []state.JobSave{{Job: job, Attempt: 1, Save: s}}}})
	}
	save(state.Save{Node: "n1", Step: 5, Parts: 2, Held: []int{0}, Answer: true})
	tell(3, state.EventStopped, true, "n1")
	if p := o.plan("n2"); len(p.Saved) > 0 {
		t.Errorf("n2 has yet to save, and hears %v", p.Saved)
	}
	before := o.s.Nodes.At("n2").Touched
	save(state.Save{Node: "n2", Step: 5, Parts: 2, Held: []int{1}, Answer: true})
	if p := o.plan("n2"); len(p.Saved) != 1 || p.Saved[0] != (workload.AttemptID{Job: job, Attempt: 1}) || o.s.Nodes.At("n2").Touched == before {
		t.Errorf("n2 hears %v, touched %d as before %d", p.Saved, o.s.Nodes.At("n2").Touched, before)
	}
	tell(3, state.EventStopped, false, "n2")
	if p := o.plan("n2"); len(p.Saved) > 0 {
		t.Errorf("all is over, and n2 hears %v", p.Saved)
	}
}

// An option that the policy no longer knows is not mined.
func TestOrdersWithoutTheOption(t *testing.T) {
	o := newOrdering(t, "")
	o.do(state.Command{Plan: &state.Plan{Moves: []state.Move{{Device: "n1/0", Epoch: o.s.Devices.At("n1/0").Epoch,
		Use: workload.Use{Kind: workload.Mining, Option: "GONE"}, Work: state.Work{Watts: 200}, Reason: workload.Why(workload.CodePrice)}}}})
	if a := o.plan("n1").Assignments[0]; a.Use.Kind != workload.Parked || a.Mine != nil {
		t.Errorf("%+v", a)
	}
}

func TestBansAhead(t *testing.T) {
	at := func(text string) workload.Instant {
		i, err := time.Parse(time.RFC3339, text)
		if err != nil {
			t.Fatal(err)
		}
		return workload.InstantOf(i)
	}
	for name, tt := range map[string]struct {
		calendar, from string
		want           []string
	}{
		"none":      {"", "2026-01-15T12:00:00Z", nil},
		"always":    {"territory: DE\nforbids: [mine]", "2026-01-15T12:00:00Z", []string{"15T12:00-17T12:00"}},
		"elsewhere": {"territory: FR\nforbids: [mine]", "2026-01-15T12:00:00Z", nil},
		"only pool": {"territory: DE\nforbids: [pool]", "2026-01-15T12:00:00Z", nil},
		"evenings":  {"forbids: [mine]\nwindow: {hours: \"17:00-21:00\"}", "2026-01-15T12:00:00Z", []string{"15T16:00-15T20:00", "16T16:00-16T20:00"}},
		"within":    {"forbids: [mine]\nwindow: {hours: \"17:00-21:00\"}", "2026-01-15T18:30:00Z", []string{"15T18:30-15T20:00", "16T16:00-16T20:00", "17T16:00-17T18:30"}},
		"ends":      {"forbids: [mine]\nuntil: 2026-01-15", "2026-01-15T12:00:00Z", []string{"15T12:00-15T23:00"}},
		// The night of 29 March lacks an hour: 23:00 to 07:00 are seven.
		"spring forward": {"forbids: [mine]\nwindow: {hours: \"23:00-07:00\"}", "2026-03-28T12:00:00Z", []string{"28T22:00-29T05:00", "29T21:00-30T05:00"}},
		"fall back":      {"forbids: [mine]\nwindow: {hours: \"23:00-07:00\"}", "2026-10-24T12:00:00Z", []string{"24T21:00-25T06:00", "25T22:00-26T06:00"}},
	} {
		t.Run(name, func(t *testing.T) {
			more := ""
			if tt.calendar != "" {
				more = "---\nkind: Calendar\nname: b\n" + tt.calendar + "\n"
			}
			o := newOrdering(t, more)
			var got []string
			for _, w := range bansAhead(o.s.Policy, "north", at(tt.from), at(tt.from)+BanHorizon, config.ActivityMine) {
				if w.Name != "b" {
					t.Errorf("named %q", w.Name)
				}
				got = append(got, w.From.Time().Format("02T15:04")+"-"+w.Until.Time().Format("02T15:04"))
			}
			if fmt.Sprint(got) != fmt.Sprint(tt.want) {
				t.Errorf("%v, want %v", got, tt.want)
			}
		})
	}
}

// However long a lease, the margin covers two clocks that run wrong in opposite
// ways for all of it.
func TestMarginCoversClocksThatRunWrong(t *testing.T) {
	for _, lease := range []time.Duration{time.Second, 15 * time.Minute, time.Hour, 24 * time.Hour} {
		slow := lease + lease/reconcile.Drift // real time that a slow clock takes for the lease
		fast := lease - lease/reconcile.Drift // what a fast clock has counted too little of, were there no margin
		if m := Margin(lease); m < 15*time.Second || m < slow-fast {
			t.Errorf("margin %s after a lease of %s", m, lease)
		}
	}
}

// The account that a job runs under is the policy's of now, not the job's.
func TestOrdersNameTheAccount(t *testing.T) {
	for users, want := range map[string][2]string{
		"users: [{name: alice, account: alice-hpc, groups: [video, 44]}]": {"alice-hpc", "false [video 44]"},
		"users: [{name: alice, account: root, root: true}]":               {"root", "true []"},
		"users: [{name: bob, account: bob}]":                              {"", "false []"},
		"borrow: 1 GPU":                                                   {"", "false []"},
	} {
		o := newOrdering(t, "---\nkind: Tenant\nname: default\n"+users+"\n")
		spec := workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"x"}, User: "alice"}}
		job := o.do(state.Command{Actor: "ann", Submit: &state.JobSubmitted{Spec: spec}}).Job
		o.do(state.Command{Plan: &state.Plan{Starts: []state.Start{{Group: 1, Job: job,
			Devices: []state.Seat{{Device: "n1/0", Epoch: o.s.Devices.At("n1/0").Epoch}}, Reason: workload.Why(workload.CodeJob)}}}})
		train := o.plan("n1").Assignments[0].Train
		if got := [2]string{train.Account, fmt.Sprint(train.Root, train.Groups)}; got != want {
			t.Errorf("%s: %v, want %v", users, got, want)
		}
	}
}

func TestOrdersNameTheSubmitterOfASnapshot(t *testing.T) {
	for actor, want := range map[string]workload.Submitter{"alice": {Name: "alice", Account: "alice-hpc"}, "bob": {Name: "bob"}} {
		o := newOrdering(t, "---\nkind: Tenant\nname: default\nusers: [{name: alice, account: alice-hpc}]\n")
		spec := workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"x"}}}
		job := o.do(state.Command{Actor: actor, Submit: &state.JobSubmitted{Spec: spec}}).Job
		o.do(state.Command{Plan: &state.Plan{Starts: []state.Start{{Group: 1, Job: job,
			Devices: []state.Seat{{Device: "n1/0", Epoch: o.s.Devices.At("n1/0").Epoch}}, Reason: workload.Why(workload.CodeJob)}}}})
		o.s.Jobs.Ref(job).Spec.Run.Code = "sha256:0" // This stands in for an upload.
		if train := o.plan("n1").Assignments[0].Train; train.Submitter != want || train.Account != "" {
			t.Errorf("got the submitter %+v and the account %q, want %+v and the tenant's own account", train.Submitter, train.Account, want)
		}
	}
}

func TestANodeLearnsOnlyOfItsOwnWallets(t *testing.T) {
	v := busyNodes(t)
	cluster := v.Policy.Cluster()
	cluster.Payout = &config.Payout{Key: "k"}
	v.Policy = v.Policy.With(config.Edit{Put: &config.Document{Kind: config.KindCluster, Name: config.ClusterName, Cluster: &cluster}})
	v.Devices.Ref("n1/1").Assigned = v.Devices.At("n1/0").Assigned
	expect.Equal(t, "two miners", planFor(v, "n1").Payouts, &workload.Payouts{Key: "k", Terms: []workload.PayoutTerms{v.Policy.PayoutTerms("w")}})
	expect.Equal(t, "a job", planFor(v, "n2").Payouts, &workload.Payouts{Key: "k"})
}

func TestAPlanNamesTheJobsOfRemovedTenants(t *testing.T) {
	v := busyNodes(t)
	v.Removed = map[workload.TenantName]state.Removal{"red": {NextJob: 7}}
	expect.Equal(t, "removed", planFor(v, "n1").Removed, map[workload.TenantName]workload.JobID{"red": 7})
}

// leaveAsFound turns n1/1 into an ASIC that no miner of the policy can drive. It may draw 300 W.
func leaveAsFound(v *state.View) *state.Device {
	d := v.Devices.Ref("n1/1")
	d.Kind, d.Sim, d.Driver, d.Reason.Code = workload.ASIC, false, "cgminer", workload.CodeNoProfile
	return d
}

func TestAParkedDeviceRestsOnlyByADecision(t *testing.T) {
	v := busyNodes(t)
	d := leaveAsFound(v)
	for code, want := range map[workload.Code][2]bool{workload.CodeNew: {}, workload.CodeNoProfile: {true, false}, workload.CodeCap: {false, true}} {
		d.Reason.Code = code
		a := planFor(v, "n1").Assignments[1]
		expect.Equal(t, string(code)+": as found and resting", [2]bool{a.AsFound, a.Rests}, want)
	}
}

func TestAPlanNamesTimedOutAttemptsNewBoardsAndADrainsGrace(t *testing.T) {
	v := busyNodes(t)
	v.Jobs.Ref(1).Attempts[0].Reason = workload.Why(workload.CodeTimeLimit)
	v.Devices.Ref("n2/0").Leaving = 1
	v.Nodes.Ref("n2").Drain = &state.Drain{DrainTerms: state.DrainTerms{Within: new(time.Hour)}, Step: workload.StepDraining, Deadline: v.Wall.Add(time.Minute)}
	board := workload.Board{Device: "n2/1", UUID: "new"}
	v.Boards = []state.BoardChange{{Board: board}}
	p := planFor(v, "n2")
	expect.Equal(t, "timed out", p.TimedOut, []workload.AttemptID{{Job: 1, Attempt: 1}})
	expect.Equal(t, "boards", p.Boards, []workload.Board{board})
	expect.Equal(t, "the grace of replicas", p.MaxReplicaGrace, time.Minute)
}

func TestAJobsOrderHasItsFailuresItsFullDrawUnderALooseCapAndALoadForAnOldAgent(t *testing.T) {
	v := busyNodes(t)
	j := v.Jobs.Ref(1)
	j.Failures = 2
	j.Spec.Replica = &workload.Replica{Serve: &workload.Serve{}}
	v.Nodes.Ref("n2").Agent = state.Version16
	for _, id := range j.Attempts[0].Devices {
		v.Devices.Ref(id).Work = state.Work{PowerCap: 400, LooseCap: true}
	}
	order := planFor(v, "n2").Assignments[0].Train
	expect.Equal(t, "failures", order.Failures, 2)
	expect.Equal(t, "the watts of its profile", order.Watts, 300)
	expect.Equal(t, "the load", order.Spec.Replica.Serve.Load, []string{absentMetric})
}
