package solve

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
)

// floorUnderACap draws 9 to 28 GPUs of several models, with a floor on miners or watts that is near what the cap allows.
func floorUnderACap(seed uint64) decide.Problem {
	rng := splitmix(seed)
	p := decide.Problem{Tenants: 1, Coins: 1, Policy: decide.Policy{HorizonMinutes: 60}}
	capW := rng.between(800, 3000)
	p.Zones = []decide.Zone{{Parent: decide.None, CapW: capW, EnergyMicroPerKWh: 100_000}}
	for c := range int(rng.between(3, 4)) {
		p.Classes = append(p.Classes, decide.Class{Devices: rng.between(3, 7), IdleWatts: 20, Trainable: true})
		p.Mining = append(p.Mining, decide.MiningCell{Class: c, GrossMicroPerHour: rng.between(10_000, 120_000), WattsMeter: rng.between(120, 450)})
	}
	for j := range int(rng.below(3)) {
		width := rng.between(1, 3)
		p.Jobs = append(p.Jobs, decide.Job{Current: decide.None})
		p.Offers = append(p.Offers, decide.Offer{Job: j, Class: j, Width: width, NetMicroPerHour: width * rng.below(400_000), WattsMeter: width * 300})
	}
	p.Rows = []decide.Row{{Kind: decide.RowPower, Sense: decide.AtLeast, Limit: capW - rng.below(50)}}
	if seed%2 == 0 {
		p.Rows[0] = decide.Row{Kind: decide.RowAmount, Sense: decide.AtLeast, Part: decide.PartMining, Measure: decide.MeasureDevices, Limit: capW / 200}
	}
	return p
}

func TestSmallFleetsComeNearestToAFloorUnderACap(t *testing.T) {
	for seed := range testenv.Size[uint64](100, 600) {
		p := floorUnderACap(seed)
		r, _ := Solve(&p, nil, decide.Budget{})
		mustVerify(t, &p, &r)
		got, _, _ := weigh(&p, &r.Plan)
		if want, _, _ := brute(&p); !slices.Equal(got, want) {
			t.Errorf("seed %d: got the shortfalls %v, want %v", seed, got, want)
		}
	}
}

// The most miners fit under a cap if the most frugal ones come first.
func TestAFloorOfMinersTakesTheFrugalOnes(t *testing.T) {
	for _, fleet := range []struct{ classes, devices int64 }{{25, 1}, {12, 2}, {5, 40}} {
		for seed := range testenv.Size[uint64](10, 50) {
			rng, total := splitmix(seed), fleet.classes*fleet.devices
			room := total * rng.between(50, 200)
			p := decide.Problem{Coins: 1, Policy: decide.Policy{HorizonMinutes: 60}, Zones: []decide.Zone{{Parent: decide.None, CapW: room}}}
			p.Rows = []decide.Row{{Kind: decide.RowAmount, Sense: decide.AtLeast, Part: decide.PartMining, Measure: decide.MeasureDevices, Limit: total}}
			var draws []int64
			for c := range int(fleet.classes) {
				watts := rng.between(120, 450)
				p.Classes = append(p.Classes, decide.Class{Devices: fleet.devices})
				p.Mining = append(p.Mining, decide.MiningCell{Class: c, GrossMicroPerHour: watts * rng.between(100, 400), WattsMeter: watts})
				draws = append(draws, slices.Repeat([]int64{watts}, int(fleet.devices))...)
			}
			slices.Sort(draws)
			var want int64
			for ; want < total && draws[want] <= room; want++ {
				room -= draws[want]
			}
			r, _ := Solve(&p, nil, decide.Budget{})
			mustVerify(t, &p, &r)
			if r.Moves != want {
				t.Errorf("%+v, seed %d: got %d miners, want %d", fleet, seed, r.Moves, want)
			}
		}
	}
}

// minersUnderACap has three ASICs and seven GPUs, of which three can run jobs.
func minersUnderACap(capW int64) decide.Problem {
	p := decide.Problem{Tenants: 1, Coins: 1, Policy: decide.Policy{HorizonMinutes: 60}}
	p.Zones = []decide.Zone{{Parent: decide.None, CapW: capW, EnergyMicroPerKWh: 40_000}}
	for c, kind := range []struct{ devices, running, gross, watts int64 }{{3, 1, 270_000, 3300}, {3, 3, 31_000, 280}, {4, 4, 50_000, 410}} {
		p.Classes = append(p.Classes, decide.Class{Devices: kind.devices, IdleWatts: 30, Trainable: c == 1})
		p.Mining = append(p.Mining, decide.MiningCell{Class: c, GrossMicroPerHour: kind.gross, WattsMeter: kind.watts, Current: kind.running,
			EnterMicro: kind.gross / 20})
	}
	return p
}

func TestASmallFleetFillsItsCapWithTheBestMixOfMiners(t *testing.T) {
	for step := range int64(40) {
		capW := 7000 + step/2*100
		p := minersUnderACap(capW)
		if step%2 == 1 {
			p.Jobs = []decide.Job{{Current: decide.None}}
			p.Offers = []decide.Offer{{Class: 1, Width: 1, NetMicroPerHour: 1_000_000, WattsMeter: 300}}
		}
		r, _ := Solve(&p, nil, decide.Budget{})
		mustVerify(t, &p, &r)
		_, got, _ := weigh(&p, &r.Plan)
		if _, want, _ := brute(&p); got != want {
			t.Errorf("under %d W, with %d jobs: got the value %d, want %d", capW, len(p.Jobs), got, want)
		}
	}
}

// The cap carries one job, and only a job on class 0 comes as near to the floor as the running one.
func TestAHigherBidReplacesAJobUnderAMissedFloor(t *testing.T) {
	p := decide.Problem{Tenants: 1, Policy: decide.Policy{HorizonMinutes: 60}}
	p.Zones = []decide.Zone{{Parent: decide.None, CapW: 740, EnergyMicroPerKWh: 40_000}}
	p.Jobs = []decide.Job{{Current: 0, KillMicro: 40_000}, {Current: decide.None}}
	p.Offers = []decide.Offer{{Job: 0, Class: 0, Width: 1, NetMicroPerHour: 600_000, WattsMeter: 560}}
	for c, watts := range []int64{560, 500, 300, 310, 320, 360} {
		p.Classes = append(p.Classes, decide.Class{Devices: 2, IdleWatts: 15, Trainable: true})
		p.Offers = append(p.Offers, decide.Offer{Job: 1, Class: c, Width: 1, NetMicroPerHour: 770_000, WattsMeter: watts})
	}
	p.Rows = []decide.Row{{Kind: decide.RowAmount, Sense: decide.AtLeast, Part: decide.PartJobs, Measure: decide.MeasurePower, Limit: 729}}
	r, _ := Solve(&p, nil, decide.Budget{})
	mustVerify(t, &p, &r)
	if want := []int{decide.None, 1}; !slices.Equal(r.Plan.Jobs, want) {
		t.Errorf("got the offers %v, want %v", r.Plan.Jobs, want)
	}
}

// The floor asks for more power than all GPUs can draw. Each job pays twice as much on the second class.
func TestUnderAMissedFloorASmallFleetRunsTheBestJobs(t *testing.T) {
	for seed := range testenv.Size[uint64](30, 200) {
		rng := splitmix(seed)
		p := decide.Problem{Tenants: 1, Coins: 1, Policy: decide.Policy{HorizonMinutes: 60}, Zones: []decide.Zone{{Parent: decide.None, CapW: -1}}}
		p.Classes = []decide.Class{{Devices: 4, Trainable: true}, {Devices: 5, Trainable: true}}
		p.Rows = []decide.Row{{Kind: decide.RowAmount, Sense: decide.AtLeast, Part: decide.PartJobs, Measure: decide.MeasurePower, Limit: 9000}}
		for j := range 6 {
			width, bid := rng.between(1, 4), rng.between(100_000, 900_000)
			p.Jobs = append(p.Jobs, decide.Job{Current: decide.None})
			for c := range p.Classes {
				p.Offers = append(p.Offers, decide.Offer{Job: j, Class: c, Width: width, NetMicroPerHour: width * bid * int64(1+c), WattsMeter: width * 300})
			}
		}
		r, _ := Solve(&p, nil, decide.Budget{})
		mustVerify(t, &p, &r)
		_, got, _ := weigh(&p, &r.Plan)
		if _, want, _ := brute(&p); got != want {
			t.Errorf("seed %d: got the value %d, want %d", seed, got, want)
		}
	}
}

func TestOnlyAMinerThatPaysAndLacksPowerStartsASearchOfMixes(t *testing.T) {
	for name, c := range map[string]struct {
		capW, gross, miners int64
		want                bool
	}{
		"one watt too few":         {599, 50_000, 1, true},
		"just enough power":        {600, 50_000, 1, false},
		"a miner that breaks even": {599, 0, 1, false},
		"all devices mine":         {600, 50_000, 2, false},
	} {
		p := decide.Problem{Coins: 1, Policy: decide.Policy{HorizonMinutes: 60}, Zones: []decide.Zone{{Parent: decide.None, CapW: c.capW}},
			Classes: []decide.Class{{Devices: 2}}, Mining: []decide.MiningCell{{GrossMicroPerHour: c.gross, WattsMeter: 300}}}
		s := newState(compile(&p))
		s.addCell(0, c.miners)
		expect.Equal(t, name, s.capKeepsMinerOut(), c.want)
	}
}

// Energy becomes cheap at a second site, while the first keeps the plan that comes nearest to its floor.
func TestAMissedFloorKeepsNoMinerOfAnotherSiteAtRest(t *testing.T) {
	for seed := range testenv.Size[uint64](30, 200) {
		p := floorUnderACap(2*seed + 1)
		p.Rows[0].Zones, p.Rows[0].Limit = []int{0}, 2*p.Zones[0].CapW
		p.Zones = append(p.Zones, decide.Zone{Parent: decide.None, CapW: -1, EnergyMicroPerKWh: 900_000})
		p.Mining = append(p.Mining, decide.MiningCell{Class: len(p.Classes), GrossMicroPerHour: 100_000, WattsMeter: 300})
		p.Classes = append(p.Classes, decide.Class{Zone: 1, Devices: 2, IdleWatts: 20})
		_, warm := Solve(&p, nil, decide.Budget{})
		p.Zones[1].EnergyMicroPerKWh = 10_000
		r, _ := Solve(&p, warm, decide.Budget{})
		mustVerify(t, &p, &r)
		if got := r.Plan.Cells[len(p.Mining)-1].Enter; got != 2 {
			t.Errorf("seed %d: got %d miners at the second site, want 2", seed, got)
		}
	}
}

// The cap carries one ASIC. A part of the second sets the price of power, which the job does not pay.
func TestAJobGetsTheWattsThatNoMinerCanUse(t *testing.T) {
	for spare, want := range map[int64]int{299: decide.None, 300: 0} {
		p := decide.Problem{Tenants: 1, Coins: 1, Policy: decide.Policy{HorizonMinutes: 60}}
		p.Zones = []decide.Zone{{Parent: decide.None, CapW: 4000 + spare, EnergyMicroPerKWh: 300_000}}
		p.Classes = []decide.Class{{Devices: 2}, {Devices: 8, Trainable: true}}
		p.Mining = []decide.MiningCell{{GrossMicroPerHour: 1_500_000, WattsMeter: 4000}}
		p.Jobs = []decide.Job{{Current: decide.None}}
		p.Offers = []decide.Offer{{Class: 1, Width: 1, NetMicroPerHour: 95_000, WattsMeter: 300}}
		_, warm := Solve(&p, nil, Quick)
		r, _ := Solve(&p, warm, decide.Budget{})
		mustVerify(t, &p, &r)
		if got := r.Plan.Jobs[0]; got != want {
			t.Errorf("with %d W to spare: got the offer %d, want %d", spare, got, want)
		}
	}
}
