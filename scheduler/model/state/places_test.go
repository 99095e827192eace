package state

import (
	"testing"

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
