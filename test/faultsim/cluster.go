package faultsim

import (
	"fmt"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/config/configtest"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/model/tariff"
	"github.com/sluice-project/sluice/workload"
)

// policy is what every simulated cluster runs under. A minute after the run begins
// at 13:00 local time the grid calls for a reduction; a minute later mining is
// forbidden for another.
const policy = `
kind: Cluster
name: default
currency: USD
minDwell: 5s
horizon: 1h
maxGrace: 10s
---
kind: Site
name: north
zone: Europe/Berlin
territory: DE
power: {cap: 20kW}
tariff: flat
---
kind: Calendar
name: noon
site: north
forbids: [mine]
window: {hours: "13:02-13:03"}
---
kind: Calendar
name: call
site: north
reduce: {to: 900W}
window: {hours: "13:01-13:02"}
---
` + configtest.Market + `---
kind: Tenant
name: default
transferPrice: 0.20 USD/GPU-h
`

// cleaning is a ban that somebody adds while the cluster runs.
const cleaning = `---
kind: Calendar
name: cleaning
site: north
forbids: [mine]
window: {hours: "13:04-13:05"}
`

// written are the two revisions of the policy, documents the first as the log has it.
// They are immutable and shared by all runs.
var (
	written   = []config.Snapshot{revision(1, policy), revision(2, policy+cleaning)}
	documents = written[0].Set()
)

func revision(number int64, text string) config.Snapshot {
	docs, err := config.Parse("sim.yaml", []byte(strings.TrimPrefix(text, "\n")))
	if err != nil {
		panic(err)
	}
	return config.Snapshot{Revision: number, Documents: docs}
}

// options lists what a device may mine.
var options = func() []market.Option {
	return market.Options(documents, "g1", market.DeviceClassOf(workload.Device{Kind: workload.GPU, Driver: "sim", Sim: true}))
}()

// build makes servers, nodes and a client.
func (w *world) build() {
	for i := range 3 {
		w.servers = append(w.servers, &server{w: w, id: fmt.Sprintf("s%d", i+1), skew: w.between(-time.Minute, time.Minute), rate: w.rate()})
	}
	w.store = written[0]
	w.elect(w.servers[0])
	w.commit(state.Command{Actor: "s1", Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	w.commit(state.Command{Actor: "s1", Policy: &state.PolicyChanged{Revision: 1, Documents: documents}})
	w.commit(state.Command{Actor: "s1", Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	quotes := state.QuotesObserved{Energy: map[workload.SiteName][]ledger.Step{}}
	for d := range documents.OfKind(config.KindFeed) {
		o, err := market.ConvertQuote(d.Name, d.Feed.Sources[0].Value, d.Feed.Unit, d.Feed.Currency, w.wall(), "constant")
		if err != nil {
			panic(err)
		}
		quotes.Observations = append(quotes.Observations, o)
	}
	w.commit(state.Command{Actor: "s1", Quotes: &quotes})
	w.commit(state.Command{Actor: "s1", Quotes: &state.QuotesObserved{Energy: map[workload.SiteName][]ledger.Step{
		"north": tariff.Steps(documents, w.state.Quotes, "north", w.wall(), w.wall()+48*workload.HourMillis)}}})
	for i := range 2 + w.rng.IntN(3) {
		n := &node{w: w, id: workload.NodeID(fmt.Sprintf("n%d", i+1)), boot: 1, bootedAt: -w.between(0, time.Hour), skew: w.between(-10*time.Minute, 10*time.Minute), rate: w.rate(),
			procs: map[reconcile.RunID]*proc{}, metas: map[reconcile.RunID]reconcile.Run{}}
		n.kept = n.skew
		for slot := range 1 + w.rng.IntN(3) {
			id := workload.NewDeviceID(n.id, slot)
			n.devices = append(n.devices, workload.Device{ID: id, UUID: "sim-" + string(id), Kind: workload.GPU, Model: "g1", Memory: 24 << 30,
				Driver: "sim", Sim: true, Health: workload.Healthy})
		}
		w.nodes = append(w.nodes, n)
		w.after(w.between(0, 3*time.Second), n.begin)
	}
	w.client.w = w
}

// rate draws how wrong a machine's clocks run, in ppm: as wrong as they may be.
func (w *world) rate() int64 {
	const most = 1_000_000 / reconcile.Drift
	return w.rng.Int64N(2*most+1) - most
}
