package change

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestOnlyATargetThatIsNewAfterTheUpgradeGetsATotal(t *testing.T) {
	const file = "{kind: Target, name: t, use: mining, measure: devices, of: owned, max: 60%}"
	const note = "Target/t is a share of the devices that can mine"
	for version, want := range map[int]config.Total{state.Version16: "", state.Version17: config.TotalMiners} {
		name := fmt.Sprint("set under version ", version)
		s := state.New()
		s.Apply(1, state.Command{Raise: &state.SchemaRaised{To: version, New: true}})
		first, err := Parse(s.View(), "target.yaml", file, nil)
		expect.NoError(t, err)
		expect.Equal(t, name+": total", first.Edits[0].Put.Target.Total, want)
		expect.Equal(t, name+": the total is told", slices.Contains(first.Notes, note), want != "")

		store := state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: first.After}}
		expect.Equal(t, name+": needs version 17", store.Needs() == state.Version17, want != "")
		expect.Equal(t, name+": error", s.Apply(2, store).Error, "")
		s.Apply(3, state.Command{Raise: &state.SchemaRaised{To: state.Version17}})
		again, err := Parse(s.View(), "target.yaml", file, nil)
		expect.NoError(t, err)
		expect.Equal(t, name+": changes of the same file", len(again.Diff), 0)
	}
}

func TestATotalIsToldOnceFromTheDayThatItChanges(t *testing.T) {
	const target = "{kind: Target, name: t, use: mining, measure: devices, of: owned, total: miners, max: 60%%%s}"
	stored := viewOfGrid(t, fmt.Sprintf(target, ""))
	const toGPUs = "{from: 2030-03-01, use: mining, measure: devices, of: owned, total: gpus, max: 60%}"
	for steps, want := range map[string][]string{
		"{from: 2030-03-01, max: 50%}":             nil,
		toGPUs + ", {from: 2031-01-01, max: 50%}":  {"Target/t is a share of all GPUs from 2030-03-01"},
		strings.Replace(toGPUs, "2030", "2026", 1): {"Target/t is a share of all GPUs"},
	} {
		expect.Equal(t, steps, notesAbout(t, stored, fmt.Sprintf(target, ", schedule: ["+steps+"]"), "is a share of"), want)
	}
}
