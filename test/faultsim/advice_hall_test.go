package faultsim

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/workload"
)

// hallPolicy has energy that is too dear for mining from 18:00 to 20:00.
const hallPolicy = `kind: Cluster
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

// hall is a leaping cluster in which people follow Sluice's advice. It shares no code with package replay, so it
// can judge the answers that rest on that package.
type hall struct{ scenario }

func newHall(t *testing.T, documents ...string) hall {
	w := hall{newScenario(t, 1)}
	w.began, w.leaping, w.only = w.began.Add(11*time.Minute), true, []string{"prices"}
	w.lifetime = func(p *proc) time.Duration { // Jobs end at their time limits.
		if p.run.Train == nil {
			return 0
		}
		return planner.RunLeft(w.state.Jobs.Ref(p.run.Train.Job), w.wall()).Sub(0)
	}
	w.addSite("north")
	for _, text := range append(documents, hallPolicy) {
		w.write(text)
	}
	w.start()
	w.skip(w.wall())
	return w
}

func orFatal[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func (w hall) change(documents string) change.Change {
	w.t.Helper()
	return orFatal(change.Parse(w.view(), "test.yaml", documents, nil))(w.t)
}

// apply puts one document into force.
func (w hall) apply(document string) {
	w.t.Helper()
	if d := orFatal(config.Parse("test.yaml", []byte(document)))(w.t)[0]; d.Override != nil {
		w.order(d.Name, d.Override)
		return
	}
	w.write(document)
	w.skip(w.wall())
}

func (w hall) addGPUs(m model) {
	w.addNode(workload.NodeID(fmt.Sprint("n", len(w.nodes)+1)), w.sites[0], "", m.simulated().times(4)...)
	w.playFor(0)
}

func job(gpus int, bid workload.Rate, limit time.Duration) workload.Spec {
	spec := trainingJob(gpus, bid).Default()
	spec.Limits.Time = limit
	return spec
}

func (w hall) submit(c state.JobSubmitted) state.Job {
	w.t.Helper()
	id := w.do(state.Command{Submit: &c}).Job
	w.settle()
	return w.state.Jobs.At(id)
}

func (w hall) settle() { w.wait(0) }

// wait leaps ahead, and brings the books up to that instant.
func (w hall) wait(d time.Duration) {
	w.t.Helper()
	w.skip(w.wall().Add(d))
	w.do(state.Command{Noted: &state.DeedNoted{}})
	w.leapTo(w.wall())
}

// live lets time pass. It decides every minute for a quarter of an hour, then at every full hour,
// and whenever a job or an order begins or ends.
func (w hall) live(until workload.Instant) {
	w.t.Helper()
	for early := w.wall().Add(15 * time.Minute); w.wall() < until; {
		next := min(market.HourOf(w.wall())+workload.HourMillis, until)
		consider := func(at workload.Instant) {
			if at > w.wall() {
				next = min(next, at)
			}
		}
		consider(min(w.wall().Add(time.Minute), early))
		for d := range w.view().Policy.OfKind(config.KindOverride) {
			consider(d.Override.From)
			consider(d.Override.Until)
		}
		for _, j := range w.state.Jobs.All() {
			consider(j.NotBefore)
			if j.Phase == workload.Active {
				consider(w.wall() + planner.RunLeft(&j, w.wall()))
			}
		}
		w.wait(next.Sub(w.wall()))
	}
}

// net returns what the books hold, without what one tenant has paid.
func (w hall) net(unpaid workload.TenantName) workload.Money {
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

func (w hall) devicesOf(id workload.JobID) []workload.DeviceID {
	j := w.state.Jobs.At(id)
	if a, _ := j.Current(); j.Phase == workload.Active {
		return a.Devices
	}
	return nil
}
