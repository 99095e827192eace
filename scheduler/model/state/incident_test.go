package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// The log decides who owns an incident. The first of two people gets it, anybody may drop it, and the
// ownership ends with the incident.
func TestIncidentsHaveOneOwner(t *testing.T) {
	s := New()
	n := uint64(0)
	apply := func(actor string, at workload.Instant, c Command) error {
		n++
		c.Version, c.Actor, c.At = SchemaVersion, actor, at
		return s.Apply(n, c).Err()
	}
	take := func(actor, note string, drop bool) error {
		return apply(actor, 2000, Command{Taken: &IncidentTaken{Key: "feed/btc", Note: note, Drop: drop}})
	}
	changed := func(at workload.Instant, begun, ended []string) {
		if err := apply("scheduler", at, Command{Incidents: &IncidentsChanged{Begun: begun, Ended: ended}}); err != nil {
			t.Fatal(err)
		}
	}
	changed(1000, []string{"site/a", "feed/btc", "feed/btc"}, nil)
	changed(1500, []string{"feed/btc"}, []string{"other"})
	if err := take("ann", "asked them", false); err != nil {
		t.Fatal(err)
	}
	before := s.View()
	if err := take("bob", "", false); workload.KindOf(err) != workload.Conflict || workload.NextOf(err) == "" {
		t.Errorf("bob takes ann's: %v", err)
	}
	if i, _ := s.Incident("feed/btc"); i != (Incident{Key: "feed/btc", Since: 1000, Owner: "ann", Note: "asked them", Taken: 2000}) || len(s.Incidents) != 2 {
		t.Errorf("%+v of %+v", i, s.Incidents)
	}
	if err := take("bob", "", true); err != nil {
		t.Fatal(err)
	}
	if err := take("bob", "", false); err != nil {
		t.Fatal(err)
	}
	if i, _ := before.Incident("feed/btc"); i.Owner != "ann" {
		t.Errorf("an older view says %+v", i)
	}
	changed(3000, nil, []string{"feed/btc"})
	changed(4000, []string{"feed/btc"}, nil)
	if i, _ := s.Incident("feed/btc"); i != (Incident{Key: "feed/btc", Since: 4000}) {
		t.Errorf("when it comes again it is %+v", i)
	}
}

func TestAnIncidentIsTakenBeforeItIsLoggedAndBeginsAgainWithoutAnOwner(t *testing.T) {
	c := newCluster(t)
	for _, note := range []string{"first", "second"} {
		c.do(Command{Actor: "ann", Taken: &IncidentTaken{Key: "k", Note: note}})
	}
	expect.Equal(t, "taken", c.s.Incidents, []Incident{{Key: "k", Since: c.at, Owner: "ann", Note: "second", Taken: c.at}})
	c.do(Command{Incidents: &IncidentsChanged{Ended: []string{"k"}, Begun: []string{"", "k"}}})
	expect.Equal(t, "begun again", c.s.Incidents, []Incident{{Key: "k", Since: c.at}})
}
