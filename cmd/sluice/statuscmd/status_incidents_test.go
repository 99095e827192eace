package statuscmd

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
)

func TestTheStatusNamesTheWorstIncidentsAndCountsTheOthers(t *testing.T) {
	var all []*sluicev1.Incident
	for _, what := range []string{"a", "harmless", "b", "c", "d", "e"} {
		all = append(all, &sluicev1.Incident{What: what, Severity: "warning", Text: "It is hot"})
	}
	all[1].Severity = "info"
	var out strings.Builder
	l := &output.Lines{Printer: &output.Printer{Out: &out}}
	addIncidentLines(l, all)
	l.Print()
	expect.Equal(t, "lines", out.String(), `incident  a (warning): It is hot
incident  b (warning): It is hot
incident  c (warning): It is hot
incident  and 2 more: sluice incident list
`)
}
