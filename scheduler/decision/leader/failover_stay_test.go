package leader

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// staying returns a check of one GPU that has stayed with the pool kas since that failed ten minutes ago.
func staying(t *testing.T, documents ...string) (*nodeCheck, market.Avoid) {
	v := miningView(t, 1, documents...)
	a := market.Avoid{Pool: "kas", Coin: "KAS", Cause: market.PoolGivesNoWork, Phase: market.Staying, At: since(10 * time.Minute)}
	a.Digest = digest(v.Policy, a.Choice())
	v.Devices.Ref("n/0").Avoids = []market.Avoid{a}
	return checkOn(v), a
}

// keepPoolsAt makes a device a machine whose own pools are at an address.
func keepPoolsAt(d *state.Device, address string) {
	d.Kind = workload.ASIC
	d.Driver = workload.DriverNetMiner
	d.Slots = workload.JoinSlots([]workload.PoolSlot{{Pool: address, User: "own"}})
	d.Payees = &state.Payees{Protected: true}
}

func TestAnOutageEndsForAMachineThatStayedOnceItHasSharesAgain(t *testing.T) {
	hung := func(d *state.Device) { d.SetCondition(workload.FaultHung, "") }
	for name, tc := range map[string]struct {
		edit        func(*state.Device)
		retry, want workload.Instant // want is 0 if the outage is over.
	}{
		"it has shares":         {func(*state.Device) {}, 0, 0},
		"a fault of its own":    {func(d *state.Device) { d.SetCondition(workload.FaultBoard, "") }, 0, 0},
		"a mere symptom":        {func(d *state.Device) { d.SetCondition(workload.FaultSomeRejects, "") }, 0, 0},
		"it lacks shares":       {hung, 0, checkedAt},
		"within its start time": {hung, since(minStartTimeout) + 1, since(minStartTimeout) + 1},
		"beyond it":             {hung, since(time.Hour), 0},
		"it has another pool": {func(d *state.Device) {
			hung(d)
			d.Work.Pool = "rvn"
		}, 0, 0},
		"it is ordered to rest": {func(d *state.Device) {
			hung(d)
			park(d)
		}, 0, 0},
	} {
		c, a := staying(t)
		tc.edit(c.devices[0])
		a.Retry = tc.retry
		c.devices[0].Avoids = []market.Avoid{a}
		if tc.retry == 0 {
			c.awaitRecovery(0, a)
		} else {
			c.checkStays() // The retry shows that the pool has worked.
		}
		want := []market.Avoid{}
		if a.Retry = tc.want; tc.want != 0 {
			want = append(want, a)
		}
		expect.Equal(t, name, c.devices[0].Avoids, want)
	}
}

func TestADeviceLeavesForABackupPoolOfItsCoinWhateverThePrices(t *testing.T) {
	const backup = `{kind: Pool, name: backup, coin: KAS, endpoints: ["stratum+tcp://127.0.0.1:1"], scheme: FPPS, wallet: w-kas, fee: 9%}`
	for documents, want := range map[string]market.AvoidPhase{backup: "", "{kind: Tenant, name: other}": market.Staying} {
		c, a := staying(t, documents)
		c.view.Policy.Profile("g1").Switch = &config.Switch{Warmup: time.Hour} // No move repays such a start yet.
		c.runs["n/0"] = &run{pool: "kas", noPool: since(minOutage)}
		c.checkStay(0, a)
		expect.Equal(t, documents, c.devices[0].Avoids[0].Phase, want)
	}
}

func TestAMachineAtOtherPoolsRecordsAnOutageOnlyWhileItIsOrderedThere(t *testing.T) {
	for pool, want := range map[workload.PoolName]int{"kas": 1, "rvn": 0} {
		c, a := staying(t)
		keepPoolsAt(c.devices[0], "elsewhere.example:1")
		c.devices[0].Work.Pool = pool
		c.runs["n/0"] = &run{pool: "kas", noPool: since(24 * time.Hour)}
		c.checkStay(0, a)
		expect.Equal(t, "with an order for "+string(pool), c.devices[0].Avoids, []market.Avoid{a}[:want])
	}
}
