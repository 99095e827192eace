package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAMachineHidesItsOwnerIfItRefusesTheLoginThatShowsItsMAC(t *testing.T) {
	for name, tc := range map[string]struct {
		edit func(*Device)
		want bool
	}{
		"its miner was refused": {func(*Device) {}, true},
		"its node was refused": {func(d *Device) {
			d.Failed = nil
			d.SetCondition(workload.FaultLoginRefused, "")
		}, true},
		"another failure":    {func(d *Device) { d.Failed = &Failure{} }, false},
		"it shows its MAC":   {func(d *Device) { d.Seat.MAC = payeeMAC }, false},
		"its owner is plain": {func(d *Device) { d.Payees.Anonymous = false }, false},
		"it has no pools":    {func(d *Device) { d.Payees = nil }, false},
	} {
		d := Device{Payees: &Payees{Anonymous: true}, Failed: &Failure{Quit: workload.Quit{Refused: workload.LoginRefused}}}
		tc.edit(&d)
		expect.Equal(t, name, d.HidesItsOwner(), tc.want)
	}
}

func TestAnAdoptionEndsEveryQuestionAboutAMachine(t *testing.T) {
	d := asicWith("old.1")
	d.Seat.MAC = ""
	c := founded(t, payeePolicy{owner: "bolt"}.documents()...).withASIC(d)
	flags := func() []bool {
		p := c.payees()
		return []bool{p.Adopted, p.Protected, p.Wanted, p.Unclaimed, p.Anonymous}
	}
	expect.Equal(t, "adopted, protected, wanted, unclaimed, anonymous", flags(), []bool{false, true, true, true, true})
	ids := []workload.DeviceID{"n1/0"}
	expect.Equal(t, "the preview", c.s.ReplacedByAdoption(ids).Lines(), []string{`Sluice will replace the account "old" with "me" on 1 machine`})
	c.do(Command{Adopt: &DevicesAdopted{Devices: ids}})
	expect.Equal(t, "the same after the adoption", flags(), []bool{true, false, false, false, false})
}

func TestAMissingMACHidesAnOwnerOnlyIfContractsNameMACs(t *testing.T) {
	d := asicWith("me.1")
	d.Seat.MAC = ""
	c := founded(t, append(payeePolicy{}.documents(), "{kind: Tenant, name: bolt, machines: [{site: north, node: other}]}")...).withASIC(d)
	expect.Equal(t, "adopted", c.payees().Adopted, true)
}
