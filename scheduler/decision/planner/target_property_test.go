package planner

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func oneOf[T any](rng *rand.Rand, list ...T) T { return list[rng.IntN(len(list))] }

// drawnHall has GPUs, ASICs and jobs, at a price that none, some or all of them can pay.
func drawnHall(t *testing.T, rng *rand.Rand) (w *world, capped bool) {
	w = newWorld(t, "{kind: Tenant, name: red}", "{kind: Tariff, name: flat, currency: USD, bands: [{price: "+oneOf(rng, "0.02", "0.02", "0.09", "0.30")+" USD/kWh}]}")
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

func TestNoTargetParksADeviceWithoutMakingRoom(t *testing.T) {
	t.Parallel()
	seeds := uint64(3000)
	if testing.Short() {
		seeds = 300
	}
	for seed := range seeds {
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
		case after.parked > before.parked && !madeRoom:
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
