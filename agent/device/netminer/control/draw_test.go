package control_test

import (
	"testing"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
	"github.com/sluice-project/sluice/test/expect"
)

// Power caps rely on the reported draw, so an emulator that reports another one would falsify their tests.
func TestAnEmulatedMinerReportsItsDraw(t *testing.T) {
	minertest.EachFamily(t, func(b *minertest.Bench) {
		reported := b.Apply(control.Wake()).Report.Power
		if reported == nil { // Stock Antminers have no power sensor.
			return
		}
		_, _, watts, _ := b.Model.Seen()
		expect.Equal(b.T, "the reported watts", reported.Watts, watts)
	})
}
