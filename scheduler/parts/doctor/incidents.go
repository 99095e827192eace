package doctor

import (
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload/display"
)

// checkClocksAndNotifications warns of incidents about node clocks and failed notifications, which no other check
// finds.
func (c Checkup) checkClocksAndNotifications(list []*sluicev1.Incident) {
	var clocks []string
	for _, i := range list {
		switch incident.Kind(i.GetKind()) {
		case incident.NodeClock:
			clocks = append(clocks, i.GetText())
		case incident.NotifyFailing:
			c.Warn("notifications", i.GetNext(), "%s", i.GetText())
		}
	}
	if len(clocks) > 0 {
		c.Warn("clocks", "fix NTP on the affected machine", "%s", display.FirstFew(clocks))
	}
}

// checkIncidents counts the open incidents by kind.
func (c Checkup) checkIncidents(list []*sluicev1.Incident) {
	var kinds []string
	n := map[string]int64{}
	for _, i := range list {
		if i.GetSeverity() == incident.SeverityInfo {
			continue
		}
		n[i.GetKind()]++
		if n[i.GetKind()] == 1 {
			kinds = append(kinds, i.GetKind())
		}
	}
	for i, kind := range kinds {
		kinds[i] = strconv.FormatInt(n[kind], 10) + " " + incident.Kind(kind).InWords()
	}
	if len(kinds) == 0 {
		c.OK("incidents", "none")
		return
	}
	c.Advise("incidents", "sluice incident list", "%s", strings.Join(kinds, ", "))
}
