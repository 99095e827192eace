package state

import (
	"errors"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestANodeMovesByAnAdminsWord(t *testing.T) {
	s := New()
	s.Schema = Version11
	at := func(site workload.SiteName, hall workload.HallName, want bool) {
		t.Helper()
		c := NodeRegistered{Node: "n1", Site: site, Hall: hall}
		if err := s.CheckLocation(c); (err == nil) != want {
			t.Fatalf("at %s/%s: %v", site, hall, err)
		} else if want {
			s.applyNode(c)
		}
	}
	s.applyPlaced(NodePlaced{Node: "n1", Site: "north"})
	at("south", "air", false)
	at("north", "air", true)
	at("north", "water", false) // the word is used up
	s.applyPlaced(NodePlaced{Node: "n1", Site: "south", Hall: "oil"})
	at("north", "air", true) // until it is restarted
	at("south", "air", false)
	at("south", "oil", true)
	at("north", "air", false)
}

func TestARefusedMoveNamesBothPlaces(t *testing.T) {
	c := founded(t)
	moved := NodeRegistered{Node: "a", Site: "south", Hall: "h"}
	err, ok := errors.AsType[*workload.Error](c.s.CheckLocation(moved))
	if !ok {
		t.Fatal("got no refusal, want one")
	}
	expect.Equal(t, "text", err.Text, "node a belongs in site north, but its agent reports hall h of site south")
	expect.Equal(t, "the command in "+err.Next, strings.HasSuffix(err.Next, "sluice node move a --site south --hall h"), true)
	expect.NoError(t, c.s.CheckLocation(NodeRegistered{Node: "new", Site: "south"}))
}

func TestAPermissionToMoveBindsFromVersion11AndServesOnce(t *testing.T) {
	for version, want := range map[int]bool{Version10: false, Version11: true} {
		c := upgraded(t, version)
		c.s.Upgrade.From = Version10
		for _, node := range []workload.NodeID{"a", "b"} {
			c.do(Command{Placed: &NodePlaced{Node: node, Site: "south"}})
		}
		expect.Equal(t, "another site is refused", c.s.CheckLocation(NodeRegistered{Node: "b", Site: "west"}) != nil, want)
		c.replans(Command{Node: &NodeRegistered{Node: "b", Site: "south"}}, "b")
		expect.Equal(t, "permissions", c.s.Placed, map[workload.NodeID]NodePlaced{"a": {Node: "a", Site: "south"}})
	}
}
