package faultsim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/api"
)

func TestASiteWithoutATariffBlocksNoQuoteAtAnother(t *testing.T) {
	s := newScenario(t, 1)
	s.addNode("n1", s.north("cap: 1MW"), "", g1.simulated())
	s.addNode("n2", s.addSite("depot"), "", a1.simulated())
	s.start()
	s.playFor(time.Minute)
	inquire(s.world, api.Operator.PriceRent, &sluicev1.PriceRentRequest{Hours: 1})
	s.check()
}
