package faultsim

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

var payeeSeeds = flag.Int("payee-seeds", 0, "seeds of TestMachinesPayTheirOwners; 200 is the campaign")

// TestMachinesPayTheirOwners plays drawn deliveries, blank boards, changed passwords, repairs, sales, thefts and late
// paperwork. The hall's judge reads the machines' own slots.
func TestMachinesPayTheirOwners(t *testing.T) {
	for seed := range uint64(max(*payeeSeeds, testenv.Size(2, 12))) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			h := newPayeeHall(t, seed, 3, []string{"full", "power", "full", "watch"}[seed%4])
			h.start()
			h.watch(5 * time.Minute)
			for range testenv.Size(8, 12) {
				h.drawEvent()
				h.watch(settleTime)
				h.answerIncidents()
				h.watch(settleTime)
			}
			t.Logf("%d writes; %d times a machine paid the wrong party, at most %s without an incident", h.writes, h.wrongSpells, h.longestSilence)
		})
	}
}

func (h *payeeHall) drawEvent() {
	parties, all := append([]workload.TenantName{""}, payeeCustomers...), h.allASICs()
	m, party := all[h.draws.IntN(len(all))], parties[h.draws.IntN(len(parties))]
	paperwork := time.Duration(h.draws.IntN(4)) * 100 * time.Second
	event := h.draws.IntN(14)
	h.t.Logf("%s: event %d for %s of %q, with %q under %s", h.now, event, m.device.ID, h.owners[m], party, h.level)
	switch event {
	case 0:
		h.awaitContract(h.deliver(party, valueIf(party == "", "seller", string(party))), paperwork)
	case 1, 2:
		h.deliverBlank(party, paperwork)
	case 3:
		h.deliverLocked(party, paperwork)
	case 4, 5:
		h.sell(m, party, paperwork)
	case 6: // A repair.
		m.unplugged = true
		h.watch(repairTime)
		m.unplugged = false
		h.setPools(m, poolsOf(m, valueIf(h.draws.IntN(3) == 0, blank, "workshop")))
	case 7, 8:
		h.steal(m)
	case 9: // A thief changes the password too.
		m.firmware.locked = true
		h.steal(m)
	case 10:
		h.hostAccounts = append(h.hostAccounts, fmt.Sprint("host-", len(h.hostAccounts)))
		h.write("{kind: Wallet, name: w-btc, coin: BTC, address: " + h.accountOf("") + "}")
	case 11:
		h.allow("bolt", "bolt")
	default:
		h.setLevel([]string{"watch", "power", "full", "full"}[h.draws.IntN(4)])
	}
}

// awaitContract enters a new machine's contract late. Meanwhile an operator may adopt it by mistake.
func (h *payeeHall) awaitContract(m *machine, paperwork time.Duration) {
	h.watch(paperwork)
	if h.draws.IntN(3) == 0 && paperwork > 0 {
		h.adopt(m)
		h.watch(paperwork)
	}
	h.list(m)
}

// deliverBlank connects a machine with a new control board. A technician may enter its owner's account.
func (h *payeeHall) deliverBlank(owner workload.TenantName, paperwork time.Duration) {
	m := h.deliver(owner, blank)
	h.watch(paperwork)
	if h.draws.IntN(2) == 0 {
		h.setPools(m, poolsOf(m, h.accountOf(owner)))
	}
	h.awaitContract(m, paperwork)
}

// deliverLocked connects a machine whose password hides its MAC. It may have the host's account from a test bench.
func (h *payeeHall) deliverLocked(owner workload.TenantName, paperwork time.Duration) {
	m := h.deliver(owner, blank)
	m.device.Seat.MAC = ""
	m.firmware.locked = true
	h.enter(m, poolsOf(m, h.accountOf(valueIf(h.draws.IntN(3) == 0, "", owner))))
	h.list(m)
	h.watch(paperwork)
}

// sell gives a machine to another owner. The buyer may enter its account before the contract changes.
func (h *payeeHall) sell(m *machine, buyer workload.TenantName, paperwork time.Duration) {
	h.owners[m] = buyer
	if buyer != "" && h.draws.IntN(2) == 0 {
		h.setPools(m, poolsOf(m, string(buyer)))
		h.watch(paperwork)
	}
	h.list(m)
}

func (h *payeeHall) steal(m *machine) {
	if slots := slices.Clone(m.firmware.slots); len(slots) > 0 {
		slots[h.draws.IntN(len(slots))].Wallet = "thief"
		h.enter(m, slots)
	}
}

// answerIncidents lets an operator do what each incident advises.
func (h *payeeHall) answerIncidents() {
	all := h.leader.operator.Incidents(asAdmin)
	for _, m := range h.allASICs() {
		switch d := m.record(); {
		case m.firmware.locked:
			m.firmware.locked = false
			m.device.Seat.MAC = h.macs[m]
			m.n.describe(m.device)
			h.consents[m] = h.consents[m] || h.listed[m] == "acme" // Its contract has a Pool.
			h.enter(m, m.firmware.slots)                           // Its MAC and its accounts may now show that it needs no adoption.
		case d.AwaitsAdoption():
			h.adopt(m)
		case len(h.incidentsOf(m, all)) > 0, len(m.firmware.slots) == 0:
			m.firmware.steering.Yielded = false
			h.setPools(m, poolsOf(m, h.accountOf(h.owners[m])))
		}
	}
}
