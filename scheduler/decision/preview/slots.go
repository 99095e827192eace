package preview

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// keepsSlots reports whether an ASIC takes an order without a change of its pools, as its first slot is right already.
// It follows the agent's rule for a takeover. The log holds no passwords, so an order with one counts as a change.
func keepsSlots(d *state.Device, order *workload.MineOrder) bool {
	slots := d.Slots.List()
	holdsLogin := func(slot workload.PoolSlot, login workload.Login) bool {
		isSlots := func(endpoint string) bool { return strings.EqualFold(workload.HostPort(endpoint), slot.Pool) }
		return slices.ContainsFunc(login.Endpoints, isSlots) && mining.NamesAccount(slot.User, login.Wallet, !order.Yields)
	}
	hasPassword := order.Password != "" && order.Password != "x" // Firmware fills in x for none.
	if len(slots) == 0 || !order.KeepsWorker || hasPassword || !holdsLogin(slots[0], order.Login()) {
		return false
	}
	if slices.ContainsFunc(slots, func(slot workload.PoolSlot) bool { return workload.HasAccount(slot.User, order.Removes) }) {
		return false
	}
	if order.Yields && !lostAccount(d) {
		return true
	}
	return slices.EqualFunc(slots, append([]workload.Login{order.Login()}, order.Spares...), holdsLogin)
}

// lostAccount reports whether an account has left a machine. Sluice may have written its slots then, and the agent
// keeps all slots of such a machine as ordered.
func lostAccount(d *state.Device) bool {
	isGone := func(account string) bool {
		return !slices.ContainsFunc(d.Payees.Slots, func(p state.Payee) bool { return strings.EqualFold(p.Account, account) })
	}
	return d.Payees != nil && slices.ContainsFunc(slices.Concat(d.Payees.Found, d.Payees.Own), isGone)
}
