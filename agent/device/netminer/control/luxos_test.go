package control_test

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestLuxOSThatKeepsOldPoolsWorksForTheNewOnesAndIsReported(t *testing.T) {
	t.Parallel()
	for name, found := range map[string][]control.PoolSetting{"one old pool": {stranger}, "a pool listed twice": {stranger, stranger}} {
		for _, how := range []string{"refused", "garbled"} {
			t.Run(name+"/"+how, func(t *testing.T) {
				minertest.OnBench(t, parse.LuxOS, false, func(b *minertest.Bench) {
					b.Model.Meddle(slices.Clone(found)...)
					m := &faultyMiner{Model: b.Model, reply: wrongReplies[how], command: "removepool", seen: map[string]bool{}}
					b.Plug(minertest.FirstAddr, m)
					defer b.StartSession(control.Session{Pools: minertest.OurPools, Yields: true, Watch: control.Watch{Within: time.Minute}})()
					time.Sleep(time.Hour)
					report, err := b.Miner().Read(b.Ctx)
					active, _ := report.ActivePool()
					_, failed := b.Miner().Abilities(time.Now())
					expect.Equal(b.T, "the error, the user at work, and the fault",
						[]any{err, active.User, failed.Has(workload.FaultPoolsNotSet)}, []any{nil, minertest.OurPools[0].User, true})
					if most := len(found) + 2*len(minertest.OurPools); len(report.Pools) > most {
						b.Errorf("got %d pools after the retries, want at most %d", len(report.Pools), most)
					}

					m.heal()
					time.Sleep(2 * time.Hour)
					_, pools, _, _ := b.Model.Seen()
					_, failed = b.Miner().Abilities(time.Now())
					expect.Equal(b.T, "the pools and faults after the repair", []int{len(pools), len(failed)}, []int{len(minertest.OurPools), 0})
					b.WantMining(minertest.OurPools[0].URL)
				})
			})
		}
	}
}
