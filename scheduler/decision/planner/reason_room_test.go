package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// The caps of two racks put the nodes into different classes, so the gang needs a proposal.
func TestAGangAcrossClassesNamesTheMemoryThatItLacks(t *testing.T) {
	w := newWorld(t, northHaving("power: {halls: [{name: air, racks: [{name: r1, cap: 9kW}, {name: r2, cap: 9kW}]}]}"))
	w.machine("n1", "north/air/r1", 2)
	w.machine("n2", "north/air/r2", 2)
	w.startNow(2, "1", gangPerNode(1), memory(70))
	gang := w.submit("gang", 2, "1", gangPerNode(0), memory(70))
	together := w.submit("together", 2, "1", gangPerNode(2), memory(70))
	w.run()
	w.wantJob(gang, workload.Queued, workload.CodeNodeResources)
	w.wantJob(together, workload.Queued, workload.CodeNoFit) // No node has two free GPUs.
}

func TestAGangAcrossClassesNamesTheDwellInItsWay(t *testing.T) {
	w := cappedRacks(t, 1, 1, 9000, 9000, 9000, 9000)
	w.startNow(1, "9")
	before := w.startNow(1, "1")
	w.pass(time.Hour)
	w.finish(before)
	gang := w.submit("gang", 3, "0.001", gangPerNode(0)) // It does not pay yet, so a miner begins its dwell.
	w.run()
	w.patchJob(gang, func(j *state.Job) { j.Spec.Value.Bid = 1e6 })
	w.pass(time.Second)
	why, _ := (&Waiting{Round: w.decidedRound()}).Latest(gang)
	expect.Equal(t, "the reason", why.Code, workload.CodeDwell)
}

// The cap has room for the better coin's 50 W, but not for another miner.
func TestAMinerThatATargetHoldsNamesNoCap(t *testing.T) {
	const profile = `{kind: DeviceProfile, model: g1, idle: 20W,
  modes: [{algorithm: kheavyhash, hashrate: 1GH/s, power: 200W}, {algorithm: kawpow, hashrate: 100MH/s, power: 250W}]}`
	w := worldOfG1(t, 1, profile, northHaving("power: {cap: 300W}"), targetHaving("use: coin/KAS, measure: devices, min: 1 GPUs"))
	w.run()
	w.pass(time.Hour)
	w.run()
	w.wantReason("KAS", workload.CodeTarget)
}
