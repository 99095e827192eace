package api

import (
	"testing"

	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheCountOfTheFleetIsRenewedOnlyWhenItCouldChangeAnAnswer(t *testing.T) {
	plain := workload.Spec{Gang: workload.Gang{GPUs: 1}}.Default()
	asking, wide := plain, plain
	asking.Run.Memory.Amount = 50 << 30
	wide.Gang.GPUs = 12
	for name, c := range map[string]struct {
		change           func(*fake)
		spec             workload.Spec
		renewed, refused bool
	}{
		"time has passed":                {(*fake).observe, asking, false, false},
		"a new policy":                   {func(f *fake) { f.apply("{kind: Tenant, name: art}") }, plain, true, false},
		"less memory, without a request": {func(f *fake) { f.reportMemory(10, 10) }, plain, false, false},
		"less memory, with one":          {func(f *fake) { f.reportMemory(10, 10) }, asking, true, true},
		"a node that makes a gang fit":   {func(f *fake) { f.register("n03") }, wide, true, false},
	} {
		f := newFake(t)
		f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion, New: true}})
		f.apply("{kind: Site, name: hall-1, zone: UTC, tariff: flat, power: {cap: 9kW}}")
		f.reportMemory(100, 100)
		var fleet capacity
		expect.NoError(t, fleet.checkFits(f.View(), plain))
		first := fleet.counted
		c.change(f)
		err := fleet.checkFits(f.View(), c.spec)
		expect.Equal(t, name+": renewed and refused", []bool{fleet.counted != first, err != nil}, []bool{c.renewed, c.refused})
	}
}

func TestOnlyAJobThatWaitsForAPlaceLearnsThatItNeverFits(t *testing.T) {
	f := newFake(t)
	for code, want := range map[workload.Code]bool{
		workload.CodeNoFit: true, workload.CodeDataLocal: true, workload.CodeNodeResources: true, workload.CodePrice: false,
	} {
		j := state.Job{Phase: workload.Queued, Spec: workload.Spec{Gang: workload.Gang{GPUs: 99}}.Default()}
		expect.Equal(t, string(code), new(capacity).whyNeverFits(f.View(), j, workload.Why(code)) != nil, want)
		j.Phase = workload.Active
		expect.Equal(t, string(code)+" of a running job", new(capacity).whyNeverFits(f.View(), j, workload.Why(code)), nil)
	}
}

func TestAJobShowsItsRequestAndWhetherItIsOwnWork(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "")
	c.apply("{kind: Tenant, name: lab, billing: internal}")
	for keys, want := range map[string]bool{"tenant: lab": true, "tenant: lab, value: {bid: 1 USD/GPU-h}": false, "tenant: red": false} {
		m := job(c.View(), c.job(c.submit(c.max, "name: j, run: {command: [x], memory: 3GiB}, "+keys)))
		expect.Equal(t, keys, m.GetOwnWork(), want)
		wantMessage(t, "request", m.GetRequest(), wire.RequestToProto(workload.Request{Memory: workload.HostShare{Amount: 3 << 30}}))
	}
}
