package sessions

import (
	"crypto/ed25519"
	"encoding/json"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/config/configtest"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// BenchmarkNodePlan draws up, encodes and signs the whole plan of a node of eight
// miners, as is done for each change of its orders.
func BenchmarkNodePlan(b *testing.B) {
	docs, err := config.Parse("policy.yaml", []byte("kind: Cluster\nname: default\ncurrency: USD\n---\nkind: Site\nname: north\nzone: UTC\npower: {cooling: {pue: 1.0}}\ntariff: flat\n---\n"+configtest.Market))
	if err != nil {
		b.Fatal(err)
	}
	s := state.New()
	at := workload.Instant(1_700_000_000_000)
	do := func(c state.Command) {
		c.At, c.Wall = at, at
		if r := s.Apply(s.Index+1, c); r.Error != "" || len(r.Refused) > 0 {
			b.Fatal(r)
		}
	}
	do(state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: config.NewSet(docs...)}})
	reg, plan := &state.NodeRegistered{Node: "n1", Site: "north", Boot: "b", Instance: "i"}, &state.Plan{}
	for slot := range 8 {
		id := workload.NewDeviceID(reg.Node, slot)
		reg.Devices = append(reg.Devices, workload.Device{ID: id, UUID: string(id), Kind: workload.GPU, Model: "g1", Driver: "sim", Sim: true, Health: workload.Healthy})
		plan.Moves = append(plan.Moves, state.Move{Device: id, Epoch: 2, Use: workload.Use{Kind: workload.Mining, Option: "KAS"}, Reason: workload.Why(workload.CodePrice)})
	}
	do(state.Command{Node: reg})
	do(state.Command{Plan: plan})
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		b.Fatal(err)
	}
	v := s.View()
	look := nodeplan.NewOutlook(v, at)
	size, cpu := 0, cpuTime()
	for b.Loop() {
		body, err := json.Marshal(nodeplan.For(v, look, "c", "n1", at))
		if err != nil {
			b.Fatal(err)
		}
		size = len(body) + len(ed25519.Sign(key, body))
	}
	b.ReportMetric(float64((cpuTime()-cpu).Microseconds())/float64(b.N), "cpu-us/plan")
	if n := len(nodeplan.For(v, look, "c", "n1", at).Assignments); n != 8 || nodeplan.For(v, look, "c", "n1", at).Assignments[0].Mine == nil {
		b.Fatalf("%d assignments, or none that mines", n)
	}
	b.ReportMetric(float64(size), "B/plan")
}

// cpuTime is the processor time that this process has taken.
func cpuTime() time.Duration {
	var r syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &r)
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}
