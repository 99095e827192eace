package incident

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestACustomersMachineWithoutAPoolNamesItsOwner(t *testing.T) {
	const add = "add a Pool with scope: {tenant: acme} and its Wallet"
	for payout, want := range map[*config.Payout][]string{
		nil: {"It belongs to acme, who has no Pool: it is parked", add},
		{}:  {"It belongs to acme, who has no Pool, and the payout key allows no other pool: it is parked", add + ", and sign that with sluice wallet sign"},
	} {
		f := world(t)
		f.View.Policy = config.NewSet(config.Document{Kind: config.KindCluster, Name: config.ClusterName, Cluster: &config.Cluster{Payout: payout}})
		edit(f, func(d *state.Device) {
			parked(d)
			d.Reason.Code = workload.CodeNoProfile
			d.Hosting = &state.Hosting{Owner: "acme"}
		}, 0)
		found := List(withSuspects(f))
		i := found[slices.IndexFunc(found, func(i Incident) bool { return i.Kind == UnknownModel })]
		expect.Equal(t, "cause, code, text and advice", []string{i.Cause, i.Code, i.Text, i.Next}, append([]string{"acme", "NO_PROFILE"}, want...))
		expect.Equal(t, "the cost", i.Cost, Unpriced)
	}
}

func TestAnUnservedModelNamesTheAlgorithmOfItsProfileOrElseItsOwn(t *testing.T) {
	for want, modes := range map[string][]config.Mode{"scrypt": {{Algorithm: "scrypt"}}, "sha256d": nil} {
		f := world(t)
		f.View.Policy = config.NewSet(config.Document{Kind: config.KindDeviceProfile, Name: "m", DeviceProfile: &config.DeviceProfile{Modes: modes}})
		d := f.View.Devices.At("n1/0")
		d.Algorithm = "sha256d"
		expect.Equal(t, "the advice", newList(f).unservedModel(d).next, "write a Coin, a Pool and a Miner for "+want)
	}
}
