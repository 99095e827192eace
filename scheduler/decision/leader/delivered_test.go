package leader

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Delivered work is reported hourly, with rejected shares and the real hashrate. A miner's restart
// loses nothing.
func TestHandedWorkIsToldByTheHour(t *testing.T) {
	c := ready(t, 0)
	c.write(2, strings.ReplaceAll(policy, "devices: [sim]", "devices: [sim, cuda]"))
	c.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	c.do(state.Command{Node: &state.NodeRegistered{Node: "n1", Site: "north", Boot: "b", Instance: "i",
		Devices: []workload.Device{{ID: "n1/0", UUID: "a", Kind: workload.GPU, Model: "g1", Driver: "nvml", Health: workload.Healthy}}}})
	epoch := c.s.Devices.At("n1/0").Epoch
	c.do(state.Command{Plan: &state.Plan{Moves: []state.Move{{Device: "n1/0", Epoch: epoch, Use: workload.Use{Kind: workload.Mining, Option: "KAS"},
		Work: state.Work{Watts: 200, Hash: 1_000_000, Coin: "KAS"}, Reason: workload.Why(workload.CodePrice)}}}})
	epoch = c.s.Devices.At("n1/0").Epoch
	c.do(state.Command{Events: &state.WorkloadsReported{Node: "n1", Events: []state.WorkloadEvent{{Seq: 1, Kind: state.EventFreed, Device: "n1/0", Epoch: epoch}, {Seq: 2, Kind: state.EventStarted, Device: "n1/0", Epoch: epoch}}}})
	v := c.s.View()
	if d := v.Devices.At("n1/0"); !d.Settled() || d.Use.Kind != workload.Mining {
		t.Fatalf("%+v", d)
	}
	var handed DeliveredWork
	begin := noon - noon%workload.HourMillis
	var told []state.MinerWork
	for minute, counts := range [][2]int64{{100, 5}, {110, 5}, {120, 7}, {3, 0}, {9, 1}, {9, 1}} { // the fourth is of a new process
		now := begin + workload.Instant(minute)*15*60_000
		for _, cmd := range handed.Observe(v, now, func(workload.DeviceID) (workload.Sample, bool) {
			return workload.Sample{Accepted: counts[0], Rejected: counts[1], ProcessHashrate: 900_000}, true
		}) {
			told = append(told, cmd.Handed.Miners...)
			c.do(cmd)
		}
	}
	if len(told) != 1 || told[0].Millis != workload.HourMillis || told[0].Accepted != 29 || told[0].Rejected != 3 || told[0].Hash != 1_000_000 || told[0].Pool == "" {
		t.Fatalf("%+v", told)
	}
	if r := told[0].Real; r <= 0 || r > 900_000 {
		t.Errorf("after fees %d", r)
	}
}
