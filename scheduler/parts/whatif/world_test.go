package whatif

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/connect/feed"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/config/configtest"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/scheduler/parts/rounds"
	"github.com/sluice-project/sluice/workload"
)

// start is a Thursday, 11 minutes past noon.
var start = workload.InstantOf(time.Date(2026, 1, 15, 12, 11, 0, 0, time.UTC))

// hallPolicy has energy that is too dear for mining from 18:00 to 20:00.
const hallPolicy = configtest.Market + `---
kind: Cluster
name: default
currency: USD
minDwell: 10m
---
kind: Site
name: north
zone: UTC
power: {cooling: {pue: 1.0}}
tariff: evening
---
kind: Tariff
name: evening
currency: USD
bands: [{price: 0.30 USD/kWh, hours: "18:00-20:00"}, {price: 0.03 USD/kWh}]
`

var hallDocuments = sync.OnceValues(func() ([]config.Document, error) { return config.Parse("hall.yaml", []byte(hallPolicy)) })

// world is a cluster with the leader's own steps, the real books and nodes that obey at once. It
// shares no code with package replay, so it can judge the answers that rest on that package.
type world struct {
	t       *testing.T
	service *Service
	state   *state.State
	now     workload.Instant
	poller  feed.Poller
	rounds  leader.Rounds
	warm    *solve.Warm
	last    *planner.Round
}

func newWorld(t *testing.T, documents ...string) *world {
	w := &world{t: t, state: state.New(), now: start}
	w.service = New(w)
	w.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	w.put(must(hallDocuments())(t))
	for _, text := range documents {
		w.apply(text)
	}
	return w
}

func (w *world) View() *state.View                 { return w.state.View() }
func (w *world) Changed() <-chan struct{}          { return nil }
func (w *world) Market() (workload.Instant, int64) { return w.now, 1 }
func (w *world) Wall() workload.Instant            { return w.now }
func (w *world) Book(read func(*ledger.Book))      { read(w.state.Book) }
func (w *world) Round() rounds.Info                { return rounds.Info{Round: w.last} }

func (w *world) ReadAhead(set *config.Set, at workload.Instant) []feed.Reading {
	return w.poller.Ahead(set, at)
}

func (w *world) Propose(context.Context, state.Command) (uint64, state.Result, error) {
	return 0, state.Result{}, errors.New("a question must change nothing")
}

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func (w *world) do(c state.Command) state.Result {
	w.t.Helper()
	c.At, c.Wall = w.now, w.now
	r := w.state.Apply(w.state.Index+1, c)
	return must(r, r.Err())(w.t)
}

func (w *world) change(documents string) change.Change {
	w.t.Helper()
	return must(change.Parse(w.View(), "test.yaml", documents, nil))(w.t)
}

func (w *world) apply(documents string) {
	w.t.Helper()
	w.put(must(config.Parse("test.yaml", []byte(documents)))(w.t))
}

func (w *world) put(documents []config.Document) {
	w.t.Helper()
	policy := w.View().Policy
	for _, d := range documents {
		policy = policy.With(config.Edit{Put: &d})
	}
	w.do(state.Command{Policy: &state.PolicyChanged{Revision: w.state.Revision + 1, Documents: policy}})
}

func (w *world) addNode(model workload.ModelName, gpus int) {
	node := workload.NodeID(fmt.Sprint("n", w.state.Nodes.Len()+1))
	c := &state.NodeRegistered{Node: node, Site: "north", Sim: true}
	for slot := range gpus {
		id := workload.NewDeviceID(node, slot)
		c.Devices = append(c.Devices, workload.Device{ID: id, UUID: "sim-" + string(id), Kind: workload.GPU, Model: model, Memory: 24 << 30, Driver: "sim", Sim: true, Health: workload.Healthy})
	}
	w.do(state.Command{Node: c})
}

func job(gpus int, bid workload.Rate, limit time.Duration) workload.Spec {
	spec := hypotheticalJob(gpus, bid)
	spec.Name, spec.Limits.Time = "job", limit
	return spec
}

// submit takes a job through the leader's steps: the openings first, then a round.
func (w *world) submit(c state.JobSubmitted) state.Job {
	w.t.Helper()
	id := w.do(state.Command{Submit: &c}).Job
	if plan, some := w.rounds.StartArrivals(w.View(), leader.Now{Market: w.now, Real: w.now}); some {
		w.rounds.Done(w.do(plan), nil)
		w.obey()
	}
	w.settle()
	return w.state.Jobs.At(id)
}

// settle reads the prices, and decides until no device moves.
func (w *world) settle() {
	w.t.Helper()
	w.do(state.Command{Noted: &state.DeedNoted{}})
	var seen []market.Observation
	for _, r := range w.ReadAhead(w.View().Policy, w.now) {
		seen = append(seen, must(r.Observation, r.Err)(w.t))
	}
	if c, some := leader.Quotes(w.View(), seen, w.now); some {
		w.do(c)
	}
	if c, some := leader.Bills(w.View(), w.now, nil); some {
		w.do(c)
	}
	for range 5 {
		v, now := w.View(), leader.Now{Market: w.now, Real: w.now}
		round, warm, err := leader.Decide(v, w.warm, now)
		w.last, w.warm = must(round, err)(w.t), warm
		plan, changes := round.Plan()
		if c, some := w.rounds.Enact(round, &plan, changes, v, now); some {
			w.rounds.Done(w.do(c), nil)
		}
		w.obey()
		if len(plan.Moves)+len(plan.Starts)+len(plan.Stops) == 0 {
			return
		}
	}
}

func (w *world) report(e state.WorkloadEvent) {
	node := e.Device.Node()
	e.Seq, e.Epoch = w.state.Nodes.At(node).LastSeq+1, w.state.Devices.At(e.Device).Epoch
	w.do(state.Command{Events: &state.WorkloadsReported{Node: node, Events: []state.WorkloadEvent{e}}})
}

// obey frees the devices that have new orders, and then starts their work.
func (w *world) obey() {
	for _, id := range w.state.DeviceIDs() {
		if d := w.state.Devices.At(id); d.Leaving != 0 || !d.Settled() {
			w.report(state.WorkloadEvent{Kind: state.EventFreed, Device: id})
		}
	}
	for _, id := range w.state.DeviceIDs() {
		if d := w.state.Devices.At(id); !d.Settled() && d.Assigned.Kind != workload.Parked {
			a, _ := w.state.Jobs.At(d.Assigned.Job).Current()
			w.report(state.WorkloadEvent{Kind: state.EventStarted, Device: id, Job: d.Assigned.Job, Attempt: a.Number})
		}
	}
}

// live lets time pass. It decides every minute for a quarter of an hour, then at every full hour,
// and whenever a job or an order begins or ends. Jobs end at their time limits.
func (w *world) live(until workload.Instant) {
	w.t.Helper()
	for early := w.now.Add(15 * time.Minute); w.now < until; {
		next := min(market.HourOf(w.now)+workload.HourMillis, until)
		consider := func(at workload.Instant) {
			if at > w.now {
				next = min(next, at)
			}
		}
		consider(min(w.now.Add(time.Minute), early))
		for d := range w.View().Policy.OfKind(config.KindOverride) {
			consider(d.Override.From)
			consider(d.Override.Until)
		}
		for _, j := range w.state.Jobs.All() {
			consider(j.NotBefore)
			if j.Phase == workload.Active {
				consider(w.now + planner.RunLeft(&j, w.now))
			}
		}
		w.now = next
		for _, id := range w.state.JobIDs() {
			j := w.state.Jobs.At(id)
			if a, _ := j.Current(); j.Phase == workload.Active && j.Spec.Limits.Time > 0 && planner.RunLeft(&j, w.now) == 0 {
				for _, device := range a.Devices {
					w.report(state.WorkloadEvent{Kind: state.EventExited, Device: device, Job: id, Attempt: a.Number})
				}
			}
		}
		w.obey()
		w.settle()
	}
}

// net returns what the books hold, without what one tenant has paid.
func (w *world) net(unpaid workload.TenantName) workload.Money {
	hours := w.state.Book.HoursSince(0)
	net := ledger.Total(hours...).Net()
	for _, h := range hours {
		for _, l := range h.Lines {
			if l.Use == workload.Training && l.Tenant == unpaid {
				net -= l.Revenue
			}
		}
	}
	return net
}

func (w *world) devicesOf(id workload.JobID) []workload.DeviceID {
	j := w.state.Jobs.At(id)
	if a, _ := j.Current(); j.Phase == workload.Active {
		return a.Devices
	}
	return nil
}

func instantText(at workload.Instant) string { return at.Time().UTC().Format(time.RFC3339) }
