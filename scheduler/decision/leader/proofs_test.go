package leader

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestARestoreDropsTheProofsThatCouldLeadBackToAFormerWallet(t *testing.T) {
	for name, tc := range map[string]struct {
		wallet        string
		shared, drops bool
	}{
		"a proven login":      {"practice", true, true},
		"a former wallet":     {"former", false, true},
		"it has had no share": {"practice", false, false},
	} {
		v := miningView(t, 1, frozenBy(state.RestoreFreeze))
		login, _ := state.LoginOf(v.Policy, "kas")
		passed := login
		passed.Wallet = tc.wallet
		v.Proofs = map[workload.PoolName]state.PoolProof{"kas": {Coin: "KAS", Passed: passed, Shared: tc.shared}, "rvn": {}, "removed": {Shared: true}}
		var want []state.Command
		if tc.drops {
			trial := state.PoolTrial{Login: login.Digest(), Phase: state.ProofLoggedIn}
			want = []state.Command{{Actor: "scheduler", Tried: &state.PoolTried{Pool: "kas", Trial: trial}}}
		}
		expect.Equal(t, name, new(Proofs).Check(v, at(0), nil), want)
	}
}
