package simcmd

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/test/expect"
)

func TestMiningGPUsAreNamedOnlyInAMixedFleetThatHasSome(t *testing.T) {
	jobs := replay.ModelSplit{Model: "H100", JobGPUs: 2}
	mining := replay.ModelSplit{Model: "RTX 3080", JobGPUs: 1, MiningGPUs: 3}
	describe := func(gpus int, models ...replay.ModelSplit) []string {
		return (&simBestTried{simSplit: simSplit{MiningGPUs: gpus}, Models: models}).describeModels()
	}
	expect.Equal(t, "a mixed fleet", describe(3, jobs, mining), []string{"These GPUs mine in that split: 3 of 4 RTX 3080."})
	expect.Equal(t, "one model", describe(3, mining), nil)
	expect.Equal(t, "no mining", describe(0, jobs, jobs), nil)
}
