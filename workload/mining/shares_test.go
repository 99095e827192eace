package mining

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAShareOfTheNewLoginProvesIt(t *testing.T) {
	at := func(pool, user string, accepted, rejected int64) workload.Sample {
		return workload.Sample{Device: "n/0", Hashrate: 1, Pool: pool, User: user, Accepted: accepted, Rejected: rejected}
	}
	for name, c := range map[string]struct {
		before, after workload.Sample
		keeps         bool
		want          workload.ShareStage
	}{
		"a share":                  {at("new:1", "me.1", 0, 0), at("new:1", "me.1", 1, 0), false, workload.SharesAccepted},
		"the former account":       {at("new:1", "mee.1", 8, 0), at("new:1", "mee.1", 9, 0), false, workload.SharesStarting},
		"a spare pool":             {at("spare:1", "me.1", 0, 0), at("spare:1", "me.1", 9, 0), false, workload.SharesStarting},
		"a counter that goes on":   {at("old:1", "me.1", 8, 0), at("new:1", "me.1", 9, 0), false, workload.SharesAwaited},
		"a counter that appears":   {at("new:1", "me.1", -1, -1), at("new:1", "me.1", 0, 0), false, workload.SharesAwaited},
		"no counter":               {at("", "", -1, -1), at("", "", -1, -1), false, workload.SharesUncounted},
		"rejects":                  {at("new:1", "me.1", 0, 5), at("new:1", "me.1", 0, 15), false, workload.SharesRejected},
		"found at the login":       {at("new:1", "me.own", 8, 0), at("new:1", "me.own", 9, 0), true, workload.SharesAccepted},
		"found, and names no pool": {at("", "", 8, 0), at("", "", 9, 0), true, workload.SharesUnordered},
	} {
		order := &workload.MineOrder{Pool: "p", Endpoints: []string{"stratum+tcp://new:1"}, Wallet: "me", Command: []string{"sluice", "agent", "steer"}}
		order.KeepsPools = c.keeps
		watch := ShareWatch{Login: order.Login()}
		gpu := workload.Sample{Device: "n/1"} // A rig samples its GPUs more often than its ASICs.
		for _, s := range []workload.Sample{c.before, gpu, c.after, gpu} {
			watch.Observe([]workload.Sample{s}, map[workload.DeviceID]*workload.MineOrder{"n/0": order})
		}
		expect.Equal(t, name, watch.Stage, c.want)
	}
}

func TestAMachineWithoutCountersFailsByItsRateOfRejects(t *testing.T) {
	order := &workload.MineOrder{Pool: "p", Wallet: "me"}
	watch := ShareWatch{Login: order.Login()}
	var got []workload.ShareStage
	for i, rate := range []workload.PPM{workload.One, 100_000, workload.One, workload.One, workload.One} {
		s := workload.Sample{Device: "n/0", At: workload.Instant(i * 20_000), Hashrate: 1, Accepted: -1, Rejected: -1, RejectRate: rate}
		watch.Observe([]workload.Sample{s}, map[workload.DeviceID]*workload.MineOrder{"n/0": order})
		got = append(got, watch.Stage)
	}
	awaited := workload.SharesAwaited
	expect.Equal(t, "stages", got, []workload.ShareStage{awaited, workload.SharesUncounted, awaited, awaited, workload.SharesRejected})
}

func TestAnotherAccountProvesNothingWhateverTheWorkersSeparator(t *testing.T) {
	for _, separator := range workload.WorkerSeparators {
		order := &workload.MineOrder{Wallet: "me", Command: []string{"sluice", "agent", "steer", "--worker", "{wallet.address}" + string(separator) + "1"}}
		got := []bool{worksFor(order, workload.Sample{User: "ME.1"}), worksFor(order, workload.Sample{User: "other.1"})}
		expect.Equal(t, "its own and another account before "+string(separator), got, []bool{true, false})
	}
}
