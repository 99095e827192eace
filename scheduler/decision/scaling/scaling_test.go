package scaling

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func serving(least, most int) workload.ServiceSpec {
	return workload.ServiceSpec{Serve: &workload.Serve{}, Replicas: workload.Scaling{Min: least, Max: most, Each: 10, Linger: time.Minute}}
}

func TestWantedFollowsDemand(t *testing.T) {
	lending := workload.ServiceSpec{Lend: &workload.Lend{}, Replicas: workload.Scaling{Max: 4, Each: 8, Linger: time.Minute}}
	const unknown = -1
	type look struct{ second, load, want int }
	for name, c := range map[string]struct {
		spec   workload.ServiceSpec
		wanted int
		looks  []look
	}{
		"it begins at the minimum":        {serving(2, 8), 0, []look{{0, unknown, 2}}},
		"a burst adds nothing":            {serving(1, 8), 1, []look{{0, 50, 1}, {4, 50, 1}, {5, 3, 1}, {6, 50, 1}}},
		"lasting load adds what it needs": {serving(1, 8), 1, []look{{0, 70, 1}, {2, 31, 1}, {5, 70, 4}}},
		"the maximum holds":               {serving(1, 3), 1, []look{{0, 900, 1}, {5, 900, 3}, {99, 900, 3}}},
		"a lower maximum holds at once":   {serving(1, 2), 5, []look{{0, 50, 2}}},
		"each replica lingers by itself":  {serving(1, 8), 4, []look{{0, 40, 4}, {10, 15, 4}, {11, 0, 4}, {59, 0, 4}, {60, 0, 2}, {70, 0, 1}}},
		"a nearly full fleet stays":       {serving(1, 8), 3, []look{{0, 20, 3}, {600, 20, 3}, {661, 18, 2}}},
		"unknown demand keeps the count":  {serving(1, 8), 3, []look{{0, unknown, 3}, {600, unknown, 3}, {659, 0, 3}, {660, 0, 1}}},
		"a guest gets its nodes at once":  {lending, 0, []look{{0, 0, 0}, {1, 9, 2}, {2, 8, 2}, {61, 8, 1}, {121, 0, 0}}},
	} {
		var s Scaler
		wanted := c.wanted
		for _, l := range c.looks {
			demand := Demand{Load: int64(max(l.load, 0)), Partial: l.load == unknown}
			wanted, _ = s.Observe(c.spec, wanted, demand, workload.Instant(l.second)*1000)
			if wanted != l.want {
				t.Errorf("%s: at second %d got %d replicas, want %d", name, l.second, wanted, l.want)
			}
		}
	}
}

// The fewest changes that serve a wave are one for each replica on the way up, and one on the way down.
func TestANoisyWaveChangesLittle(t *testing.T) {
	spec := serving(1, 20)
	spec.Replicas.Linger = workload.DefaultLinger
	rng := rand.New(rand.NewPCG(1, 1))
	var s Scaler
	wanted, changes, fewest, last := 1, 0, 0, 1
	for second := 0; second < 7*86_400; second += 10 {
		wave := 55 - 45*math.Cos(2*math.Pi*float64(second)/86_400)
		if need := int(math.Ceil(wave / 10)); need != last {
			fewest, last = fewest+1, need
		}
		load := max(wave+rng.NormFloat64()*math.Sqrt(wave), 0)
		if next, _ := s.Observe(spec, wanted, Demand{Load: int64(load)}, workload.Instant(second)*1000); next != wanted {
			changes, wanted = changes+1, next
		}
	}
	t.Logf("%d changes against %d", changes, fewest)
	if changes > 2*fewest {
		t.Errorf("got %d changes, want at most twice %d", changes, fewest)
	}
}

func TestOnlyLastingLowLoadMakesReplicasSpare(t *testing.T) {
	var s Scaler
	spec := serving(2, 8)
	for _, look := range []struct{ second, load, want int }{{0, 40, 4}, {29, 25, 4}, {30, 25, 3}, {31, 0, 3}, {59, 0, 3}, {60, 0, 2}} {
		now := workload.Instant(look.second) * 1000
		s.Observe(spec, 4, Demand{Load: int64(look.load)}, now)
		if got := s.Needed(); got != look.want {
			t.Errorf("at second %d: got %d needed, want %d", look.second, got, look.want)
		}
	}
}

func TestStep(t *testing.T) {
	type ids = []workload.JobID
	at := func(id workload.JobID, stage Stage) Replica { return Replica{ID: id, Stage: stage} }
	old := func(id workload.JobID, stage Stage) Replica { return Replica{ID: id, Stage: stage, Outdated: true} }
	leaving := func(id workload.JobID) Replica { return Replica{ID: id, Stage: Ready, Leaving: true} }
	canary := func(id workload.JobID, stage Stage) Replica { return Replica{ID: id, Stage: stage, Canary: true} }
	has := func(wanted int, replicas ...Replica) Service { return Service{Wanted: wanted, Replicas: replicas} }
	trial := func(s Service) Service { s.Trial = true; return s }
	madeRoom := func(s Service) Service { s.MadeRoom = true; return s }
	for name, c := range map[string]struct {
		service Service
		want    Moves
	}{
		"the emptiest goes":              {has(2, Replica{ID: 1, Stage: Ready, Load: 1}, at(2, Ready), Replica{ID: 3, Stage: Ready, Load: 4}), Moves{Stop: ids{2}}},
		"one without GPUs goes first":    {has(1, at(1, Ready), at(2, Waiting)), Moves{Stop: ids{2}}},
		"a guest's work stays":           {has(0, Replica{ID: 1, Stage: Ready, Load: 1, Busy: true}), Moves{}},
		"an update adds one":             {has(2, old(1, Ready), old(2, Ready)), Moves{Start: 1}},
		"a failing update keeps the old": {has(2, old(1, Ready), old(2, Ready), at(3, Failing)), Moves{}},
		"a ready one replaces one":       {has(2, old(1, Ready), old(2, Ready), at(3, Ready)), Moves{Start: 1, Stop: ids{2}}},
		"a full fleet makes room":        {has(2, old(1, Ready), old(2, Ready), at(3, Blocked)), Moves{Stop: ids{2}, MakesRoom: true}},
		"it makes room only once":        {madeRoom(has(2, old(1, Ready), at(3, Blocked))), Moves{}},
		"frozen GPUs are no room":        {has(1, Replica{ID: 1, Stage: Ready, Outdated: true, Frozen: true}, at(2, Blocked)), Moves{}},

		"lost ones get successors at once": {has(2, at(1, Silent), at(2, Hung)), Moves{Start: 2}},
		"a lost one awaits its successor":  {has(1, at(1, Silent), at(2, Starting)), Moves{}},
		"and then goes":                    {has(1, at(1, Silent), at(2, Ready)), Moves{Stop: ids{1}}},
		"a hung one makes room":            {has(2, at(1, Hung), at(2, Ready), at(3, Blocked)), Moves{Stop: ids{1}}},
		"a silent one has none to make":    {has(1, at(1, Silent), at(2, Blocked)), Moves{}},
		"a drain starts all successors":    {has(2, leaving(1), leaving(2)), Moves{Start: 2}},
		"a drain waits for room elsewhere": {has(1, leaving(1), at(2, Blocked)), Moves{}},

		"a trial starts a canary":         {trial(has(1, at(1, Ready))), Moves{Canary: true}},
		"a ready canary replaces nothing": {trial(has(1, at(1, Ready), canary(2, Ready))), Moves{}},
		"the service grows beside it":     {trial(has(3, at(1, Ready), canary(2, Failing))), Moves{Start: 2}},
		"a canary gets room":              {trial(has(3, at(1, Ready), at(2, Ready), at(3, Blocked), canary(4, Blocked))), Moves{Stop: ids{3, 2}, MakesRoom: true}},
		"which nothing else takes":        {madeRoom(trial(has(3, at(1, Ready), canary(4, Blocked)))), Moves{}},
		"an earlier canary serves on":     {trial(has(1, Replica{ID: 1, Stage: Ready, Canary: true, Outdated: true})), Moves{Start: 1, Canary: true}},
		"a silent canary is replaced":     {trial(has(1, at(1, Ready), canary(2, Silent))), Moves{Canary: true, Stop: ids{2}}},
		"a failed canary gives it back":   {has(2, at(1, Ready), canary(4, Failing)), Moves{Start: 1, Stop: ids{4}}},
	} {
		expect.Equal(t, name, Step(c.service), c.want)
	}
}

// An update ends on any fleet if its revision works. It costs at most one ready replica at a time,
// and none while a GPU is free.
func TestUpdatesKeepServing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		wanted, gpus := rapid.IntRange(1, 6).Draw(t, "wanted"), rapid.IntRange(1, 8).Draw(t, "gpus")
		fate := rapid.SampledFrom([]Stage{Ready, Failing, Blocked}).Draw(t, "fate of a new replica")
		var replicas []Replica
		for i := range wanted {
			replicas = append(replicas, Replica{ID: workload.JobID(i + 1), Stage: Blocked, Outdated: true})
			if i < gpus {
				replicas[i].Stage = Ready
			}
		}
		least := min(wanted, gpus)
		if gpus <= wanted || fate == Blocked {
			least--
		}
		next, madeRoom := workload.JobID(wanted+1), false
		for range 60 {
			m := Step(Service{Wanted: wanted, Replicas: replicas, MadeRoom: madeRoom})
			madeRoom = madeRoom || m.MakesRoom
			replicas = slices.DeleteFunc(replicas, func(r Replica) bool { return slices.Contains(m.Stop, r.ID) })
			for range m.Start {
				replicas, next = append(replicas, Replica{ID: next, Stage: Waiting}), next+1
			}
			if ready := count(replicas, Ready); ready < least || len(replicas) > wanted+1 {
				t.Fatalf("got %d ready of %d, want at least %d of at most %d: %+v", ready, len(replicas), least, wanted+1, replicas)
			}
			for i, r := range replicas {
				free := gpus - count(replicas, Ready) - count(replicas, Starting)
				switch {
				case r.Stage == Starting:
					replicas[i].Stage, madeRoom = fate, madeRoom && fate != Ready
				case r.Stage <= Waiting && free > 0 && fate != Blocked:
					replicas[i].Stage = Starting
				case r.Stage == Waiting:
					replicas[i].Stage = Blocked
				}
			}
		}
		if fate == Ready && slices.ContainsFunc(replicas, func(r Replica) bool { return r.Outdated }) {
			t.Fatalf("got %+v, want no outdated replica", replicas)
		}
	})
}

func TestASpareReplicaStaysSpareWithinTheTolerance(t *testing.T) {
	var s Scaler
	spec := serving(1, 8)
	for _, look := range []struct{ second, load, want int }{{0, 20, 3}, {10, 18, 3}, {40, 18, 2}, {41, 20, 2}, {42, 21, 3}, {43, 20, 3}} {
		s.Observe(spec, 3, Demand{Load: int64(look.load)}, workload.Instant(look.second)*1000)
		if got := s.Needed(); got != look.want {
			t.Errorf("at second %d with the load %d: got %d needed, want %d", look.second, look.load, got, look.want)
		}
	}
}
