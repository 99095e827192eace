package faultsim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// payeeHall is a mining hall with three customers. The policy has a Pool of acme and an allowed account of cato. It knows
// no account of bolt, until a test allows one.
type payeeHall struct {
	miningHall
	// owners has the true owner of each machine, and listed the one in the contracts. The host is "".
	owners, listed map[*machine]workload.TenantName
	// macs has each machine's true MAC, which a locked machine may not show.
	macs map[*machine]string
	// hostAccounts has all accounts that the host's Pool has had, the present one last.
	hostAccounts []string
	// allowed has the key accounts of each customer.
	allowed map[workload.TenantName][]string
	level   string

	payeeJudge
}

var payeeCustomers = []workload.TenantName{"acme", "bolt", "cato"}

func newPayeeHall(t *testing.T, seed uint64, asics int, level string) *payeeHall {
	h := &payeeHall{miningHall: newMiningHall(t, seed, hallSpec{asics: stockASIC.times(asics), power: 0.04}),
		owners: map[*machine]workload.TenantName{}, listed: map[*machine]workload.TenantName{}, macs: map[*machine]string{},
		allowed: map[workload.TenantName][]string{"cato": {"cato"}}, payeeJudge: newPayeeJudge()}
	h.hostAccounts = []string{h.store.Set().Wallet("w-btc").Address}
	for _, name := range []workload.PoolName{"acme", "backup"} {
		h.pools[name] = &pool{coin: "BTC", fee: 0.01}
	}
	h.setLevel(level)
	h.writeContracts()
	h.write(fmt.Sprintf(`{kind: Wallet, name: acme, coin: BTC, address: acme}
---
{kind: Pool, name: acme, coin: BTC, endpoints: [%q], scheme: FPPS, fee: 1%%, wallet: acme, scope: {tenant: acme}}`, endpointOf("acme")))
	for _, m := range h.asics.machines {
		h.equip(m, "", h.accountOf(""))
	}
	return h
}

func (h *payeeHall) setLevel(level string) {
	if level == "full" && h.level != level { // The step's preview lists the accounts that it replaces.
		for _, m := range h.allASICs() {
			h.consents[m] = h.consents[m] || (!h.isAnonymous(m) && h.hasPool(h.listed[m]))
		}
	}
	h.level = level
	h.write(strings.Replace(siteWith("control: "+level), "adopt: all, ", "", 1))
}

func (h *payeeHall) accountOf(owner workload.TenantName) string {
	if owner == "" {
		return h.hostAccounts[len(h.hostAccounts)-1]
	}
	return string(owner)
}

// blank stands for the account of a machine without pools.
const blank = ""

// poolsOf returns a first pool and a backup pool for an account. The policy lacks the second.
func poolsOf(m *machine, account string) []workload.MineOrder {
	if account == blank {
		return nil
	}
	slots := m.slotsFor("steer", []workload.PoolName{valueIf[workload.PoolName](account == "acme", "acme", "btc"), "backup"})
	slots[0].Wallet, slots[1].Wallet = account, account
	return slots
}

func (h *payeeHall) equip(m *machine, owner workload.TenantName, account string) {
	m.install("steer")
	h.macs[m] = fmt.Sprintf("02:00:00:00:00:%02x", len(h.owners))
	m.device.Seat.MAC = h.macs[m]
	h.owners[m] = owner
	h.enter(m, poolsOf(m, account))
}

// deliver connects a machine that no contract lists yet. It gets a node of its own, as a node's devices are fixed here.
func (h *payeeHall) deliver(owner workload.TenantName, account string) *machine {
	n := h.addNode(workload.NodeID(fmt.Sprint("new-", len(h.owners))), h.asics.site, "", stockASIC)
	n.supervised = true
	h.equip(n.machines[0], owner, account)
	return n.machines[0]
}

// list enters a machine's true owner into the contracts. The change's preview lists the accounts that it replaces.
func (h *payeeHall) list(m *machine) {
	if h.listed[m] != h.owners[m] {
		h.listed[m] = h.owners[m]
		h.consents[m] = h.hasPool(h.owners[m]) && !h.isAnonymous(m)
	}
	h.writeContracts()
}

func (h *payeeHall) writeContracts() {
	var tenants []string
	for _, name := range payeeCustomers {
		macs := []string{`"02:ff:00:00:00:0` + string(name[0]) + `"`} // A contract needs a machine.
		for _, m := range h.allASICs() {
			if h.listed[m] == name {
				macs = append(macs, strconv.Quote(h.macs[m]))
			}
		}
		accounts := valueIf(len(h.allowed[name]) > 0, ", accounts: ["+strings.Join(h.allowed[name], ", ")+"]", "")
		tenants = append(tenants, fmt.Sprintf("{kind: Tenant, name: %s, machines: [{macs: [%s]}], prices: [{energy: 0.07 USD/kWh}]%s}",
			name, strings.Join(macs, ", "), accounts))
	}
	h.write(strings.Join(tenants, "\n---\n"))
}

func (h *payeeHall) allow(customer workload.TenantName, account string) {
	if !slices.Contains(h.allowed[customer], account) {
		h.allowed[customer] = append(h.allowed[customer], account)
	}
	h.writeContracts()
}

func (h *payeeHall) adopt(m *machine) {
	h.consents[m] = h.consents[m] || h.level == "full"
	h.do(state.Command{Actor: "olga", Adopt: &state.DevicesAdopted{Devices: []workload.DeviceID{m.device.ID}}})
}

func (h *payeeHall) allASICs() []*machine {
	return slices.DeleteFunc(h.machines(), func(m *machine) bool { return m.kind != workload.ASIC })
}

func accountsIn(m *machine) (accounts []string) {
	for _, slot := range m.firmware.slots {
		accounts = append(accounts, slot.Wallet)
	}
	return accounts
}

// watch plays and judges. It looks every five seconds while an event may still have effects, and seldom afterwards.
func (h *payeeHall) watch(d time.Duration) {
	for began := h.now; h.now < began+d && !h.t.Failed(); {
		step := valueIf(h.now-began < 20*time.Minute || len(h.unreported) > 0, 5*time.Second, time.Minute)
		h.playFor(step)
		h.judge()
	}
}

// enter lets a person set a machine's slots, which some firmware takes without a restart.
func (h *payeeHall) enter(m *machine, slots []workload.MineOrder) {
	m.firmware.slots = slots
	h.lastAccounts[m] = accountsIn(m)
	if h.isWrong(m) { // Sluice may correct it before the judge's next look.
		h.lastCause[m] = h.now
	}
	isPools := func(account string) bool { return slices.Contains(h.poolAccounts(h.ownerOnRecord(m)), account) }
	h.consents[m] = h.consents[m] || (!h.isAnonymous(m) && !slices.ContainsFunc(accountsIn(m), func(a string) bool { return !isPools(a) }))
}

// setPools is enter with a restart.
func (h *payeeHall) setPools(m *machine, slots []workload.MineOrder) {
	h.enter(m, slots)
	m.restart()
}
