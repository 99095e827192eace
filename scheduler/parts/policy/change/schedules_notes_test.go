package change

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestNotesOnATenantsSchedule(t *testing.T) {
	const pattern = "withdraws|applies from now|none of its jobs|guarantee holds"
	const noJobs = ", none of its jobs can start while it has no guarantee, and running jobs continue; set borrow to let it use free GPUs"
	// Today is 2027-01-01.
	const past, today, coming = "{from: 2026-06-01, guarantee: 2 GPU}", "{from: 2027-01-01, guarantee: 3 GPU}", "{from: 2030-03-01, guarantee: 4 GPU}"
	for name, c := range map[string]struct{ before, after, keys, want string }{
		"a step of today":              {"", today, "", ""},
		"a known past step":            {past, past + ", " + coming, "", ""},
		"a superseded step goes":       {past + ", " + today, today, "", ""},
		"the step in force goes":       {past + ", " + coming, coming, "", "this withdraws its step of 2026-06-01"},
		"one of two coming steps goes": {coming + ", {from: 2031-01-01, borrow: 1 GPU}", coming, "", "this withdraws its step of 2031-01-01"},
		"a late guarantee": {"", past, "", "its step of 2026-06-01 applies from now on; to bill the guarantee for the hours since then: " +
			"sluice report reprice --tenant lab --from 2026-06-01 --reason TEXT"},
		"a late limit": {"", "{from: 2026-06-01, borrow: 2 GPU}", "",
			"its step of 2026-06-01 applies from now on; the hours since then stay as they were recorded"},
		"a quota ends once":  {"", "{from: 2030-03-01, guarantee: 0 GPU}, {from: 2031-01-01, borrow: 0 GPU}", "", "from 2030-03-01" + noJobs},
		"prices of today":    {"", "", "prices: [{from: 2027-01-01, gpu: 2 USD/GPU-h}]", ""},
		"a price until then": {"", "", "transferPrice: 1 USD/GPU-h, prices: [{from: 2030-03-01, gpu: 2 USD/GPU-h}]", ""},
		"prices with the guarantee": {"", "{from: 2027-01-01, guarantee: 0 GPU, borrow: 1 GPU}, " + coming, "prices: [{from: 2030-03-01, gpu: 2 USD/GPU-h}]",
			""},
	} {
		lab := func(steps, keys string) string {
			return strings.Replace("{kind: Tenant, name: lab, guarantee: 1 GPU, schedule: ["+steps+"], "+keys+"}", "schedule: [], ", "", 1)
		}
		got := notesAbout(t, viewOfGrid(t, lab(c.before, "")), lab(c.after, c.keys), pattern)
		expect.Equal(t, name, strings.TrimPrefix(strings.Join(got, "\n"), "Tenant/lab: "), c.want)
	}
}

func TestATargetThatKeepsOrLacksTodaysTermsGetsNoWarning(t *testing.T) {
	const target = "{kind: Target, name: ai, measure: power, use: training, %s}"
	for _, keys := range [][2]string{
		{"min: 20%", "min: 30%, from: 2027-01-01"},
		{"min: 20%, from: 2027-01-01", "min: 30%"},
		{"min: 20%, from: 2030-04-01", "min: 30%, from: 2030-04-01"},
		{"min: 20%, from: 2030-04-01", "min: 10%, schedule: [{from: 2030-04-01, min: 20%}]"},
		{"min: 20%, schedule: [{from: 2027-01-01, min: 25%}]", "min: 25%"},
	} {
		v := viewOfGrid(t, fmt.Sprintf(target, keys[0]))
		expect.Equal(t, keys[1]+" over "+keys[0], notesAbout(t, v, fmt.Sprintf(target, keys[1]), "replaces|ends at once|withdraws"), nil)
	}
}

func TestAStepThatMakesACustomersMachinesTheHostsIsAnnounced(t *testing.T) {
	const ends = "schedule: [{from: 2030-02-01, borrow: 1 GPU}, {from: 2030-03-01, noMachines: true}]"
	const buyer = "\n---\n{kind: Tenant, name: cole, prices: [{energy: 0.07 USD/kWh}], schedule: [{from: 2030-03-01, machines: [{node: a}]}]}"
	v := hostingView(t, "full", "")
	expect.Equal(t, "an end", notesAbout(t, v, acmeWith(ends), "as yours"),
		[]string{"Tenant/acme: from 2030-03-01, Sluice treats 3 machines of this customer as yours; unplug them by then, unless you have bought them"})
	expect.Equal(t, "a sale", notesAbout(t, v, acmeWith(ends)+buyer, "as yours"), nil)
}
