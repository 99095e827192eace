package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestTheOutboxChangesEntryByEntry(t *testing.T) {
	c := newCluster(t)
	change := func(routes map[string]*Route) {
		c.replans(Command{Incidents: &IncidentsChanged{Outbox: &OutboxChanged{Routes: routes}}})
	}
	change(map[string]*Route{"mail": {Sent: 1}, "chat": {Sent: 2}})
	change(map[string]*Route{"chat": nil})
	expect.Equal(t, "routes", c.s.Outbox.Routes, map[string]Route{"mail": {Sent: 1}})
	change(map[string]*Route{"mail": nil})
	expect.Equal(t, "emptied", c.s.Outbox, Outbox{})
}
