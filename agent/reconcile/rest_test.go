package reconcile

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// Only an order has a device rest: one that merely was not thought of is left alone, as
// is all under an old plan or an unknown clock.
func TestRestingIsWhatWasDecided(t *testing.T) {
	rests := func(slot int) workload.Assignment {
		a := parked(slot, 5)
		a.Rests = true
		return a
	}
	ban := []workload.Window{{From: 1, Until: 9_000_000, Name: "winter"}}
	for name, tt := range map[string]struct {
		plan  *workload.NodePlan
		edit  func(*State, *Now)
		rests bool
	}{
		"parked by a decision": {plan(5, rests(0)), nil, true},
		"not thought of yet":   {plan(5, parked(0, 5)), nil, false},
		"not in the plan":      {plan(5, rests(1)), nil, false},
		"no plan":              {nil, nil, false},
		"ordered to mine":      {plan(5, mine(0, 5)), nil, false},
		"under a ban":          {plan(5, mine(0, 5)), func(s *State, _ *Now) { s.Plan.Bans = ban }, true},
		"a ban by no clock":    {plan(5, mine(0, 5)), func(s *State, n *Now) { s.Plan.Bans, n.Market = ban, 0 }, false},
		"an old plan":          {plan(5, rests(0)), func(s *State, n *Now) { n.Real = s.Plan.ExpiresAt }, false},
		"ours still runs":      {plan(5, rests(0)), func(s *State, _ *Now) { s.Runs["m"] = Run{ID: "m", Devices: []workload.DeviceID{"n1/0"}} }, false},
		"ours is being stopped": {plan(5, rests(0)), func(s *State, _ *Now) {
			s.Runs["m"] = Run{ID: "m", Devices: []workload.DeviceID{"n1/0"}, Phase: RunStopping}
		}, true},
	} {
		st := begin(t)
		st.s.Plan = tt.plan
		if tt.edit != nil {
			tt.edit(&st.s, &st.now)
		}
		if got := st.s.Resting(st.now)["n1/0"]; got != tt.rests {
			t.Errorf("%s: rests %v", name, got)
		}
	}
}

// A node alone leaves room under its cap for what it cannot stop, unless the leader has
// taken that out of the cap before.
func TestANodeAloneLeavesRoomForWhatDoesNotObey(t *testing.T) {
	for _, counted := range []bool{false, true} {
		st := begin(t)
		stray := parked(1, 5)
		stray.Counted = counted
		p := plan(5, drawing(mine(0, 5), 300), stray)
		p.Caps = []workload.Cap{{Window: workload.Window{From: 1, Until: 9_000_000, Name: "call"}, Watts: 400}}
		st.s, _ = Step(st.s, st.plan(p), st.now)
		st.s, _ = Step(st.s, Started{Run: "m0-e5-s1", PID: 1}, st.now)
		st.s, _ = Step(st.s, Measured{Defied: map[workload.DeviceID]workload.BoardWatts{"n1/1": 150}}, st.now)
		st.now.Boot += AloneAfter + time.Second
		st.s, _ = Step(st.s, Tick{}, st.now)
		if stopped := st.s.Runs["m0-e5-s1"].Phase == RunStopping; stopped == counted {
			t.Errorf("counted %v: the miner is stopped %v", counted, stopped)
		}
	}
}

func TestABanPutsOnlyMinersToRest(t *testing.T) {
	s := State{Plan: plan(5, mine(0, 5), parked(1, 5), train(7, 1, 5, 2)[0])}
	s.Plan.Assignments[2].Rests = true
	s.Plan.Bans = []workload.Window{{Until: never}}
	expect.Equal(t, "resting", s.Resting(clock()), map[workload.DeviceID]bool{"n1/0": true})
}

func TestADisobedientDeviceWithARunIsNotCountedTwice(t *testing.T) {
	st, _ := runningUnder(t, mine(0, 5))
	st.apply(Measured{Defied: map[workload.DeviceID]workload.BoardWatts{"n1/0": 100, "n1/1": 30}})
	expect.Equal(t, "watts", st.s.unplannedDraw(), 30)
}

// refusedBy returns a node whose only machine has just refused its run, and keeps the given slots.
func refusedBy(t *testing.T, refused workload.Refusal, restraint workload.Restraint, slots workload.PoolSlots) *story {
	a := drawing(mine(0, 5), 300)
	a.Lease = 10 * time.Minute
	a.Mine.Wallet = "us"
	a.Mine.Endpoints = []string{"stratum+tcp://a.example:3333"}
	a.Mine.Restraint = restraint
	st, id := runningUnder(t, a)
	st.apply(Measured{Machines: map[workload.DeviceID]Machine{"n1/0": {Address: "10.0.0.1", Slots: slots}}})
	st.apply(Exited{Run: id, Cause: CauseSelf, Code: 5, Refused: refused})
	return st
}

func TestAMachineWithoutARunRestsOnlyForAReason(t *testing.T) {
	device := []workload.DeviceID{"n1/0"}
	aloneUnder := func(watts int64) func(*story) {
		return func(st *story) {
			underCap(watts, st.s.Plan)
			st.now.Boot += AloneAfter + time.Second
		}
	}
	for name, tt := range map[string]struct {
		then  func(*story)
		rests bool
	}{
		"no reason":             {func(*story) {}, false},
		"a ban":                 {func(st *story) { st.s.Plan.Bans = []workload.Window{{Until: never}} }, true},
		"a barred payee":        {func(st *story) { st.apply(Barred{Reasons: map[workload.DeviceID]string{"n1/0": "unsigned"}}) }, true},
		"the node's heat limit": {func(st *story) { st.apply(CutOff{Devices: device}) }, true},
		"the policy's limit":    {func(st *story) { st.apply(CutOff{Mining: device}) }, true},
		"an expired plan":       {func(st *story) { st.now.Real = st.s.Plan.ExpiresAt }, true},
		"the end of the lease":  {func(st *story) { st.now.Boot += st.s.Plan.Assignments[0].Lease }, true},
		"alone, over a cap":     {aloneUnder(299), true},
		"alone, within a cap":   {aloneUnder(300), false},
		"a leader's cap":        {func(st *story) { underCap(299, st.s.Plan) }, false},
	} {
		for _, refused := range []workload.Refusal{"", workload.LoginRefused, workload.OrderRefused} {
			st := refusedBy(t, refused, workload.Restraint{Yields: true}, "")
			tt.then(st)
			expect.Equal(t, name+", refusal "+string(refused), st.s.Resting(st.now)["n1/0"], tt.rests)
		}
	}
}

func TestUnderSignedPayoutsARefusalRestsOnlyAMachineWithOtherPools(t *testing.T) {
	ordered := workload.PoolSlot{Pool: "a.example:3333", User: "us.1"}
	for name, tt := range map[string]struct {
		slots workload.PoolSlots
		rests bool
	}{
		"the ordered pool":   {workload.JoinSlots([]workload.PoolSlot{ordered}), false},
		"another account":    {workload.JoinSlots([]workload.PoolSlot{{Pool: ordered.Pool, User: "them.1"}}), true},
		"another backup":     {workload.JoinSlots([]workload.PoolSlot{ordered, {Pool: "b.example:3333", User: ordered.User}}), true},
		"pools not yet read": {workload.UnreadSlots, true},
	} {
		signed := refusedBy(t, workload.LoginRefused, workload.Restraint{}, tt.slots)
		expect.Equal(t, name, signed.s.Resting(signed.now)["n1/0"], tt.rests)
		unsigned := refusedBy(t, workload.LoginRefused, workload.Restraint{Yields: true}, tt.slots)
		expect.Equal(t, name+", without a payout key", unsigned.s.Resting(unsigned.now)["n1/0"], false)
	}
}

func TestMachinesWithoutARunShareWhatTheRunsLeaveOfACap(t *testing.T) {
	s := New(node, Durable{}, underCap(700, plan(5, drawing(mine(0, 5), 300), drawing(mine(1, 5), 300), drawing(mine(2, 5), 300))))
	s.Runs["m"] = Run{ID: "m", Kind: workload.Mining, Devices: []workload.DeviceID{"n1/2"}, Mine: s.Plan.Assignments[2].Mine}
	expect.Equal(t, "resting", s.Resting(clock()), map[workload.DeviceID]bool{"n1/1": true})
}

func TestUnsignedPoolsRestAMachineOnlyWhileItsRunWaitsAfterAFailure(t *testing.T) {
	st := refusedBy(t, workload.LoginRefused, workload.Restraint{}, workload.UnreadSlots)
	failed := st.now.Boot
	for waited, want := range map[time.Duration]bool{workload.LoginRetry - 1: true, workload.LoginRetry: false} {
		st.now.Boot = failed + waited
		expect.Equal(t, fmt.Sprint("resting after ", waited), st.s.Resting(st.now)["n1/0"], want)
	}
	st = refusedBy(t, workload.LoginRefused, workload.Restraint{KeepsPools: true}, workload.UnreadSlots)
	expect.Equal(t, "resting with its own pools", st.s.Resting(st.now)["n1/0"], false)
}

func TestASleeperOrAStoppingRunTakesNothingOfACap(t *testing.T) {
	for name, edit := range map[string]func(*State){
		"a sleeper": func(s *State) { s.machines = map[workload.DeviceID]Machine{"n1/0": {Asleep: true}} },
		"a stopping run": func(s *State) {
			s.Runs["m"] = Run{ID: "m", Kind: workload.Mining, Phase: RunStopping, Devices: []workload.DeviceID{"n1/0"}, Mine: s.Plan.Assignments[0].Mine}
			s.Plan.Assignments = s.Plan.Assignments[1:]
		},
	} {
		s := New(node, Durable{}, underCap(300, plan(5, drawing(mine(0, 5), 300), drawing(mine(1, 5), 300))))
		edit(&s)
		expect.Equal(t, "resting beside "+name, s.Resting(clock()), map[workload.DeviceID]bool{})
	}
}
