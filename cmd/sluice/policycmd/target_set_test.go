package policycmd

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

func TestTargetFlagsMakeTheDocument(t *testing.T) {
	for text, flags := range map[string]targetFlags{
		"measure: devices\nof: owned\nuse: training\nmin: 20%":              {min: "20%", use: "training", measure: "devices"},
		"measure: power\nof: active\nuse: training\nmin: 200kW\nper: month": {min: "0.2 MW", use: "ai", per: "month"},
		"scope: {site: a, model: RTX 3080}\nmeasure: power\nof: active\nuse: mining\nmax: 60.5%\ntier: 2\nuntil: 2027-01-31": {
			max: "60.5 %", use: "mining", measure: "power", site: "a", model: "RTX 3080", tier: 2, until: "2027-01-31"},
	} {
		want, err := config.Parse("want", []byte("kind: Target\nname: t\n"+text))
		if err != nil {
			t.Fatal(err)
		}
		target, err := flags.buildTarget()
		if err != nil {
			t.Fatal(err)
		}
		if got := config.Render(config.Document{Kind: config.KindTarget, Name: "t", Target: target}); string(got) != string(config.Render(want[0])) {
			t.Errorf("got\n%swant\n%s", got, config.Render(want[0]))
		}
	}
}
