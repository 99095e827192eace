package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyARecentStopOfAStandaloneMinerForACapMayYetBeRefused(t *testing.T) {
	margin := workload.Why(workload.CodeCap, workload.FigKeptFreeForMinersThatMayNotObey.Of(3000))
	for name, c := range map[string]struct {
		edit              func(*state.Device)
		unsure, forMargin bool
	}{
		"a stop with a margin":  {func(*state.Device) {}, true, true},
		"a stop without one":    {func(d *state.Device) { d.Reason.Figures = nil }, true, false},
		"a settled stop":        {func(d *state.Device) { d.AssignedAt = start - settleTime }, false, true},
		"a stop for a price":    {func(d *state.Device) { d.Reason.Code = workload.CodePrice }, false, false},
		"a miner that disobeys": {func(d *state.Device) { d.Defies.Cause = workload.NoAnswer }, true, false},
		"one with another reason": {func(d *state.Device) {
			d.Defies.Cause = workload.NoAnswer
			d.Reason.Code = workload.CodeUnhealthy
		}, true, false},
		"a GPU":                  {func(d *state.Device) { d.Driver = "nvml" }, false, true},
		"one that has not mined": {func(d *state.Device) { d.Left = "" }, false, true},
		"one that mines again":   {func(d *state.Device) { d.Assigned.Kind = workload.Mining }, false, false},
	} {
		d := state.Device{Assigned: workload.Use{Kind: workload.Parked}, AssignedAt: start, Left: "BTC", Reason: margin}
		d.Driver = workload.DriverNetMiner
		c.edit(&d)
		expect.Equal(t, name, []bool{mayYetRefuse(&d, start), restsForMargin(&d)}, []bool{c.unsure, c.forMargin})
	}
}

func TestOnlyAParkedDeviceRestsForACapOrACurtailment(t *testing.T) {
	for name, c := range map[string]struct {
		policy string
		use    workload.UseKind
		code   workload.Code
		want   bool
	}{
		"for the site's cap":           {southSite, workload.Parked, workload.CodeCap, true},
		"for a price":                  {southSite, workload.Parked, workload.CodePrice, false},
		"for a price, while curtailed": {curtail("9kW"), workload.Parked, workload.CodePrice, true},
		"mining, while curtailed":      {curtail("9kW"), workload.Mining, workload.CodeCap, false},
	} {
		w := worldOfG1(t, 1, c.policy)
		d := w.s.Devices.At("n1/0")
		d.Assigned.Kind = c.use
		d.Reason.Code = c.code
		_, rests := w.composed().sites.parkedUnder(&d)
		expect.Equal(t, name, rests, c.want)
	}
}
