package trends

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/scheduler/report/uptime"
	"github.com/sluice-project/sluice/test/expect"
)

func TestAnOutageIsRepeatedForAWeek(t *testing.T) {
	v := state.New()
	v.Outages = []state.ClusterOutage{{From: noon.Add(-time.Hour), Until: noon}}
	i, span, last := incident.OfOutage(v.Outages[0]), uptime.Span{From: noon.Add(-time.Hour), Until: noon}, noon.Add(storeOutagesFor)
	expect.Equal(t, "incidents", pastOutages(v, last),
		[]uptime.Incident{{Span: span, Key: i.Key, Kind: string(incident.Outage), Severity: i.Severity(), What: "cluster", Text: i.Text, Unpriced: true}})
	expect.Equal(t, "entries", outageEntries(v, last),
		[]uptime.Entry{{Span: span, Kind: uptime.EntryIncident, Key: i.Key, Title: "Cluster outage", Text: i.Text, Count: 1}})
	expect.Equal(t, "entries after that", outageEntries(v, last+1), nil)
}
