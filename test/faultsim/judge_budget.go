package faultsim

import (
	"cmp"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

// budget is a tenant's monthly budget as the judges know it. Money is in USD.
type budget struct {
	tenant workload.TenantName
	amount float64
	// minPaid and maxPaid bound each month's bill. They differ by the work that the leader could not see or stop.
	minPaid, maxPaid map[time.Month]float64
	// began says when each job's first process started.
	began map[workload.JobID]time.Duration
	// rebid holds the jobs whose bid an admin has changed. An admin may exceed the budget.
	rebid map[string]bool
}

// replicaReserve is the longest time for which a budget must cover a replica before it starts.
const replicaReserve = 17 * time.Minute

// drawBudget gives one tenant a budget that a few jobs use up.
func (w *world) drawBudget() {
	amount := oneOf(w, 0.3, 1.0, 2.0, 5.0)
	ofLab := w.features[withTenants] && w.chance(50)
	w.setBudget(valueIf[workload.TenantName](ofLab, "lab", "default"), amount)
}

// setBudget adds a budget to a Tenant document that was written before.
func (w *world) setBudget(name workload.TenantName, amount float64) {
	tenant := *w.store.Set().Tenant(name)
	tenant.Budget = &config.Amount{Micro: int64(amount * 1e6), Currency: "USD"}
	w.edit(config.Edit{Put: &config.Document{Kind: config.KindTenant, Name: string(name), Tenant: &tenant}})
	w.logEvent("tenant %s has %.2f USD a month", name, amount)
	w.budget = &budget{tenant: name, amount: amount, minPaid: map[time.Month]float64{}, maxPaid: map[time.Month]float64{},
		began: map[workload.JobID]time.Duration{}, rebid: map[string]bool{}}
}

func (w *world) month() time.Month { return w.wall().Time().UTC().Month() }

// restOfMonth returns the time until the next budget begins.
func (w *world) restOfMonth() time.Duration {
	now := w.wall().Time().UTC()
	return time.Date(now.Year(), now.Month()+1, 1, 0, 0, 0, 0, time.UTC).Sub(now)
}

// count adds one step of a machine to the tenant's bill.
func (b *budget) count(m *machine) {
	w := m.n.w
	id := m.record().Use.Job // The books go on while a node is out of touch.
	if m.trains() {
		id = m.proc.run.Train.Job
	}
	j, exists := w.state.Jobs.Get(id)
	if !exists || j.Spec.Tenant != b.tenant {
		return
	}
	if _, begun := b.began[id]; !begun {
		b.began[id] = w.now
	}
	step := m.priceFor(j.Spec) * countEvery.Hours()
	b.maxPaid[w.month()] += step
	if b.covers(m) && b.timeLeft(w, j) > 0 {
		b.minPaid[w.month()] += step
	}
}

// transferPrice is the default tenant's price of a GPU-hour.
const transferPrice = 200_000

// paysFlat reports whether a job's tenant has an agreed price, which is the same on every model.
func (w *world) paysFlat(spec workload.Spec) bool {
	t := w.state.Policy.Tenant(spec.Tenant)
	return t != nil && t.TransferPrice != nil && !w.state.Keeps(legacy.ScaledPrices)
}

// withCountedBid returns a job with the bid that it pays. An agreed price is the lowest bid.
func (w *world) withCountedBid(spec workload.Spec) workload.Spec {
	t := w.state.Policy.Tenant(spec.Tenant)
	if t != nil && t.TransferPrice != nil && w.features != nil && (w.paysFlat(spec) || w.state.Rules().DefaultLimitsApply()) {
		spec.Value.Bid = max(spec.Value.Bid, transferPrice)
	}
	return spec
}

func (m *machine) priceFor(spec workload.Spec) float64 {
	w := m.n.w
	return valueIf(w.paysFlat(spec), model{}, m.model).priceFor(w.withCountedBid(spec))
}

// priceFor returns what a job pays for an hour of one such device.
func (m model) priceFor(spec workload.Spec) float64 {
	return cmp.Or(m.speed, 1) * float64(spec.Value.Bid) / 1e6
}

// covers reports whether the budget must pay for a machine's present work.
func (b *budget) covers(m *machine) bool {
	if !m.trains() || !m.sound() || m.proc.stopping {
		return false
	}
	job := m.proc.run.Train
	return job.Spec.Tenant == b.tenant && !b.rebid[job.Job.String()]
}

// timeLeft returns the least that a job's time limit leaves it in this month.
func (b *budget) timeLeft(w *world, j state.Job) time.Duration {
	if j.Spec.Limits.Time == 0 {
		return w.restOfMonth()
	}
	return min(max(b.began[j.ID]+j.Spec.Limits.Time-w.now, 0), w.restOfMonth())
}

// checkBudget adds what the running jobs may yet cost to the bill. Replicas promise nothing, as the budget stops them.
func (w *world) checkBudget() {
	b := w.budget
	if b == nil {
		return
	}
	paid, promised, running := b.minPaid[w.month()], 0.0, false
	for _, m := range w.machines() {
		if !b.covers(m) {
			continue
		}
		running = true
		if j := w.state.Jobs.At(m.proc.run.Train.Job); j.Spec.Replica == nil {
			promised += m.priceFor(j.Spec) * b.timeLeft(w, j).Hours()
		}
	}
	if running && paid+promised > b.amount*(1+booksError) {
		w.doubt(ruleBudget, "tenant "+string(b.tenant), judgeEvery, "has paid %.3f USD, and its jobs may cost %.3f more; want at most %.2f", paid, promised, b.amount)
	}
}

// exceedsBudget reports whether a waiting job could cost more than its tenant's budget has left. The fastest drawn GPU
// is a g2.
func (w *world) exceedsBudget(waiting *state.Job) bool { return w.exceedsBudgetOn(g2, waiting) }

// exceedsBudgetOn is exceedsBudget for one model, as a faster GPU costs more.
func (w *world) exceedsBudgetOn(gpu model, waiting *state.Job) bool {
	b := w.budget
	if b == nil || waiting.Spec.Tenant != b.tenant {
		return false
	}
	sum := b.maxPaid[w.month()] + gpu.maxCost(w.withCountedBid(waiting.Spec), waiting.Spec.Gang.GPUs)
	for _, id := range w.state.JobIDs() {
		if j := w.state.Jobs.Ref(id); j.Phase == workload.Active && j.Spec.Tenant == b.tenant {
			a, _ := j.Current()
			sum += g2.maxCost(w.withCountedBid(j.Spec), len(a.Devices))
		}
	}
	return sum*(1+booksError) > b.amount
}

// maxCost returns the most that a budget may set aside for a job on some GPUs of a model.
func (m model) maxCost(spec workload.Spec, gpus int) float64 {
	span := cmp.Or(spec.Limits.Time, 31*24*time.Hour)
	if spec.Replica != nil {
		span = replicaReserve
	}
	return float64(gpus) * m.priceFor(spec) * span.Hours()
}

// nearlySpent reports whether a bill has reached the share of the budget at which people want to hear of it.
func (b *budget) nearlySpent(paid float64) bool { return paid >= b.amount*incident.NearlySpent/100 }
