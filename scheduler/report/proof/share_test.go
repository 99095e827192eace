package proof

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/audit"
	"github.com/sluice-project/sluice/workload"
)

func TestAShareIsProvenByTheDevicesThatWork(t *testing.T) {
	docs, err := config.Parse("p", []byte("kind: Site\nname: north\nzone: UTC\npower: {halls: [{name: a}]}\n---\nkind: Target\nname: heat\nscope: {site: north}\nmeasure: devices\nof: owned\nuse: mining\nmin: 60%\n"))
	if err != nil {
		t.Fatal(err)
	}
	holds := InForce(config.NewSet(docs...), noon, nil)
	if len(holds) != 1 || holds[0].Kind != Share {
		t.Fatalf("%+v", holds)
	}
	uses := map[rune]workload.UseKind{'m': workload.Mining, 'p': workload.Parked, 'd': workload.Draining, '?': workload.Unknown}
	for _, c := range []struct{ looks, verdict, row string }{ // the devices, every 20 s
		{"mmmpp mmmm? mmmmm", "kept", "60,60,3,5"},
		{"ddddp mmmdp mmmmp", "kept after 20 s", "60,0,0,5"},
		{"mmmpp mmppp mmmpp", "not kept: outside the bound for 20 s after it had been reached", "60,40,2,5"},
		{"?? ?? ??", "not kept: never within the bound", "60,0,0,0"},
	} {
		var r Recorder
		at := noon
		for look := range strings.FieldsSeq(c.looks + " m") {
			census := Census{Target: docs[1].Target}
			for _, use := range look {
				census.Add(&state.Device{Site: "north", Device: workload.Device{Kind: workload.ASIC, Health: workload.Healthy}, Use: workload.Use{Kind: uses[use]}})
			}
			r.Look(at, day, []Sample{{Place: holds[0].Place, Watts: 9000, Count: census.Count()}}, holds)
			at += 20_000
		}
		report, _ := Plan(Call{Steps: []Edge{{Subject: holds[0].Subject, Terms: holds[0].Terms, At: noon}}, Until: noon + minute}, at, 1)
		report.Measure(of(r.Take(true)))
		var last []string
		for _, row := range report.Cells(Origin{Orders: make([]audit.Entry, 1)}) {
			for i := len(row) - 4; len(row) > 4 && row[0].Text == "during" && i < len(row); i++ {
				last = append(last, row[i].Text)
			}
		}
		if got := strings.Join(last, ","); report.Verdict() != c.verdict || got != c.row {
			t.Errorf("%s: %s with the row %s", c.looks, report.Verdict(), got)
		}
	}
}
