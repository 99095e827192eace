package solve

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/decidetest"
	"github.com/sluice-project/sluice/test/testenv"
)

// cappedRacks is a hall whose racks have two nodes of eight mining GPUs each. Rack r is class r and zone r+1.
func cappedRacks(racks int) decide.Problem {
	p := decide.Problem{Tenants: 1, Coins: 1, Policy: decide.Policy{HorizonMinutes: 60, HoldGapPPM: 5000}}
	p.Zones = []decide.Zone{{Parent: decide.None, CapW: int64(racks) * 5000}}
	for r := range racks {
		p.Zones = append(p.Zones, decide.Zone{CapW: 5000, EnergyMicroPerKWh: 50_000})
		nodes := []decide.NodeShape{{Node: 2 * r, Free: 8, Total: 8}, {Node: 2*r + 1, Free: 8, Total: 8}}
		p.Classes = append(p.Classes, decide.Class{Zone: r + 1, Devices: 16, IdleWatts: 20, Trainable: true, Nodes: nodes})
		p.Mining = append(p.Mining, decide.MiningCell{Class: r, GrossMicroPerHour: 60_000, WattsMeter: 250, Current: 16})
	}
	return p
}

// onNodes returns the segments of a gang on whole nodes, from the first one on.
func onNodes(first, count int) (segments []decide.Segment) {
	for node := first; node < first+count; node++ {
		if node == first || node%2 == 0 {
			segments = append(segments, decide.Segment{Class: node / 2})
		}
		s := &segments[len(segments)-1]
		s.Width += 8
		s.WattsMeter += 8 * 300
		s.On = append(s.On, decide.NodeUse{Node: node, Devices: 8})
	}
	return segments
}

// addWaiting adds a job of whole nodes with an offer from each of the first nodes. It bids for a GPU and hour.
func addWaiting(p *decide.Problem, bid int64, nodes int, first ...int) {
	p.Jobs = append(p.Jobs, decide.Job{Key: uint64(len(p.Jobs) + 1), Current: decide.None})
	for _, node := range first {
		segments := onNodes(node, nodes)
		if f := decidetest.AddSpan(p, bid*8*int64(nodes), segments...); len(segments) == 1 {
			p.Offers[f].PerNode = 8
		}
	}
}

func addRunning(p *decide.Problem, bid int64, nodes, first int) {
	addWaiting(p, bid, nodes, first)
	job, segments := &p.Jobs[len(p.Jobs)-1], onNodes(first, nodes)
	job.Current, job.KillMicro = len(p.Offers)-1, 100_000*int64(nodes)
	if len(segments) == 1 {
		job.On = segments[0].On
	}
	for _, s := range segments {
		p.Mining[s.Class].Current -= s.Width
	}
}

func TestGangsAcrossRacks(t *testing.T) {
	const none, low, high = decide.None, 200_000, 300_000
	for _, c := range []struct {
		name  string
		build func(p *decide.Problem)
		want  []int
	}{
		{"64 GPUs displace the miners of four racks", func(p *decide.Problem) { addWaiting(p, low, 8, 0) }, []int{0}},
		{"a bid below mining waits", func(p *decide.Problem) { addWaiting(p, 50_000, 8, 0) }, []int{none}},
		{"the fewest racks win, then the earlier offer", func(p *decide.Problem) { addWaiting(p, low, 4, 1, 4, 0) }, []int{1}},
		{"one rack beats two", func(p *decide.Problem) { addWaiting(p, low, 2, 1, 4) }, []int{1}},
		{"the earlier twin starts", func(p *decide.Problem) {
			addWaiting(p, low, 4, 0)
			addWaiting(p, low, 4, 0)
		}, []int{0, none}},
		{"a gang preempts only the jobs on its nodes", func(p *decide.Problem) {
			for node := range 4 {
				addRunning(p, low+int64(node), 1, node)
			}
			addWaiting(p, high, 2, 1)
		}, []int{0, none, none, 3, 4}},
		{"a gang preempts for the hall's power", func(p *decide.Problem) {
			p.Zones[0].CapW = 15_000
			addRunning(p, low, 4, 0)
			addWaiting(p, high, 4, 4)
		}, []int{none, 1}},
		{"one better job is not worth a gang", func(p *decide.Problem) {
			addRunning(p, low, 4, 0)
			addWaiting(p, high, 2, 0)
		}, []int{0, none}},
		{"two better jobs are", func(p *decide.Problem) {
			addRunning(p, low, 4, 0)
			addWaiting(p, high, 2, 0)
			addWaiting(p, high, 2, 2)
		}, []int{none, 1, 2}},
		{"protection holds against a bid", func(p *decide.Problem) {
			addRunning(p, low, 4, 0)
			addWaiting(p, high, 4, 0)
			p.Jobs[0].Protected = true
		}, []int{0, none}},
		{"protection yields to the cap of one rack", func(p *decide.Problem) {
			addRunning(p, low, 3, 0)
			addRunning(p, low, 1, 3)
			p.Jobs[0].Protected, p.Jobs[1].Pinned = true, true
			p.Zones[2].CapW = 3000
		}, []int{none, 1}},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := cappedRacks(6)
			_, warm := Solve(&p, nil, Quick)
			c.build(&p)
			for _, w := range []*Warm{nil, warm} {
				for _, budget := range []decide.Budget{Quick, {}} {
					r, _ := Solve(&p, w, budget)
					mustVerify(t, &p, &r)
					if !slices.Equal(r.Plan.Jobs, c.want) {
						t.Errorf("warm %v, budget %v: got the offers %v, want %v", w != nil, budget, r.Plan.Jobs, c.want)
					}
				}
			}
		})
	}
}

func TestWarmStartFindsAGangByItsSegments(t *testing.T) {
	p := cappedRacks(6)
	addWaiting(&p, 200_000, 4, 0)
	_, warm := Solve(&p, nil, decide.Budget{})
	reordered, running := cappedRacks(6), cappedRacks(6)
	addWaiting(&reordered, 200_000, 4, 1, 0)
	addRunning(&running, 200_000, 4, 0)
	for want, q := range []decide.Problem{running, reordered} {
		r, _ := Solve(&q, warm, decide.Budget{})
		mustVerify(t, &q, &r)
		if r.Plan.Jobs[0] != want || r.Work != (decide.Budget{}) {
			t.Errorf("got offer %d after the work %+v, want offer %d without work", r.Plan.Jobs[0], r.Work, want)
		}
	}
}

func TestExplainSpeaksOfTheWholeGang(t *testing.T) {
	type reason struct {
		code       Code
		zone       int
		need, have int64
	}
	for want, change := range map[reason]func(p *decide.Problem){
		{CodeQuota, 2, 24, 0}:            func(p *decide.Problem) { p.Zones[2].CapW = 2000 },
		{CodeQuota, 0, 24, 0}:            func(p *decide.Problem) { p.Zones[0].CapW = 7000 },
		{CodeNoFit, decide.None, 24, 16}: func(p *decide.Problem) { addRunning(p, 900_000, 1, 2) },
		{CodePrice, decide.None, 24, 0}:  func(p *decide.Problem) { p.Mining[1].GrossMicroPerHour = 900_000 },
	} {
		p := cappedRacks(3)
		addWaiting(&p, 200_000, 3, 0)
		change(&p)
		r, _ := Solve(&p, nil, decide.Budget{})
		l := NewExplainer(&p, &r).Explain(Query{}).Lines[0]
		if got := (reason{l.Code, l.Zone, l.Need, l.Have}); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestPlaceGivesAGangAllItsSegmentsOrNone(t *testing.T) {
	p := cappedRacks(2)
	addWaiting(&p, 200_000, 2, 1)
	addWaiting(&p, 200_000, 1, 2)
	addWaiting(&p, 200_000, 1, 0)
	r, _ := Solve(&p, nil, decide.Budget{})
	inv := decidetest.InventoryOf(&p)
	placed, _ := Place(inv, decide.Placement{}, &p, r.Plan)
	checkSegmentsPlaced(t, &p, inv, placed, 0)
	if _, moves := Place(inv, placed, &p, r.Plan); len(moves) > 0 {
		t.Errorf("the same plan again moves %v, want nothing", moves)
	}
	inv.Local = [][]int{{1}, nil, {1}}
	placed, _ = Place(inv, decide.Placement{}, &p, r.Plan)
	if got := nodesOf(inv, placed, 0); len(got) > 0 || !slices.Equal(placed.Unplaced, []int{0}) || slices.Contains(placed.Uses, parkedUse) {
		t.Errorf("got %+v, want job 0 unplaced and all devices at work", placed)
	}
}

// busyRacks fills about three quarters of a hall with running gangs, and queues a job for every four racks.
func busyRacks(racks int, seed uint64) decide.Problem {
	p, rng := cappedRacks(racks), splitmix(seed)
	p.Zones[0].CapW = int64(racks) * 4500
	for node := 0; node+8 <= 2*racks; {
		nodes := int(rng.between(1, 8))
		if rng.below(4) > 0 {
			addRunning(&p, rng.between(150_000, 420_000), nodes, node)
		}
		node += nodes
	}
	for range racks / 4 {
		nodes := 1 << rng.below(5)
		var first []int
		for r := 0; r < racks && nodes <= 2; r++ {
			first = append(first, 2*r)
		}
		for len(first) < 3 {
			first = append(first, int(rng.below(int64(2*racks-nodes))))
		}
		addWaiting(&p, rng.between(150_000, 420_000), nodes, first...)
	}
	return p
}

func TestNoGangIsStoppedNeedlessly(t *testing.T) {
	for seed := range testenv.Size[uint64](5, 20) {
		p := busyRacks(40, seed)
		for _, budget := range []decide.Budget{{Pivots: noRelaxation, PriceSweeps: 1, Moves: 1}, {}} {
			r, _ := Solve(&p, nil, budget)
			mustVerify(t, &p, &r)
			jobs := newState(compile(&p))
			jobs.load(&decide.Plan{Jobs: r.Plan.Jobs})
			for j, job := range p.Jobs {
				if job.Current != decide.None && r.Plan.Jobs[j] == decide.None && jobs.fits(job.Current) {
					t.Errorf("seed %d, budget %v: job %d is stopped, want it kept, as it fits and beats mining", seed, budget, j)
				}
			}
		}
	}
}

func TestHundredsOfEqualRacksAreSolvedClosely(t *testing.T) {
	testenv.LongOnly(t, "solves a large fleet")
	p := busyRacks(640, 1)
	r, _ := Solve(&p, nil, decide.Budget{})
	mustVerify(t, &p, &r)
	if r.GapPPM > 20_000 {
		t.Errorf("got a gap of %d ppm, want at most 20,000", r.GapPPM)
	}
}

// Every measured card may be a class of its own.
func TestAGangOfHundredsOfSegmentsPreempts(t *testing.T) {
	p := decide.Problem{Tenants: 1, Coins: 1, Policy: decide.Policy{HorizonMinutes: 60}, Zones: []decide.Zone{{Parent: decide.None, CapW: 150_000}}}
	var cards []decide.Segment
	for c := range 512 {
		p.Classes = append(p.Classes, decide.Class{Devices: 1, Trainable: true, Nodes: []decide.NodeShape{{Node: c / 8, Free: 1, Total: 1}}})
		p.Mining = append(p.Mining, decide.MiningCell{Class: c, GrossMicroPerHour: 60_000 + int64(c), WattsMeter: 250})
		cards = append(cards, decide.Segment{Class: c, Width: 1, WattsMeter: 300, On: []decide.NodeUse{{Node: c / 8, Devices: 1}}})
	}
	for gang := range slices.Chunk(cards[:400], 4) {
		p.Jobs = append(p.Jobs, decide.Job{Current: len(p.Offers), KillMicro: 10_000})
		decidetest.AddSpan(&p, 4*200_000, gang...)
	}
	p.Jobs = append(p.Jobs, decide.Job{Current: decide.None})
	decidetest.AddSpan(&p, 256*300_000, cards[:256]...)
	want := decidetest.AddSpan(&p, 256*300_000, cards[202:458]...)
	r, _ := Solve(&p, nil, decide.Budget{})
	mustVerify(t, &p, &r)
	if got := r.Plan.Jobs[100]; got != want || r.Preemptions != 50 {
		t.Errorf("got offer %d and %d preemptions, want %d and 50", got, r.Preemptions, want)
	}
}

// BenchmarkCappedRacks solves halls of 1,024 and 10,240 GPUs from cold, and again after a change of prices.
func BenchmarkCappedRacks(b *testing.B) {
	for _, racks := range []int{64, 640} {
		for seed := range uint64(3) {
			p, rng := busyRacks(racks, seed), splitmix(seed)
			p.Policy.HoldGapPPM = 0
			var from, next *Warm
			for _, round := range []string{"cold", "warm"} {
				b.Run(fmt.Sprintf("%d/%d/%s", 16*racks, seed, round), func(b *testing.B) {
					var r decide.Result
					for b.Loop() {
						r, next = Solve(&p, from, decide.Budget{})
					}
					mustVerify(b, &p, &r)
					b.ReportMetric(float64(r.GapPPM), "gap_ppm")
				})
				p, from = tick(p, &rng), next
			}
		}
	}
}
