package faultsim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

const (
	// firmwareSlots is how many pools a machine holds.
	firmwareSlots = 3
	// readPoolsEvery is how often the driver reads the pools of a machine that has not restarted.
	readPoolsEvery = time.Minute
)

func slotsOf(orders []workload.MineOrder) (slots []workload.PoolSlot) {
	for _, order := range orders {
		slots = append(slots, workload.PoolSlot{Pool: workload.HostPort(order.Endpoints[0]), User: order.Wallet})
	}
	return slots
}

// readSlots returns the pools that the machine's driver knows.
func (m *machine) readSlots() workload.PoolSlots {
	f, now := m.firmware, m.n.w.now
	if f == nil || m.kind != workload.ASIC {
		return ""
	}
	if f.reported == "" || (!m.silent() && (now-f.readAt >= readPoolsEvery || m.started > f.readAt)) {
		f.reported, f.readAt = cmp.Or(workload.JoinSlots(slotsOf(f.slots)), workload.BlankSlots), now
	}
	return f.reported
}

// withBackups returns the slots that the steering process writes for an order. Like control.Session, it adds the
// machine's own backup pools.
func (f *firmware) withBackups(order *workload.MineOrder) []workload.MineOrder {
	slots, accounts := order.ByPool(), strings.Fields(order.KeepsBackups)
	if len(accounts) == 0 || len(f.slots) == 0 {
		return slots
	}
	paysOthers := func(slot workload.MineOrder) bool { return !mining.PaysOneOf(slot.Wallet, accounts) }
	candidates := mining.BackupCandidates(f.slots, f.kept, f.original, paysOthers)
	f.ordered, f.kept = f.ordered.With(slotsOf(slots)), nil
	for _, i := range mining.KeptBackups(slotsOf(candidates), slotsOf(slots), f.ordered, accounts) {
		f.kept = append(f.kept, candidates[i])
	}
	slots = append(slots, f.kept...)
	return slots[:min(len(slots), firmwareSlots)]
}

// prepareRemoval acts on an account that must leave the machine, as control.Session does. It reports whether the
// machine has that account.
func (m *machine) prepareRemoval(order *workload.MineOrder) bool {
	f := m.firmware
	mustGo := func(slot workload.MineOrder) bool { return workload.HasAccount(slot.Wallet, order.Removes) }
	switch {
	case !slices.ContainsFunc(f.slots, mustGo):
		return false
	case !order.KeepsPools:
		f.steering.Strayed(m.n.read().Wall, slotsOf(f.slots)[slices.IndexFunc(f.slots, mustGo)], order.Yields)
	case f.written && len(f.original) > 0 && !mustGo(f.original[0]):
		f.former, f.written, f.ordered = f.original, false, nil
	}
	return true
}
