package incident

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// tenantTexts replace the texts that may tell of the host's devices, money or other customers.
var tenantTexts = map[Kind]string{
	NotHeard:     "It is offline, and may work on",
	Fenced:       "Its node is powered off",
	PoolDown:     "Its pool cannot be reached, or gives no work",
	MinerMissing: "Its mining program is not installed",
	CrashLoop:    "Its mining program keeps failing",
	DoesNotObey:  "It does not follow its orders",
	BudgetLow:    "This month's budget is nearly spent",
	ServiceDown:  "The service has fewer ready replicas than its minimum",
	UpdateFailed: "The service has gone back to its last good revision",
}

// OfTenants returns the incidents of some tenants' machines, services and budgets. They name no other device, and
// neither the host's costs nor its staff.
func OfTenants(v *state.View, all []Incident, tenants []workload.TenantName) (own []Incident) {
	foreign := func(id workload.DeviceID) bool {
		d := v.Devices.Ref(id)
		return d == nil || !slices.Contains(tenants, d.Owner())
	}
	for _, i := range all {
		part := Incident{Key: i.Key, Kind: i.Kind, Code: i.Code, What: i.What, Since: i.Since, Cost: Unpriced,
			Text: cmp.Or(tenantTexts[i.Kind], "Its node has a fault"), LossOnly: i.LossOnly, LargeLoss: i.LargeLoss, Harmless: i.Harmless}
		machines := slices.DeleteFunc(slices.Concat(i.Devices, i.Scattered), foreign)
		if len(machines) > 0 {
			part.narrowTo(v, machines)
			part.Text = cmp.Or(i.Shares[machines[0]].Text, part.Text)
		}
		if len(machines) > 0 || slices.Contains(tenants, i.Tenant) {
			own = append(own, part)
		}
	}
	return own
}

// narrowTo names some devices, which are sorted by node, and their place.
func (i *Incident) narrowTo(v *state.View, ids []workload.DeviceID) {
	first := v.Devices.At(ids[0])
	if ids[len(ids)-1].Node() != first.Node {
		i.Scattered, i.What = ids, strings.Join(DeviceRanges(ids), ", ")
		return
	}
	i.Place, i.Node, i.Devices, i.What = placeOf(first), first.Node, ids, FormatDevices(ids)
}
