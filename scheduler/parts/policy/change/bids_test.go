package change

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestANewTenantLearnsWhetherItsJobsNeedBids(t *testing.T) {
	s := state.New()
	s.Apply(1, state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion, New: true}})
	for keys, want := range map[string]string{
		"fairShare: 2":               "need a bid; if it is your own team, set billing: internal",
		"billing: internal":          "need no bid: they pay nothing",
		"transferPrice: 2 USD/GPU-h": "need no bid: they pay its price",
		"billing: customer":          "need a bid",
		"guarantee: 2 GPU":           "without a bid pay nothing on its guarantee of 2 GPUs",
		"billing: customer, guarantee: 1 GPU, prices: [{guaranteed: 1 USD/GPU-h}]": "without a bid pay nothing on its guarantee of 1 GPU",
	} {
		docs, err := config.Parse("tenant.yaml", []byte("{kind: Tenant, name: lab, "+keys+"}"))
		expect.NoError(t, err)
		c := Change{After: config.NewSet(docs...)}
		c.noteBids(s.View())
		if len(c.Notes) != 1 || !strings.HasPrefix(c.Notes[0], "Tenant/lab: its jobs "+want) {
			t.Errorf("%s: got %q, want one note that its jobs %s", keys, c.Notes, want)
		}
	}
}

func TestAKnownTenantLearnsOnlyOfAChangedAnswer(t *testing.T) {
	v := viewWith(t, "{kind: Tenant, name: lab, billing: customer}")
	for keys, want := range map[string][]string{
		"lab, billing: customer, fairShare: 2": nil,
		"lab, billing: internal":               {"Tenant/lab: its jobs need no bid: they pay nothing, and go before mining"},
		"art, billing: customer":               {"Tenant/art: its jobs need a bid"},
		"default, fairShare: 2":                nil,
		"lab, billing: customer, guarantee: 1 GPU, borrow: 1 GPU": {
			"Tenant/lab: its jobs without a bid pay nothing on its guarantee of 1 GPU, as it has no price for GPUs in use; beyond that, its jobs need a bid"},
	} {
		expect.Equal(t, keys, notesAbout(t, v, "{kind: Tenant, name: "+keys+"}", ": its jobs"), want)
	}
}
