package leader

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const spareKAS = `---
kind: Pool
name: spare
coin: KAS
endpoints: ["stratum+tcp://127.0.0.1:4444"]
scheme: FPPS
fee: 1%
wallet: w-kas
`

const secondMiner = `---
kind: Miner
name: second
algorithms: [kheavyhash]
devices: [sim]
args: [mine]
devFee: 5%
`

// farm plays one node, its pools and its miners against the planner and Failover, in virtual time.
type farm struct {
	*cluster
	now      workload.Instant
	failover Failover
	seq      uint64
	// A dead pool refuses connections, and a mute one takes them and gives no work.
	dead, mute map[workload.PoolName]bool
	// faults returns how a start on a device fails. Its kind is empty if it does not.
	faults func(state.Device) state.WorkloadEvent
	// cutOff devices reach no pool.
	cutOff  map[workload.DeviceID]bool
	missing map[string]bool
	// blind is an agent whose probes all fail, and old one that sends none.
	blind, old bool
	// terse miners do not say that they have no pool.
	terse  bool
	shares int64
	// wasted is the device time spent on pools that give no work.
	wasted time.Duration
}

func newFarm(t *testing.T, devices int, more string) *farm {
	t.Helper()
	f := &farm{cluster: ready(t, devices), now: noon, dead: map[workload.PoolName]bool{}, mute: map[workload.PoolName]bool{},
		cutOff: map[workload.DeviceID]bool{}, missing: map[string]bool{}, faults: func(state.Device) state.WorkloadEvent { return state.WorkloadEvent{} }}
	f.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	if more != "" {
		f.write(2, policy+more)
	}
	return f
}

func (f *farm) commit(c state.Command) {
	f.t.Helper()
	c.Version, c.At, c.Wall = state.SchemaVersion, f.now, f.now
	if r := f.s.Apply(f.s.Index+1, c); r.Error != "" {
		f.t.Fatal(r.Error)
	}
}

func (f *farm) report(d state.Device, e state.WorkloadEvent) {
	f.seq++
	e.Seq, e.Device, e.Epoch = f.seq, d.ID, d.Epoch
	f.commit(state.Command{Events: &state.WorkloadsReported{Node: d.Node, Events: []state.WorkloadEvent{e}}})
}

func (f *farm) starves(d state.Device) bool {
	return f.dead[d.Work.Pool] || f.mute[d.Work.Pool] || f.cutOff[d.ID]
}

func (f *farm) sample(id workload.DeviceID) (workload.Sample, bool) {
	d, s := f.s.Devices.At(id), workload.UnknownSample(id, f.now)
	if d.Use.Kind == workload.Mining {
		s.Hashrate, s.NoPool = 0, f.starves(d) && !f.terse
		if !f.starves(d) {
			s.Hashrate, s.Accepted = 1000, f.shares
		}
	}
	return s, true
}

func (f *farm) probes(workload.NodeID) (results []workload.ProbeResult) {
	if f.old {
		return nil
	}
	failure := map[bool]string{true: "refused"}
	for _, pool := range []workload.PoolName{"kas", "spare", "rvn"} {
		results = append(results, workload.ProbeResult{Pool: pool, Error: failure[f.dead[pool] || f.blind]})
	}
	return append(results, workload.ProbeResult{Miner: "practice", Error: failure[f.missing["practice"]]})
}

func (f *farm) step() {
	f.now = f.now.Add(FailoverEvery)
	f.shares++
	now := Now{Real: f.now, Market: f.now, Speed: 1}
	commands := f.failover.Check(f.s.View(), now, f.sample, f.probes)
	for _, c := range commands {
		f.commit(c)
	}
	if len(commands) > 0 || f.shares%5 == 1 {
		round, _, err := Decide(f.s.View(), nil, now)
		if err != nil {
			f.t.Fatal(err)
		}
		if plan, changes := round.Plan(); changes {
			f.commit(state.Command{Plan: &plan})
		}
	}
	for _, id := range f.s.DeviceIDs() {
		d := f.s.Devices.At(id)
		fault := f.faults(d)
		fault.Quit = &workload.Quit{Miner: d.Work.Miner, Ran: 1000, Refused: workload.Refusal(fault.Note)}
		switch {
		case d.Assigned.Kind != workload.Mining:
			if !d.Settled() {
				f.report(d, state.WorkloadEvent{Kind: state.EventStopped})
			}
		case f.missing[d.Work.Miner]:
			f.report(d, state.WorkloadEvent{Kind: state.EventStartFailed, Cause: workload.CauseMissing, Quit: fault.Quit})
		case fault.Kind == state.EventStartFailed, fault.Kind != "" && d.Settled():
			f.report(d, fault)
		case !d.Settled():
			f.report(d, state.WorkloadEvent{Kind: state.EventStarted})
		case f.starves(d):
			f.wasted += FailoverEvery
		}
	}
}

// uses counts the devices by their orders, as in "3 kas/practice, 1 rests".
func (f *farm) uses() string {
	counts := map[string]int{}
	for _, id := range f.s.DeviceIDs() {
		if d := f.s.Devices.At(id); d.Assigned.Kind == workload.Mining {
			counts[string(d.Work.Pool)+"/"+d.Work.Miner]++
		} else {
			counts["rests"]++
		}
	}
	var parts []string
	for _, use := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprint(counts[use], " ", use))
	}
	return strings.Join(parts, ", ")
}

func (f *farm) run(span time.Duration, each func()) {
	for range span / FailoverEvery {
		f.step()
		if each != nil {
			each()
		}
	}
}

func (f *farm) reaches(want string, within time.Duration) {
	f.t.Helper()
	for end := f.now.Add(within); f.uses() != want; f.step() {
		if f.now >= end {
			f.t.Fatalf("after %v: got %s, want %s; the first device avoids %+v", within, f.uses(), want, f.s.Devices.At("n1/0").Avoids)
		}
	}
}

func (f *farm) keeps(want string, span time.Duration) {
	f.t.Helper()
	f.run(span, func() {
		f.t.Helper()
		if got := f.uses(); got != want {
			f.t.Fatalf("at %v: got %s, want %s", f.now.Sub(noon), got, want)
		}
	})
}

func (f *farm) avoidsNothing() {
	f.t.Helper()
	for _, id := range f.s.DeviceIDs() {
		if got := f.s.Devices.At(id).Avoids; len(got) > 0 {
			f.t.Fatalf("%s avoids %+v, want nothing", id, got)
		}
	}
}

func mines(t *testing.T, devices int, more string) *farm {
	t.Helper()
	f := newFarm(t, devices, more)
	f.run(time.Minute, nil)
	f.reaches(fmt.Sprint(devices, " kas/practice"), 0)
	return f
}

func TestDeadPoolsLeadToTheNextPoolThenTheNextCoin(t *testing.T) {
	f := mines(t, 4, spareKAS)
	f.dead["kas"] = true
	f.reaches("4 spare/practice", 30*time.Second)
	f.keeps("4 spare/practice", 15*time.Minute)
	f.dead["spare"] = true
	f.reaches("4 rvn/practice", 30*time.Second)
	f.dead["rvn"] = true
	f.reaches("4 rests", 30*time.Second)
	if got, _ := f.s.Devices.At("n1/0").WhyAvoided(); got.Code != workload.CodePoolDown {
		t.Errorf("got the reason %s, want %s", got.Code, workload.CodePoolDown)
	}
	clear(f.dead)
	f.reaches("4 kas/practice", 20*time.Second)
	f.avoidsNothing()
}

func TestAPoolThatComesAndGoesMovesNobodyBack(t *testing.T) {
	f := mines(t, 4, spareKAS)
	f.dead["kas"] = true
	f.reaches("4 spare/practice", 30*time.Second)
	for range 6 {
		f.dead["kas"] = !f.dead["kas"]
		f.keeps("4 spare/practice", 90*time.Second)
	}
	f.dead["kas"] = false
	f.reaches("4 kas/practice", returnAfter+10*time.Second)

	f.dead["kas"] = true
	f.reaches("4 spare/practice", 30*time.Second)
	f.dead["kas"] = false
	f.keeps("4 spare/practice", 2*returnAfter-10*time.Second)
	f.reaches("4 kas/practice", 20*time.Second)
}

func TestOneScoutTriesAPoolThatNoProbeCanJudge(t *testing.T) {
	for _, old := range []bool{false, true} {
		f := mines(t, 10, spareKAS)
		f.old, f.mute["kas"] = old, true
		f.reaches("10 spare/practice", time.Minute)
		f.wasted = 0
		f.run(35*time.Minute, nil)
		if f.wasted == 0 || f.wasted > 2*time.Minute {
			t.Errorf("retries wasted %v of device time, want two tries by one device", f.wasted)
		}
		f.failover = Failover{} // Another server leads.
		f.mute["kas"] = false
		f.reaches("10 kas/practice", scoutAfter+2*poolProof)
		f.avoidsNothing()
	}
}

func TestMinersNeedNotSayThatTheirPoolFails(t *testing.T) {
	for _, dead := range []bool{true, false} {
		f := mines(t, 2, spareKAS)
		f.terse, f.dead["kas"], f.mute["kas"] = true, dead, true
		f.reaches("2 spare/practice", 100*time.Second)
	}
}

func TestRestingDevicesFollowTheirScoutPromptly(t *testing.T) {
	f := mines(t, 4, "")
	f.dead["rvn"], f.mute["kas"] = true, true
	f.reaches("4 rests", 2*time.Minute)
	f.run(5*time.Minute, nil)
	f.mute["kas"] = false
	f.reaches("4 kas/practice", 150*time.Second)
}

func TestAnEditEndsAnAvoidance(t *testing.T) {
	f := mines(t, 2, spareKAS)
	f.mute["kas"] = true
	f.reaches("2 spare/practice", time.Minute)
	f.mute["kas"] = false
	f.write(3, strings.Replace(policy, "wallet: w-kas", "wallet: w-kas\npassword: right", 1)+spareKAS)
	f.reaches("2 kas/practice", 15*time.Second)
}

func TestAMissingProgramLeadsToTheNextUntilItIsInstalled(t *testing.T) {
	f := newFarm(t, 3, secondMiner)
	f.missing["practice"] = true
	f.reaches("3 kas/second", 15*time.Second)
	f.keeps("3 kas/second", 20*time.Minute)
	f.missing["practice"] = false
	f.reaches("3 kas/practice", 15*time.Second)
	f.avoidsNothing()
}

func TestACrashingMinerLeadsToTheNext(t *testing.T) {
	for more, want := range map[string]string{secondMiner: "3 kas/second", "": "3 rvn/practice"} {
		f := mines(t, 3, more)
		crashes := true
		f.faults = func(d state.Device) state.WorkloadEvent {
			if crashes && d.Work.Miner == "practice" && d.Work.Coin == "KAS" {
				return state.WorkloadEvent{Kind: state.EventExited, Code: 1}
			}
			return state.WorkloadEvent{}
		}
		f.run(time.Minute, nil)
		f.keeps(want, 8*time.Minute)
		if got := f.s.Devices.At("n1/0").Failed; got != nil {
			t.Errorf("the device is blamed for %+v, want nothing", got)
		}
		crashes = false
		f.reaches("3 kas/practice", scoutAfter+longRun)
		f.avoidsNothing()
	}
}

func TestAMinerThatExitsWithoutItsPoolIsNotBlamed(t *testing.T) {
	f := mines(t, 2, spareKAS+secondMiner)
	f.dead["kas"] = true
	f.faults = func(d state.Device) state.WorkloadEvent {
		if f.starves(d) {
			return state.WorkloadEvent{Kind: state.EventExited, Code: 1}
		}
		return state.WorkloadEvent{}
	}
	f.run(time.Minute, nil)
	f.keeps("2 spare/practice", 2*time.Minute)
}

func TestFaultsOfADeviceBlameNoPoolAndNoMiner(t *testing.T) {
	failing := func(e state.WorkloadEvent, ids ...workload.DeviceID) func(*farm) {
		return func(f *farm) {
			f.faults = func(d state.Device) state.WorkloadEvent {
				if slices.Contains(ids, d.ID) {
					return e
				}
				return state.WorkloadEvent{}
			}
		}
	}
	for name, cause := range map[string]func(*farm){
		"one GPU crashes":           failing(state.WorkloadEvent{Kind: state.EventExited, Code: 1}, "n1/0"),
		"the node is at fault":      failing(state.WorkloadEvent{Kind: state.EventStartFailed, Cause: workload.CauseNode}, "n1/0", "n1/1"),
		"the login is refused":      failing(state.WorkloadEvent{Kind: state.EventExited, Note: string(workload.LoginRefused)}, "n1/0", "n1/1"),
		"one device has no network": func(f *farm) { f.cutOff["n1/0"] = true },
		"only the agent is cut off": func(f *farm) { f.blind = true },
	} {
		t.Run(name, func(t *testing.T) {
			f := mines(t, 2, spareKAS+secondMiner)
			cause(f)
			f.run(4*time.Minute, f.avoidsNothing)
		})
	}
}

func TestNothingIsAvoidedBeforeVersion12(t *testing.T) {
	f := mines(t, 2, spareKAS)
	f.s.Schema = state.Version11
	f.dead["kas"] = true
	f.run(2*time.Minute, f.avoidsNothing)
}
