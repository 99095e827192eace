package statuscmd

import (
	"slices"

	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
)

const (
	shownIncidents = 3
	// maxIncidentText is in bytes. An incident's text may end with a miner's output.
	maxIncidentText = 110
)

// addIncidentLines names the worst open incidents, which the server lists first. It adds nothing if none is open.
func addIncidentLines(l *output.Lines, all []*sluicev1.Incident) {
	open := slices.DeleteFunc(slices.Clone(all), func(i *sluicev1.Incident) bool { return i.GetSeverity() == incident.SeverityInfo })
	for _, i := range open[:min(len(open), shownIncidents)] {
		l.Add("incident", "%s (%s): %s", i.GetWhat(), i.GetSeverity(), workload.OneLine(i.GetText(), maxIncidentText))
	}
	if more := len(open) - shownIncidents; more > 0 {
		l.Add("incident", "and %d more: sluice incident list", more)
	}
}
