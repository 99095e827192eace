package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
)

func TestNewSortsOfTargetWaitForTheRaise(t *testing.T) {
	for keys, want := range map[string]int{
		"of: owned, min: 20%":                                 Version4,
		"of: owned, min: 0 GPUs":                              Version13,
		"of: owned, glide: [{date: 2027-01-01, min: 4 GPUs}]": Version13,
		"of: owned, min: 20%, per: month":                     Version13,
		"of: owned, min: 20%, total: devices":                 Version13,
		"min: 20%":                                            Version13,
	} {
		docs, err := config.Parse("t.yaml", []byte("{kind: Target, name: t, use: training, measure: devices, "+keys+"}"))
		if err != nil {
			t.Fatal(err)
		}
		if got := (Command{Policy: &PolicyChanged{Documents: config.NewSet(docs...)}}).Needs(); got != want {
			t.Errorf("%s: got version %d, want %d", keys, got, want)
		}
	}
}

func TestMissesAddUpByLimitWithTheLongestFirst(t *testing.T) {
	old := []TargetMiss{{Limit: "cap", Millis: 5}, {Limit: "ban", Millis: 3}}
	got := AddMiss(old, TargetMiss{Limit: "ban", Millis: 4})
	expect.Equal(t, "overtaken", got, []TargetMiss{{Limit: "ban", Millis: 7}, {Limit: "cap", Millis: 5}})
	got = AddMiss(old, TargetMiss{Limit: "cap", Millis: 1})
	expect.Equal(t, "longer", got, []TargetMiss{{Limit: "cap", Millis: 6}, {Limit: "ban", Millis: 3}})
}
