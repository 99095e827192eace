package config

import (
	"slices"
	"testing"
	_ "time/tzdata"

	"github.com/sluice-project/sluice/test/expect"
)

func TestATenantsTermsFromADayOn(t *testing.T) {
	nova := scheduledPolicy(t, steppedTenant).Tenant("nova")
	for day, want := range map[Date][]int{"2030-03-31": {9, 2, 4}, "2030-04-01": {2, 4}, "2030-05-01": {4}} {
		var got []int
		for _, terms := range nova.From(day) {
			got = append(got, terms.Guarantee)
		}
		expect.Equal(t, string(day)+": guarantees", got, want)
		expect.Equal(t, string(day)+": the largest", nova.MaxGuarantee(day), slices.Max(want))
		expect.Equal(t, string(day)+": dated", nova.On(day).HasDatedQuota(), day != "2030-03-31")
	}
}

func TestATenantWithoutADocumentHasNoTerms(t *testing.T) {
	var none *Tenant
	_, limited := none.Quota()
	expect.Equal(t, "terms", none.On("2030-01-01"), nil)
	expect.Equal(t, "later terms", none.From("2030-01-01"), nil)
	expect.Equal(t, "limited, dated", []bool{limited, none.HasDatedQuota()}, []bool{false, false})
}

func TestSharedMachinesAreReportedOnceForTheirFirstDay(t *testing.T) {
	const rack = "machines: [{site: texas}]"
	const text = `names machines that tenant "a" has, too`
	const a = "{kind: Tenant, name: a, " + rack + ", schedule: [{from: 2030-06-01, borrow: 1 GPU}]}"
	for b, want := range map[string]string{rack: text, "schedule: [{from: 2030-07-01, " + rack + "}]": text + ", from 2030-07-01 on",
		"schedule: [{from: 2030-05-01, " + rack + "}]": text + ", from 2030-05-01 on"} {
		var got []string
		for _, issue := range Validate(scheduledPolicy(t, a, "{kind: Tenant, name: b, "+b+"}")) {
			got = append(got, issue.Text)
		}
		expect.Equal(t, b, got, []string{want})
	}
}
