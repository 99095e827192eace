package leader

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/config/configtest"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// noon is when the tests happen, by both clocks.
var noon = workload.InstantOf(time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC))

const policy = `kind: Cluster
name: default
currency: USD
minDwell: 1s
---
kind: Site
name: north
zone: UTC
territory: DE
power: {cooling: {pue: 1.0}}
tariff: flat
---
` + configtest.Market + `---
kind: Tenant
name: lab
borrow: 1 GPU
`

// cluster is a log that a leader's commands go to.
type cluster struct {
	t *testing.T
	s *state.State
}

func newCluster(t *testing.T) *cluster { return &cluster{t: t, s: state.New()} }

// ready is a cluster with a policy, prices and a node of some devices.
func ready(t *testing.T, devices int) *cluster {
	t.Helper()
	c := newCluster(t)
	c.write(1, policy)
	var readings []market.Observation
	for d := range c.s.Policy.OfKind(config.KindFeed) {
		o, err := market.ConvertQuote(d.Name, d.Feed.Sources[0].Value, d.Feed.Unit, d.Feed.Currency, noon, "constant")
		if err != nil {
			t.Fatal(err)
		}
		readings = append(readings, o)
	}
	c.both(Quotes(c.s.View(), readings, noon))
	c.node("n1", devices)
	return c
}

func (c *cluster) node(name workload.NodeID, devices int) {
	c.t.Helper()
	reg := state.NodeRegistered{Node: name, Site: "north", Boot: "b", Instance: "i"}
	for slot := range devices {
		id := workload.NewDeviceID(reg.Node, slot)
		reg.Devices = append(reg.Devices, workload.Device{ID: id, UUID: string(id), Kind: workload.GPU, Model: "g1", Memory: 24 << 30, Driver: "sim", Sim: true, Health: workload.Healthy})
	}
	c.do(state.Command{Node: &reg})
}

func (c *cluster) do(cmd state.Command) state.Result {
	c.t.Helper()
	cmd.Version, cmd.At, cmd.Wall = state.SchemaVersion, noon, noon
	r := c.s.Apply(c.s.Index+1, cmd)
	if r.Error != "" {
		c.t.Fatal(r.Error)
	}
	return r
}

// both applies a command that must exist.
func (c *cluster) both(cmd state.Command, some bool) state.Result {
	c.t.Helper()
	if !some {
		c.t.Fatal("nothing is to be committed")
	}
	return c.do(cmd)
}

func (c *cluster) write(revision int64, text string) {
	c.t.Helper()
	docs, err := config.Parse("test.yaml", []byte(text))
	if err != nil {
		c.t.Fatal(err)
	}
	c.both(Policy(c.s.View(), config.Snapshot{Revision: revision, Documents: docs}))
}

func (c *cluster) submit(gpus int, tenant workload.TenantName) workload.JobID {
	c.t.Helper()
	return c.do(state.Command{Actor: "ann", Submit: &state.JobSubmitted{Spec: workload.Spec{Name: "j", Tenant: tenant, Gang: workload.Gang{GPUs: gpus},
		Run: workload.Run{Command: []string{"true"}}, Value: workload.Value{Bid: 1_000_000}}}}).Job
}

func (c *cluster) phase(id workload.JobID) workload.Phase { return c.s.Jobs.At(id).Phase }

// at returns an instant after noon at which only the steady clock has advanced.
func at(steady time.Duration) Now { return Now{Steady: steady, Real: noon, Market: noon, Speed: 1} }

func frozenBy(name string) string {
	return strings.Join([]string{"kind: Override", "name: " + name, "freeze: true", "reason: test", ""}, "\n")
}
