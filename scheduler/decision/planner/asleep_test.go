package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestASleepingMinerKeepsItsOrderOnlyWhereEnergyIsRationed(t *testing.T) {
	quota := quotaSite("900kWh", "day")
	for name, c := range map[string]struct {
		policy []string
		edit   func(*state.Device)
		aside  bool
		watts  int64 // The site counts them as asleep.
	}{
		"a plain tariff":               {nil, nil, false, 0},
		"a quota":                      {[]string{quota}, nil, true, 2980},
		"a demand charge":              {[]string{peakDoc("0.01")}, nil, true, 2980},
		"a quota and a ban":            {[]string{quota, noMining}, nil, false, 0},
		"a quota and an order to rest": {[]string{quota}, func(d *state.Device) { d.Assigned = workload.Use{Kind: workload.Parked} }, false, 0},
		"a quota and a silent node":    {[]string{quota}, func(d *state.Device) { d.Use.Kind = workload.Unknown }, true, 0},
	} {
		w := newWorld(t)
		w.node("n1", "north", "a1", 1)
		w.run()
		w.set(c.policy...)
		w.patchDevice("n1/0", func(d *state.Device) {
			d.SetCondition(workload.FaultAsleep, "")
			if c.edit != nil {
				c.edit(d)
			}
		})
		as := w.composed().excluded
		_, aside := as.fixed["n1/0"]
		expect.Equal(t, name+": keeps its order", aside, c.aside)
		expect.Equal(t, name+": watts asleep", as.asleepWatts["north"], c.watts)
	}
}
