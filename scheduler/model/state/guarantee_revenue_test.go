package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/revenue"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestThePartsOfAGuaranteeAddUpExactly(t *testing.T) {
	a, b, c := GPUPlace{Hall: "a"}, GPUPlace{Hall: "b"}, GPUPlace{Hall: "c"}
	expect.Equal(t, "parts", divide(10, map[GPUPlace]int64{a: 1, b: 1, c: 1}), map[GPUPlace]int64{a: 3, b: 3, c: 4})
}

func TestOnlyATenantsOwnJobsUseUpItsGuarantee(t *testing.T) {
	guarantee := func(tenant workload.TenantName, held int64) ledger.Line {
		return ledger.Line{Use: revenue.UseGuarantee, Tenant: tenant, Held: held}
	}
	for used, want := range map[int64][]int64{0: {1, 3}, 2: {0, 2}, 5: {0, 0}} {
		h := ledger.Hour{Lines: []ledger.Line{guarantee("bolt", 7), guarantee("acme", 1), guarantee("acme", 3),
			{Use: workload.Training, Tenant: "acme", Millis: used},
			{Use: workload.Training, Tenant: "bolt", Millis: 1}, {Use: workload.Mining, Tenant: "acme", Millis: 1}}}
		expect.Equal(t, fmt.Sprint(used, " used"), []int64{unusedGuarantee(h, &h.Lines[1]), unusedGuarantee(h, &h.Lines[2])}, want)
	}
}

func TestAResizedGuaranteeKeepsTheSharesOfItsPlaces(t *testing.T) {
	hour := func(first, second int64) ledger.Hour {
		line := func(tenant workload.TenantName, held int64) ledger.Line {
			return ledger.Line{Use: revenue.UseGuarantee, Tenant: tenant, Held: held}
		}
		return ledger.Hour{Lines: []ledger.Line{line("acme", first), line("bolt", 7), line("acme", second)}}
	}
	got := hour(1, 3)
	resizeGuarantee(&got, "acme", 4, 10)
	expect.Equal(t, "the hour", got, hour(2, 8))
}
