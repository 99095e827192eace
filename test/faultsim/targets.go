package faultsim

import (
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// target is a Target as the judges know it.
type target struct {
	targetSort
	use   string
	bound float64 // It is in the sort's unit.
	// ceiling says that it bounds its use from above, and mean that only a period's mean must keep the bound.
	ceiling, mean bool
	// isNew says that it has passed the server's check of a change, which names its total. Others are as an earlier release stored them.
	isNew bool
}

// targetSort is a way to count. A bound is a share, or so many times an amount.
type targetSort struct {
	measure, total string
	// fixed says that the total does not depend on what works.
	fixed bool
	step  int
	unit  string
}

const ofAllDevices, ofCap = ", total: devices", ", total: cap"

// targetSorts begins with the releasedSorts that the previous release has.
var targetSorts = []targetSort{
	{"devices", ", of: owned", true, 20, "%"},
	{"devices", ", of: active", false, 20, "%"},
	{"power", ", of: active", false, 20, "%"},
	{"revenue", ", of: active", false, 20, "%"},
	{"devices", ofAllDevices, true, 20, "%"},
	{"power", ofCap, true, 20, "%"},
	{"devices", "", true, 2, " GPUs"},
	{"power", "", true, 400, "W"},
}

const releasedSorts = 4

// drawTarget writes the cluster's one target, or replaces it.
func (w *world) drawTarget() {
	sort, period := pick(w, targetSorts), oneOf(w, "", "", "", "", ", per: day", ", per: month")
	if w.features[withUpgrade] {
		sort, period = pick(w, targetSorts[:releasedSorts]), ""
	}
	t := &target{targetSort: sort, use: oneOf(w, "training", "training", "mining", "coin/KAS", "tenant/default"),
		bound: float64(oneOf(w, 1, 2, 3) * sort.step), ceiling: w.chance(30), mean: period != ""}
	t.isNew = !w.features[withUpgrade] && w.store.Revision%2 == 0 // A draw would change the rest of every seed.
	w.writeTarget(t, period)
}

func (w *world) writeTarget(t *target, period string) {
	text := fmt.Sprintf("{kind: Target, name: goal, use: %s, measure: %s%s, %s: %g%s%s}",
		t.use, t.measure, t.total, valueIf(t.ceiling, "max", "min"), t.bound, t.unit, period)
	if t.isNew {
		text = asNewTarget(text)
	}
	w.declare("%s", text)
	w.onceInForce(func() { w.target = t })
	w.cover["targets"]++
}

// asNewTarget returns a Target as a server stores it when it is new.
func asNewTarget(text string) string {
	docs, err := config.Parse("sim.yaml", []byte(text))
	must(err)
	docs[0].Target = docs[0].Target.WithTotals(nil, "")
	return string(config.Render(docs[0]))
}

// countsMiners reports whether the target is a share of the devices that can mine.
func (t *target) countsMiners() bool {
	return t.isNew && t.use == "mining" && t.measure == "devices" && t.unit == "%" && t.total != ofAllDevices
}

func (t *target) mines() bool { return t.use == "mining" || strings.HasPrefix(t.use, "coin/") }

// limits reports whether there is a target, and it is a ceiling on a tenant.
func (t *target) limits(tenant workload.TenantName) bool {
	return t != nil && t.ceiling && t.use == "tenant/"+string(tenant)
}

// isQuota reports whether there is a target, and it limits a tenant's GPUs at every moment. It then yields to nothing.
func (t *target) isQuota() bool {
	return t.limits("default") && t.measure == "devices" && t.fixed && !t.mean && t.total != ofAllDevices
}

// favoursOthers reports whether the target can keep a job from GPUs, or a miner at work that does not pay.
func (t *target) favoursOthers() bool {
	return t.use != valueIf(t.ceiling, "mining", "training")
}

// yieldsToTarget reports whether the target can explain a resting miner. A ceiling on mining can if its total is
// fixed. Any other target can only if its use needs the power.
func (w *world) yieldsToTarget(m *machine) bool {
	t := w.target
	return t != nil && (t.ceiling && t.fixed && t.mines() || m.lacksPowerToStart())
}
