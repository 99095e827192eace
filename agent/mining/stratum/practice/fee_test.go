package practice

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/startup"
	"github.com/sluice-project/sluice/agent/mining/stratum"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

func TestAFeeOfOnePercentTakesEachHundredthMinute(t *testing.T) {
	for minute := range time.Duration(300) {
		if got, want := (Fee{Share: 10_000}).due(minute*time.Minute), minute%100 == 99; got != want {
			t.Errorf("minute %d: got %v, want %v", minute, got, want)
		}
	}
}

func TestABadFeeIsRefused(t *testing.T) {
	const pool = "127.0.0.1:1"
	for _, fee := range []Fee{{Share: 1}, {Share: -1, Pool: pool}, {Share: workload.One + 1, Pool: pool}, {Share: 1, Cycle: -1, Pool: pool}} {
		if _, err := NewMiner(MinerConfig{Pools: []string{pool}, Worker: "w", Entropy: rand.Uint64, Fee: fee}); err == nil {
			t.Errorf("%+v: got no error, want one", fee)
		}
	}
}

func TestTheMinerStartsLateAndPaysItsFeeElsewhere(t *testing.T) {
	t.Parallel()
	easy := PoolConfig{Difficulty: stratum.MustDifficulty("0.0000001")}
	ours, theirs := startPool(t, easy), startPool(t, easy)
	phases := startup.Phases{Start: 300 * time.Millisecond, Tune: time.Hour}
	m, _ := startMiner(t, MinerConfig{Pools: []string{ours.Addr()}, Worker: "w", Startup: phases, Fee: Fee{Share: workload.One, Pool: theirs.Addr()}})
	wait.Until(t, "the pool catches up", func() bool { return m.Hashes() > 0 })
	if got := time.Since(m.began); got < phases.Start {
		t.Errorf("got the first hash after %v, want at least %v", got, phases.Start)
	}
	wait.Until(t, "the pool catches up", func() bool { return theirs.Stats().Accepted > ours.Stats().Accepted })
	if got, want := m.Stats().Accepted, ours.Stats().Accepted; got > want {
		t.Errorf("the miner counts %d shares, want at most our pool's %d", got, want)
	}
}
