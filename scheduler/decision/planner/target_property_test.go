package planner

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

func oneOf[T any](rng *rand.Rand, list ...T) T { return list[rng.IntN(len(list))] }

// drawnHall has GPUs, ASICs and jobs, at a price that none, some or all of them can pay.
func drawnHall(t *testing.T, rng *rand.Rand) (w *world, capped bool) {
	price, charge := oneOf(rng, "0.02", "0.02", "0.09", "0.30"), oneOf(rng, "", "", ", demandCharge: {price: 2 USD/kW, per: month}")
	w = newBilledWorld(t, "{kind: Tenant, name: red}\n---\n{kind: Tariff, name: flat, currency: USD, bands: [{price: "+price+" USD/kWh}]"+charge+"}")
	if capped = rng.IntN(3) == 0; capped {
		w.set(fmt.Sprintf("{kind: Site, name: north, zone: Europe/Berlin, territory: DE, tariff: flat, power: {cap: %dkW, cooling: {pue: 1.0}}}", 3+rng.IntN(9)))
	}
	w.node("n1", "north", "g1", oneOf(rng, 4, 8, 16))
	w.node("a1", "north", "a1", 1+rng.IntN(6))
	for range oneOf(rng, 0, 0, 1, 3, 12) {
		w.submit("job", oneOf(rng, 1, 1, 2, 4), oneOf(rng, "0.001", "0.1", "2"), forTenant(oneOf[workload.TenantName](rng, "default", "red")))
	}
	return w, capped
}

// drawnTarget is a target of any sort. fixed says that its bound does not depend on the plan.
type drawnTarget struct {
	doc, use     string
	floor, fixed bool
}

func drawTarget(rng *rand.Rand) drawnTarget {
	d := drawnTarget{use: oneOf(rng, "training", "mining", "coin/BTC", "coin/KAS", "coin/RVN", "tenant/red"), floor: rng.IntN(2) == 0}
	share := fmt.Sprintf("%d%%", 5+5*rng.IntN(20))
	sort := oneOf(rng, []struct {
		keys, bound string
		fixed       bool
	}{
		{"measure: devices, of: owned", share, true},
		{"measure: devices, of: active", share, false},
		{"measure: power, of: active", share, false},
		{"measure: devices, total: " + oneOf(rng, "gpus", "devices"), share, true},
		{"measure: devices, of: active, total: devices", share, false},
		{"measure: power, total: cap", share, true},
		{"measure: power", fmt.Sprintf("%dW", 100*rng.IntN(90)), true},
		{"measure: devices", fmt.Sprint(rng.IntN(12), oneOf(rng, " GPUs", " devices")), true},
		{"measure: revenue, of: active", share, false},
	}...)
	key := "max"
	if d.floor {
		key = "min"
	}
	d.fixed = sort.fixed
	d.doc = fmt.Sprintf("{kind: Target, name: t, use: %s, %s, %s: %s%s}", d.use, sort.keys, key, sort.bound, oneOf(rng, "", ", scope: {site: north}", ", per: day", ", per: month"))
	return d
}

// census counts the orders of devices, without the planner's help.
type census struct {
	ofUse, others, parked, asics int
	watts                        int64 // This is the draw of the use.
}

func (w *world) census(use string) (c census) {
	for _, d := range w.s.Devices.All() {
		kind := d.Assigned.Kind
		switch {
		case kind == workload.Parked:
			c.parked++
			continue
		case use == string(kind), kind == workload.Mining && use == "coin/"+string(d.Work.Coin), kind == workload.Training && use == "tenant/"+string(d.Work.Tenant):
			c.ofUse++
			c.watts += d.Work.Watts
		default:
			c.others++
		}
		if d.Kind == workload.ASIC {
			c.asics++
		}
	}
	return c
}

// logTargets logs the status of the targets, as the leader does.
func (w *world) logTargets() {
	report := &state.TargetsReported{}
	for _, t := range w.round.Targets() {
		report.Targets = append(report.Targets, t.Status(w.docs, w.at))
	}
	w.do(state.Command{Targets: report})
}

func (w *world) outlastDwell() {
	for range 4 {
		w.run()
		w.logTargets()
		w.pass(11 * time.Minute)
	}
	w.run()
}

// stoppedJobYieldsToGang reports whether a stronger gang keeps a stopped job from its free GPUs. They rest for the gang then.
func (w *world) stoppedJobYieldsToGang() bool {
	for _, j := range w.s.Jobs.All() {
		if len(j.Attempts) > 0 && j.Reason.Code == workload.CodeReserved {
			return true
		}
	}
	return false
}

func TestNoTargetParksADeviceWithoutMakingRoom(t *testing.T) {
	t.Parallel()
	for seed := range testenv.Size[uint64](10, 3000) {
		rng := rand.New(rand.NewPCG(seed, 0))
		w, capped := drawnHall(t, rng)
		d := drawTarget(rng)
		w.outlastDwell()
		before := w.census(d.use)
		w.set(d.doc)
		w.outlastDwell()
		after, status := w.census(d.use), w.round.Targets()[0]
		fail := func(want string) {
			t.Errorf("seed %d, %s: got %+v after %+v, and %s %v; want %s", seed, d.doc, after, before, status.Code, status.Limits, want)
		}
		madeRoom := after.others > before.others
		if d.floor {
			madeRoom = after.ofUse > before.ofUse || after.watts > before.watts
		}
		switch {
		case !d.floor && d.fixed: // Such a ceiling stops its own use, and no other.
			if !capped && after.others < before.others {
				fail("all other work to go on")
			}
		case after.parked > before.parked && !madeRoom && !w.stoppedJobYieldsToGang():
			fail("no device parked without room made")
		case !capped && after.asics < before.asics:
			fail("every ASIC to mine on, as no other work can use it")
		}
		if status.Missed() && (len(status.Limits) == 0 || strings.Contains(fmt.Sprint(status.Limits), LimitDwell)) {
			fail("a cause, and no dwell left")
		}
		w.pass(11 * time.Minute)
		if w.run(); status.Terms.Per == "" && w.census(d.use) != after {
			fail("the fleet to stay so")
		}
	}
}

// A g1 mines at 200 W or more and trains at 300 W, and an a1 mines at 3 kW.
func TestACeilingHoldsBackNoJobThatItHasRoomFor(t *testing.T) {
	t.Parallel()
	first, last := uint64(0), uint64(1000)
	if testing.Short() {
		first, last = 270, 290
	}
	for seed := first; seed < last; seed++ {
		rng := rand.New(rand.NewPCG(seed, 1))
		gpus, asics, percent := 4+rng.IntN(29), rng.IntN(4), 5+rng.IntN(90)
		bound := oneOf(rng, fmt.Sprintf("use: training, max: %d%%", percent), fmt.Sprintf("use: mining, min: %d%%", 100-percent))
		w := newWorld(t, "{kind: Target, name: t, measure: power, of: active, "+bound+"}")
		w.node("n1", "north", "g1", gpus)
		w.node("a1", "north", "a1", asics)
		for range gpus {
			w.submit("job", 1, "2")
		}
		w.run()
		want := gpus
		for 100*300*want > percent*(300*want+200*(gpus-want)+3000*asics) {
			want--
		}
		if got := w.census("training").ofUse; got < want {
			t.Errorf("seed %d, %d GPUs, %d ASICs, %s: got %d jobs, want %d", seed, gpus, asics, bound, got, want)
		}
	}
}
