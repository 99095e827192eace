package faultsim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestALinkStaysUsedUnderANewLeader(t *testing.T) {
	s := newScenario(t, 1)
	s.addNode("n1", s.north("cap: 1MW"), "", g1.simulated())
	s.start()
	s.playUntil(30 * time.Second)
	link := state.BearerIssued{ID: "link", Hash: "h", Name: "ann", Roles: []string{"admin"}, Expires: s.wall().Add(time.Hour), Link: true}
	s.commit(state.Command{Bearer: &link})
	for _, browser := range []string{"phone", "laptop"} {
		s.try(state.Command{Bearer: &state.BearerIssued{ID: browser, Hash: "h", Name: "ann", Roles: link.Roles, FromLink: link.ID}})
		s.lose()
		s.replace()
		s.playFor(30 * time.Second)
	}
	expect.Equal(t, "the phone's link", s.view().Bearers["phone"].FromLink, link.ID)
	expect.Equal(t, "tokens", len(s.view().Bearers), 1)
}
