package api

import (
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// addPools adds an ASIC's pools to its message, whose field Pool must be set.
func addPools(g *sluicev1.Gpu, d *state.Device) {
	g.AwaitsAdoption = d.AwaitsAdoption()
	if d.Payees == nil {
		return
	}
	g.AccountsUnchecked = d.IsUnchecked()
	active := d.SlotAt(g.Pool)
	for i, slot := range d.Slots.List() {
		payee := d.Payees.Slots[i]
		pool := &sluicev1.GpuPool{Pool: slot.Pool, Account: payee.Account, Worker: slot.User, Party: string(payee.Party), Active: i == active,
			Excused: payee.Excused}
		if workload.HasAccount(slot.User, payee.Account) {
			pool.Worker = strings.TrimLeft(slot.User[len(payee.Account):], workload.WorkerSeparators)
		}
		if i == max(active, 0) {
			g.Account, g.Worker = pool.Account, pool.Worker
		}
		g.Pools = append(g.Pools, pool)
	}
}

// payeeSentence says whom an ASIC pays. It is empty for a device that has not reported its pools.
func payeeSentence(d *state.Device) string {
	if d.Slots == workload.BlankSlots && d.AwaitsAdoption() {
		return "It has no pools, and Sluice writes none until it is adopted."
	}
	if d.Payees == nil || len(d.Payees.Slots) == 0 {
		return ""
	}
	at := max(d.Payees.FirstWrong(), 0)
	subject, payee := "It", d.Payees.Slots[at]
	if at > 0 {
		subject = "One of its backup pools"
	}
	whose := map[workload.Party]string{
		workload.PartyUnlisted: ", which the policy does not list",
		workload.PartyFormer:   ", which the policy no longer lists",
		workload.PartyHost:     ", which is the host's and not its owner's",
		workload.PartyCustomer: ", which is that of a customer who does not own it",
		workload.PartyStranger: ", which is not among its owner's allowed accounts",
	}
	text := fmt.Sprintf("%s is set to pay the account %q%s.", subject, payee.Account, whose[payee.Party])
	if d.AwaitsAdoption() {
		text += " Sluice leaves its pools alone until it is adopted."
	}
	return text
}
