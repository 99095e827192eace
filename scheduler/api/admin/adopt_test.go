package admin

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnAdoptionTakesOnlyWaitingMachinesAndNoneIfOneHidesItsOwner(t *testing.T) {
	v := state.New()
	for slot, payees := range []*state.Payees{{Protected: true, Wanted: true}, {Adopted: true}, {Protected: true, Wanted: true, Anonymous: true}} {
		d := state.Device{Device: workload.Device{ID: workload.NewDeviceID("rig", slot)}, Payees: payees}
		d.SetCondition(workload.FaultLoginRefused, "")
		v.Devices.Put(d.ID, d)
	}
	for names, want := range map[string]string{
		"rig/0-1": "[rig/0] <nil>",
		"rig/1":   "[] no such machine awaits its adoption, so nothing was changed",
		"rig/0-2": "[] rig/2 refuses the login that would show its MAC, so it may be a customer's; nothing was adopted",
		"rig/2":   "[] rig/2 refuses the login that would show its MAC, so it may be a customer's; nothing was adopted",
		"rig/3":   "[] there is no device rig/3",
	} {
		ids, err := awaitingAdoption(v, []string{names})
		expect.Equal(t, names, fmt.Sprint(ids, " ", err), want)
	}
}
