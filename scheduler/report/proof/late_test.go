package proof

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestOnlyANewCallIsDatedBack(t *testing.T) {
	call := []string{callFrom(-60, "r")}
	ended := []string{strings.Replace(call[0], "reason", fmt.Sprintf("until: %q, reason", stamp(0)), 1)}
	calendar := func(keys string) []string {
		return []string{"{kind: Calendar, name: c, site: north, reduce: {to: 1kW}, " + keys + "}"}
	}
	const paid = `calls: {pay: 9 USD/call}, dates: ["2028-02-29 11:00-11:30", "2028-02-29 11:59-12:10"]`
	for name, c := range map[string]struct {
		first, second []string
		want          string
	}{
		"an open call":             {call, call, "from -60"},
		"one that is over":         {ended, ended, "from -60, end 0"},
		"a new reason":             {call, []string{callFrom(-60, "other")}, "from -60, from 10"},
		"an earlier start":         {call, []string{callFrom(-90, "r")}, "from -60, from 10"},
		"a call brought forward":   {[]string{callFrom(60, "r")}, call, "from -60"},
		"a calendar's call":        {calendar(`calls: {pay: 9 USD/call}, dates: ["2028-03-09 11:00-11:30"]`), calendar(paid), "from -60, end 600"},
		"a calendar without calls": {nil, calendar(`dates: ["2028-02-29 11:59-12:10"]`), "from 10, end 600"},
	} {
		expect.Equal(t, name, timesOf(edgesOf(t, edition{0, c.first}, edition{10, c.second})), c.want)
	}
	expect.Equal(t, "at a new site", timesOf(follow(t, plainSite+"\n---\n"+call[0])), "from 0")
}
