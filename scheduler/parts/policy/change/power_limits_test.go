package change

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func changeTo(t *testing.T, v *state.View, text string) Change {
	docs, err := config.Parse("p.yaml", []byte(text))
	expect.NoError(t, err)
	after := config.NewSet(docs...)
	return Change{After: after, Diff: config.Diff(v.Policy, after)}
}

func TestAPowerLimitOutsideTheDriversRangeIsRefused(t *testing.T) {
	v := state.New()
	for i, limits := range []workload.PowerRange{{Min: 150, Max: 450}, {Fixed: true}} {
		id := workload.NewDeviceID("rig", i)
		v.Devices.Put(id, state.Device{Device: workload.Device{ID: id, Kind: workload.GPU, Model: "card", PowerRange: limits}})
	}
	v.Nodes.Put("rig", state.Node{Devices: []workload.DeviceID{"rig/0", "rig/1"}})
	const place, outside = "DeviceProfile/card: tuning[0].powerLimit: ", " W is outside the range of rig/0, which takes caps from 150 W to 450 W"
	for entry, want := range map[string]string{
		"device: rig/0, powerLimit: 150W": "",
		"device: rig/0, powerLimit: 450W": "",
		"device: rig/0, powerLimit: 149W": place + "149" + outside,
		"device: rig/0, powerLimit: 451W": place + "451" + outside,
		"device: rig/1, powerLimit: 280W": place + "the driver of rig/1 takes no power limit",
		"device: rig/9, powerLimit: 900W": "",
		"device: rig/0, powerCap: 100W":   "",
		"powerLimit: 280W":                "",
		"powerLimit: 280kW":               place + "280000" + outside,
	} {
		c := changeTo(t, v, "{kind: DeviceProfile, model: card, measure: true, tuning: [{"+entry+"}]}")
		got := ""
		if err := c.checkPowerLimits(v); err != nil {
			got = err.Error()
		}
		expect.Equal(t, entry, got, want)
	}
}

func TestACurtailmentNamesItsMarginInANewCluster(t *testing.T) {
	v := state.New()
	v.Schema = state.SchemaVersion
	v.Devices.Put("hall/0", state.Device{Site: "main", Device: workload.Device{ID: "hall/0", Kind: workload.ASIC, Model: "Antminer S21"}})
	const note = "Override/call: the power draw of 1 machine is estimated, so Sluice keeps 5 % of it free below the cap; " +
		"a live meter, or modes in their DeviceProfile, ends that margin"
	for founded, want := range map[int][]string{state.Version16: nil, state.Version17: {note}} {
		v.Founded = founded
		c := changeTo(t, v, "{kind: Override, name: call, scope: {site: main}, power: {to: 29kW}, reason: grid}")
		c.noteEstimateMargin(v)
		expect.Equal(t, "notes", c.Notes, want)
	}
}

func TestAStoredPowerLimitBlocksNoOtherChange(t *testing.T) {
	const profile = "{kind: DeviceProfile, model: card, measure: true, tuning: [{%s}]}"
	v := viewWith(t, fmt.Sprintf(profile, "device: rig/0, powerLimit: 500W"))
	for id, model := range map[workload.DeviceID]workload.ModelName{"rig/0": "card", "rig/1": "card", "rig/2": "other"} {
		v.Devices.Put(id, state.Device{Device: workload.Device{ID: id, Kind: workload.GPU, Model: model, PowerRange: workload.PowerRange{Max: 450}}})
	}
	v.Nodes.Put("rig", state.Node{Devices: []workload.DeviceID{"rig/0", "rig/1", "rig/2"}})
	for entry, refused := range map[string]bool{
		"device: rig/0, powerLimit: 500W, fan: 50%": false,
		"device: rig/0, powerLimit: 501W":           true,
		"device: rig/1, powerLimit: 500W":           true,
		"device: rig/2, powerLimit: 500W":           false,
	} {
		_, err := Parse(v, "", fmt.Sprintf(profile, entry), nil)
		if (err != nil) != refused {
			t.Errorf("%s: got %v, want a refusal: %t", entry, err, refused)
		}
	}
}
