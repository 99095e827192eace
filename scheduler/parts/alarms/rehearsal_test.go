package alarms

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/connect/notify"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/test/expect"
)

func TestARehearsalSendsAnIncidentOnceAndNoHarmlessOne(t *testing.T) {
	o := newOffice(t, notify.Warning)
	r := NewRehearsal(o.st, o.route)
	open := []incident.Incident{{Key: "a", Kind: incident.Hot, What: "rig/1"}, {Key: "b", Kind: incident.Hot, What: "rig/2", Harmless: true}}
	var got []string
	for wall := o.wall; wall < o.wall.Add(2*o.route.Every); wall = wall.Add(noticesEvery) {
		for _, m := range r.Poll(o.st, open, wall) {
			for _, n := range m.Notices {
				got = append(got, n.Title)
			}
		}
	}
	expect.Equal(t, "notices", got, []string{"rig/1: hot"})
}
