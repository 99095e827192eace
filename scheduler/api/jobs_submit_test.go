package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAJobBeyondItsGuaranteeIsWarnedOfAMissingBid(t *testing.T) {
	v := state.New()
	v.Schema = state.SchemaVersion
	v.Founded = state.SchemaVersion
	v.Policy = config.NewSet(config.Document{Kind: config.KindTenant, Name: "lab", Tenant: &config.Tenant{Guarantee: 1, Borrow: 1}})
	for _, tc := range []struct {
		gpus int
		bid  workload.Rate
		want bool
	}{{1, 0, false}, {2, 0, true}, {2, 1e6, false}} {
		spec := workload.Spec{Tenant: "lab", Gang: workload.Gang{GPUs: tc.gpus}, Value: workload.Value{Bid: tc.bid}}
		expect.Equal(t, fmt.Sprint(tc), strings.Contains(strings.Join(warnings(v, spec), "\n"), wire.NoBidWarning), tc.want)
	}
}
