package faultsim

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
)

// payeeJudge compares Sluice's writes and incidents with the machines' own slots, and with what people have done.
type payeeJudge struct {
	// consents holds the machines whose pools a person has left to Sluice.
	consents map[*machine]bool
	// lastAccounts has each machine's accounts at the last look, or as a person has since entered them.
	lastAccounts map[*machine][]string
	unreported   map[*machine]time.Duration // It says since when a machine pays the wrong party without an incident.
	lastCause    map[*machine]time.Duration // It says when a machine last deserved an incident.

	longestSilence      time.Duration
	wrongSpells, writes int
}

// reportWithin is how long a machine may pay the wrong party without an incident. An incident may outlast its cause by as much.
const reportWithin = 2 * time.Minute

func newPayeeJudge() payeeJudge {
	return payeeJudge{consents: map[*machine]bool{}, lastAccounts: map[*machine][]string{}, unreported: map[*machine]time.Duration{},
		lastCause: map[*machine]time.Duration{}}
}

// ownerOnRecord returns the owner that the contracts give to the MAC that a machine shows.
func (h *payeeHall) ownerOnRecord(m *machine) workload.TenantName {
	return valueIf(m.device.Seat.MAC == "", "", h.listed[m])
}

// isAnonymous reports whether a machine is in no contract, and shows no pools or no MAC.
func (h *payeeHall) isAnonymous(m *machine) bool {
	return h.ownerOnRecord(m) == "" && (len(m.firmware.slots) == 0 || m.device.Seat.MAC == "")
}

func (h *payeeHall) poolAccounts(owner workload.TenantName) []string {
	return map[workload.TenantName][]string{"": h.hostAccounts, "acme": {"acme"}}[owner]
}

func (h *payeeHall) hasPool(owner workload.TenantName) bool { return h.poolAccounts(owner) != nil }

func (h *payeeHall) listOf(owner workload.TenantName) []string {
	return slices.Concat(h.poolAccounts(owner), h.allowed[owner])
}

// isWrong reports whether a slot is outside its owner's list. An owner without a list may pay all but other owners.
func (h *payeeHall) isWrong(m *machine) bool {
	own := h.listOf(h.ownerOnRecord(m))
	known := slices.Concat(h.listOf(""), h.listOf("acme"), h.listOf("bolt"), h.listOf("cato"))
	return slices.ContainsFunc(accountsIn(m), func(account string) bool {
		return !slices.Contains(own, account) && (len(own) > 0 || slices.Contains(known, account))
	})
}

// incidentsOf returns the kinds of the incidents that name a machine and concern its accounts.
func (h *payeeHall) incidentsOf(m *machine, all []incident.Incident) (kinds []incident.Kind) {
	for _, i := range all {
		if (i.Kind == incident.Payout || i.Kind == incident.UnknownAccount) && slices.Contains(i.Devices, m.device.ID) {
			kinds = append(kinds, i.Kind)
		}
	}
	return kinds
}

func (h *payeeHall) judge() {
	all := h.leader.operator.Incidents(asAdmin)
	for _, m := range h.allASICs() {
		h.judgeWrites(m)
		h.judgeIncidents(m, h.incidentsOf(m, all))
	}
}

// judgeWrites allows Sluice to change a machine's accounts with consent, and to restore those that it had replaced.
func (h *payeeHall) judgeWrites(m *machine) {
	before, now := h.lastAccounts[m], accountsIn(m)
	if slices.Equal(before, now) {
		return
	}
	h.lastAccounts[m] = now
	h.writes++
	if !h.consents[m] && !sameSlots(m.firmware.slots, m.firmware.original) {
		h.t.Errorf("%s at %s: got the accounts %v without consent, want %v", m.device.ID, h.now, now, before)
	}
}

func (h *payeeHall) judgeIncidents(m *machine, kinds []incident.Kind) {
	wrong := h.isWrong(m)
	if wrong || (h.isAnonymous(m) && !h.consents[m] && h.level == "full") {
		h.lastCause[m] = h.now
	}
	if len(kinds) > 1 || (len(kinds) > 0 && h.now-h.lastCause[m] > reportWithin) {
		h.t.Errorf("%s at %s: got the incidents %v for the accounts %v of %q, want one for a wrong account and else none",
			m.device.ID, h.now, kinds, accountsIn(m), h.listed[m])
	}
	since, silent := h.unreported[m]
	switch {
	case !wrong || !m.hashes() || len(kinds) > 0:
		delete(h.unreported, m)
	case !silent:
		h.unreported[m] = h.now
		h.wrongSpells++
	default:
		h.longestSilence = max(h.longestSilence, h.now-since)
	}
	if silent && h.now-since > reportWithin {
		h.t.Fatalf("%s at %s: got no incident for the accounts %v of %q in %s, want one", m.device.ID, h.now, accountsIn(m), h.listed[m], h.now-since)
	}
}
