package api

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

func TestTheDaysAheadListEachDutyWithItsCost(t *testing.T) {
	f, op := hourly(t)
	f.apply(noonBan + "---\nkind: Calendar\nname: called\nreduce: {to: 1MW}\ncalls: {count: 1, pay: 7 USD/call}\ndates: [\"2026-01-05 10:00-11:30\", \"2026-09-22 01:00-03:00\"]\n" +
		"---\nkind: Calendar\nname: over\nforbids: [mine]\nuntil: 2026-09-20\n")
	ctx := as(t, "ann", identity.Admin)
	m, err := op.GetObligations(ctx, &sluicev1.GetObligationsRequest{Days: 1})
	if err != nil || len(m.GetCosts()) != 2 {
		t.Fatal(m, err)
	}
	var got []string
	for _, x := range m.GetObligations() {
		got = append(got, fmt.Sprint(x.GetDocument(), " ", workload.Instant(x.GetFromMs()).Time().Format("15:04"), " ", x.GetWhat(), " ", x.GetUntilMs() == 0))
	}
	if want := []string{"Calendar/noon 14:15 ban false", "Calendar/called 01:00 cap false", "Calendar/noon 10:00 ban true"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	wantUSD(t, "a call that binds nothing", m.GetCosts()[0].GetCost(), -7)
	wantUSD(t, "the ban", m.GetCosts()[1].GetCost(), noonCost)
	if n := m.GetAllowances(); len(n) != 1 || n[0].GetCalls() != 2 || n[0].GetCalledMs() != 210*60_000 {
		t.Error(n)
	}
	list, err := op.ListPolicies(ctx, &sluicev1.ListPoliciesRequest{Kind: "Calendar"})
	for _, p := range list.GetPolicies() {
		if (p.GetEndedMs() != 0) != (p.GetName() == "over") || (p.GetBeginsMs() != 0) != (p.GetName() == "called") {
			t.Error(p)
		}
	}
	if len(list.GetPolicies()) != 3 {
		t.Error(list, err)
	}
	for _, bad := range []*sluicev1.GetObligationsRequest{{Days: 32}, {Days: -1}, {Site: "nowhere"}} {
		if _, err := op.GetObligations(ctx, bad); err == nil {
			t.Errorf("%v is answered", bad)
		}
	}
}
