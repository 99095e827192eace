package faultsim

import (
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// target is a Target as the judges know it.
type target struct {
	use string
	// ceiling says that it bounds its use from above, and fixed that its total does not depend on what works.
	ceiling, fixed bool
}

// targetSort is a way to count. A bound is a share, or so many times an amount.
type targetSort struct {
	keys  string
	fixed bool
	step  int
	unit  string
}

// targetSorts begins with the releasedSorts that the previous release has.
var targetSorts = []targetSort{
	{"measure: devices, of: owned", true, 20, "%"},
	{"measure: devices, of: active", false, 20, "%"},
	{"measure: power, of: active", false, 20, "%"},
	{"measure: revenue, of: active", false, 20, "%"},
	{"measure: devices, total: devices", true, 20, "%"},
	{"measure: power, total: cap", true, 20, "%"},
	{"measure: devices", true, 2, " GPUs"},
	{"measure: power", true, 400, "W"},
}

const releasedSorts = 4

// drawTarget writes the cluster's one target, or replaces it.
func (w *world) drawTarget() {
	sort, period := pick(w, targetSorts), oneOf(w, "", "", "", ", per: day", ", per: month")
	if w.features[withUpgrade] {
		sort, period = pick(w, targetSorts[:releasedSorts]), ""
	}
	t := &target{use: oneOf(w, "training", "training", "mining", "coin/KAS", "tenant/default"), ceiling: w.chance(30), fixed: sort.fixed}
	w.declare("{kind: Target, name: goal, use: %s, %s, %s: %d%s%s}", t.use, sort.keys, valueIf(t.ceiling, "max", "min"), oneOf(w, 1, 2, 3)*sort.step, sort.unit, period)
	w.onceInForce(func() { w.target = t })
	w.cover["targets"]++
}

func (t *target) mines() bool { return t.use == "mining" || strings.HasPrefix(t.use, "coin/") }

// limits reports whether there is a target, and it is a ceiling on a tenant.
func (t *target) limits(tenant workload.TenantName) bool {
	return t != nil && t.ceiling && t.use == "tenant/"+string(tenant)
}

// favoursOthers reports whether the target can keep a job from GPUs, or a miner at work that does not pay.
func (t *target) favoursOthers() bool {
	return t.use != valueIf(t.ceiling, "mining", "training")
}

// yieldsToTarget reports whether the target can explain a resting miner. A ceiling on mining can if its total is
// fixed. Any other target can only if its use needs the power.
func (w *world) yieldsToTarget(m *machine) bool {
	t := w.target
	return t != nil && (t.ceiling && t.fixed && t.mines() || w.lacksPower(m.n, m.worstCase()))
}
