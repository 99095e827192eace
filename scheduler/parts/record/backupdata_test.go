package record

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnUpgradeAddsNoDataToBackups(t *testing.T) {
	for name, c := range map[string]struct {
		founded int
		setting *bool
		want    bool
	}{
		"a new cluster":             {state.Version16, nil, true},
		"a new one that declines":   {state.Version16, new(false), false},
		"an upgraded cluster":       {state.Version15, nil, false},
		"an upgraded one that asks": {state.Version15, new(true), true},
	} {
		s := state.New()
		s.Founded, s.Schema = c.founded, state.SchemaVersion
		expect.Equal(t, name, BackupPlan{Data: c.setting}.holdsData(s.View()), c.want)
	}
}

func TestOnlyACopyThatWasCutShortKeepsItsCopiedTrees(t *testing.T) {
	copied, gone, open := workload.Tree{Dir: "copied"}, workload.Tree{Dir: "gone"}, workload.Tree{Dir: "open"}
	for cutShort, want := range map[bool]map[workload.Tree]bool{true: {copied: true}, false: {}} {
		p := copyProgress{settled: map[workload.Tree]bool{copied: true, gone: true}, gone: map[workload.Tree]bool{gone: true}, cutShort: cutShort}
		expect.Equal(t, "whole with a lost tree", p.isWhole(), false)
		p.restart([]workload.Tree{copied, gone, open})
		expect.Equal(t, "progress", p, copyProgress{settled: want, gone: map[workload.Tree]bool{}})
		p.cutShort = cutShort
		expect.Equal(t, "whole without one", p.isWhole(), !cutShort)
	}
}
