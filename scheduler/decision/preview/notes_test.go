package preview

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

func TestNotActedOn(t *testing.T) {
	for _, c := range []struct {
		text string
		want []string
	}{
		{"kind: Site\nname: s\nzone: UTC\npower: {cap: 1kW}\n", nil},
		{"kind: Site\nname: s\nzone: UTC\npower: {cap: 1kW}\nenergyQuota: {amount: 1MWh, per: month}\n", nil},
		{"kind: RoleBinding\nname: b\nrole: user\nsubjects: [ann]\nscope: {tenant: t}\n", nil},
		{"kind: RoleBinding\nname: b\nrole: user\nsubjects: [ann]\nscope: {site: s}\n", []string{"the whole document (a site is for operators alone)"}},
		{"kind: RoleBinding\nname: b\nrole: operator\nsubjects: [ann]\nscope: {site: s}\n", nil},
		{"kind: Feed\nname: f\nsources: [{value: 1}, {value: 2}]\ncurrency: USD\ngate: {stale: 1h, agree: 2}\n", nil},
		{"kind: Calendar\nname: c\nsite: s\nreduce: {to: 1kW}\nwindow: {hours: \"17:00-21:00\", notice: 10m, ramp: 2m}\n", nil},
		{"kind: Miner\nname: m\nprogram: /m\nsha256: " + strings.Repeat("ab", 32) + "\nalgorithms: [kawpow]\ndevices: [cuda]\nargs: [x]\napi: {path: /, hashrate: rate H/s}\n", nil},
	} {
		docs, err := config.Parse("x.yaml", []byte(c.text))
		if err != nil {
			t.Fatal(err)
		}
		if got := NotActedOn(docs[0]); !slices.Equal(got, c.want) {
			t.Errorf("%q: %v, want %v", c.text, got, c.want)
		}
	}
}
