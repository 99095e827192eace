package faultsim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
)

// A model's tuning reaches no customer. The last change follows the advice of the note.
func TestAPreviewNamesTheCustomerWhoseMachinesGetAPowerLimit(t *testing.T) {
	const (
		low  = "{algorithm: sha256d, hashrate: 95TH/s, power: 2400W, powerCap: 2400W}"
		high = "{algorithm: sha256d, hashrate: 100TH/s, power: 3000W}"
	)
	for _, c := range []struct {
		keys                string
		wantOwn, wantHosted int
	}{
		{"measure: true, tuning: [{powerCap: 2400W}]", 1, 0},
		{"measure: true, tuning: [{device: hall/1, powerCap: 2400W}, {device: hall/2, powerCap: 2400W}]", 0, 2},
		{"modes: [" + low + ", " + high + "]", 1, 2},
		{"measure: true, tuning: [{device: hall/0, powerCap: 2400W}]", 1, 0},
		{"modes: [" + high + ", " + low + "]", 1, 0},
	} {
		t.Run(c.keys, func(t *testing.T) {
			shared, own, hosted := sharedHall(t, 1, 2, "10MW/min")
			h := previewHall{shared}
			h.start()
			h.playFor(12 * time.Minute)
			plan, req := h.preview("{kind: DeviceProfile, model: a1, idle: 20W, " + c.keys + "}")
			h.apply(req)
			h.playFor(15 * time.Minute)
			expect.Equal(t, "limited machines of the host and the customer", []int{countLimited(own), countLimited(hosted)}, []int{c.wantOwn, c.wantHosted})
			named := slices.ContainsFunc(plan.Notes, func(note string) bool {
				return strings.Contains(note, "2400W") && strings.Contains(note, "2 machines of acme")
			})
			expect.Equal(t, fmt.Sprintf("the owner is named in %q", plan.Notes), named, c.wantHosted > 0)
		})
	}
}

func TestAMachineThatJoinsAContractLosesItsModelsTuning(t *testing.T) {
	for cluster, want := range map[string]int{"": 0, ", behaveAs: preview-8": 1} {
		t.Run("cluster"+cluster, func(t *testing.T) {
			h := newMiningHall(t, 1, hallSpec{asics: stockASIC.times(2), power: 0.04})
			own, sold := h.asics.machines[:1], h.asics.machines[1:]
			sold[0].device.Seat.MAC = brokenBoard
			h.write("{kind: Cluster, name: default, currency: USD" + cluster + "}")
			h.write("{kind: DeviceProfile, model: a1, idle: 20W, measure: true, tuning: [{powerCap: 2400W}]}")
			h.start()
			h.playFor(15 * time.Minute)
			expect.Equal(t, "limited machines before the contract", countLimited(h.asics.machines), 2)
			h.write(contractFor(brokenBoard))
			h.playFor(15 * time.Minute)
			expect.Equal(t, "limited machines of the host and the customer", []int{countLimited(own), countLimited(sold)}, []int{1, want})
			expect.Equal(t, "the customer's machine hashes", sold[0].hashes(), true)
		})
	}
}

// countLimited counts the machines whose process has a power limit.
func countLimited(machines []*machine) (n int) {
	for _, m := range machines {
		n += valueIf(m.busy() && m.proc.run.Mine.PowerCap > 0, 1, 0)
	}
	return n
}
