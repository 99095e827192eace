package config

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestEditsForBoard(t *testing.T) {
	const oldMAC, newMAC = "02:00:00:00:00:01", "02:00:00:00:00:02"
	spell := strings.NewReplacer("OLD", `"`+oldMAC+`"`, "NEW", `"`+newMAC+`"`, "OTHER", `"02:00:00:00:00:03"`)
	tenant := func(keys string) string { return "{kind: Tenant, name: acme, " + keys + "}" }
	site := func(keys string) string {
		return "{kind: Site, name: north, zone: UTC, power: {cap: 1MW}, " + keys + "}"
	}
	parse := func(text string) []Document {
		docs, err := Parse("p.yaml", []byte(spell.Replace(text)))
		expect.NoError(t, err)
		return docs
	}
	for name, tc := range map[string]struct {
		policy, want string // An empty want says that nothing changes.
		node         workload.NodeID
	}{
		"a contract":     {tenant("machines: [{macs: [OLD, OTHER]}]"), tenant("machines: [{macs: [NEW, OTHER]}]"), "n1"},
		"both in a list": {tenant("machines: [{macs: [OLD, NEW]}]"), tenant("machines: [{macs: [NEW]}]"), "n1"},
		"both in two entries": {tenant("machines: [{macs: [OLD]}, {site: north, macs: [NEW]}]"),
			tenant("machines: [{macs: [NEW]}]"), "n1"},
		"a later step": {tenant("machines: [{macs: [OLD]}], schedule: [{from: 2031-01-01, machines: [{macs: [OLD, OTHER]}]}]"),
			tenant("machines: [{macs: [NEW]}], schedule: [{from: 2031-01-01, machines: [{macs: [NEW, OTHER]}]}]"), "n1"},
		"a former owner":          {tenant("machines: [{macs: [OLD]}], schedule: [{from: 2020-01-01, noMachines: true}]"), "", "n1"},
		"another machine":         {tenant("machines: [{macs: [OTHER]}]"), "", "n1"},
		"a place that stays":      {tenant("machines: [{node: n1}]"), "", "n1"},
		"a place that it leaves":  {tenant("machines: [{node: n1}]"), tenant("machines: [{node: n1}, {macs: [NEW]}]"), "n2"},
		"an adoption in advance":  {site("adoptedMacs: [OTHER, OLD]"), site("adoptedMacs: [OTHER, NEW]"), "n1"},
		"only the spare is named": {site("adoptedMacs: [NEW]"), "", "n1"},
		"levels of control": {site("controlOf: [{macs: [NEW], control: full}, {macs: [OLD], control: watch}, {hall: a, control: power}]"),
			site("controlOf: [{macs: [NEW], control: watch}, {hall: a, control: power}]"), "n1"},
	} {
		old := Position{Site: "north", Node: "n1", Seat: workload.Seat{MAC: oldMAC}}
		next := Position{Site: "north", Node: tc.node, Seat: workload.Seat{MAC: newMAC}}
		set := NewSet(parse(tc.policy)...)
		got, want := "", ""
		for _, d := range set.EditsForBoard(old, next, "acme", "2030-01-01") {
			got += string(Render(d))
			expect.Equal(t, name+": edits that are left", len(set.With(Edit{Put: &d}).EditsForBoard(old, next, "acme", "2030-01-01")), 0)
		}
		if tc.want != "" {
			want = string(Render(parse(tc.want)[0]))
		}
		expect.Equal(t, name, got, want)
		expect.Equal(t, name+": the former policy is intact", set.Equal(NewSet(parse(tc.policy)...)), true)
	}
}
