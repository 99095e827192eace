package planner

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// GPUKind is the GPUs of one model in one hall.
type GPUKind struct {
	Site  workload.SiteName
	Hall  workload.HallName
	Model workload.ModelName
	// Reserved directs a reservation to these GPUs. It is the whole gang only for a job that reserves.
	Reserved []workload.DeviceID
	// QuotaPrice is what a kWh of the site's energy quota would earn in other hours, in micro-units.
	QuotaPrice int64
	Devices    int
}

// JobPlace is where and when a job would start, by one round. Its Devices are those of the job.
type JobPlace struct {
	GPUKind
	Pays     workload.Money   // It covers the whole time limit.
	StartsBy workload.Instant // It is 0 if unknown.
	Waits    workload.Reason  // It is empty if the job starts at once.
}

const dayMillis = 24 * workload.HourMillis

// kindOf describes some devices of a class.
func (b *Board) kindOf(class, devices int, reserved ...workload.DeviceID) GPUKind {
	c := b.inventory.classes[class]
	return GPUKind{Site: c.site, Hall: c.key.hall, Model: c.key.model, Devices: devices, Reserved: reserved, QuotaPrice: b.energy.quotas[c.site].MicroPerKWh}
}

// Place returns the GPUs that the job would get and what it pays for them. It reports false if none could take it.
func (s Submission) Place() (JobPlace, bool) {
	b := s.Round.Board
	class, money, width := s.likelyPlace()
	if class == decide.None {
		return JobPlace{}, false
	}
	kind := b.kindOf(class, width, b.inventory.devices[b.inventory.classes[class].devices[0]])
	return JobPlace{GPUKind: kind, Pays: money.Gross.Over(s.Job.Spec.Limits.Time.Milliseconds(), workload.Up) * workload.Money(width)}, true
}

// likelyPlace returns the class on which the job starts, or else that on which it gains most, with the money of one GPU.
func (s Submission) likelyPlace() (class int, money market.Money, width int) {
	b, spec := s.Round.Board, s.Job.Spec
	if starts := s.insertion().Starts; len(starts) > 0 { // The leader tries that first, and may choose other GPUs than a round.
		if i, inside := b.inventory.place(starts[0].Devices[0].Device); inside {
			class = b.Inventory.Devices[i].Class
			money, _ = b.paces.training(class, config.PayerOf(&spec), 0)
			return class, money, len(starts[0].Devices)
		}
	}
	if s.Starts() {
		o := b.offering.offers[s.Round.Placed.Uses[s.placed()[0]].Index]
		return o.class, o.money, o.width
	}
	return b.bestPlace(spec)
}

// bestPlace returns the class on which a job would add most, whether or not its GPUs are free.
func (b *Board) bestPlace(spec workload.Spec) (class int, money market.Money, width int) {
	class, width = decide.None, narrowest(spec.Gang)
	for ci, c := range b.inventory.classes {
		m, ok := b.paces.training(ci, config.PayerOf(&spec), 0)
		fits := ok && b.inventory.trains(&spec, c) && len(b.inventory.groupOf(ci).devices) >= width
		if fits && (class == decide.None || b.values.gain(m, ci) > b.values.gain(money, class)) {
			class, money = ci, m
		}
	}
	return class, money, width
}

// Pays is the whole job's rate on the GPUs that it would get, or 0 if none could take it.
func (s Submission) Pays() workload.Rate {
	_, money, width := s.likelyPlace()
	return money.Gross * workload.Rate(width)
}

// Pays is a job's rate at full power on the GPUs that it has, or else on those that suit it best. It needs no solve.
func (r *Round) Pays(j state.Job) (pays workload.Rate) {
	b := r.Board
	if j.Phase != workload.Active {
		_, money, width := b.bestPlace(j.Spec)
		return money.Gross * workload.Rate(width)
	}
	attempt, _ := j.Current()
	for _, id := range attempt.Devices {
		i, inside := b.inventory.place(id)
		if !inside {
			return 0
		}
		money, _ := b.paces.training(b.Inventory.Devices[i].Class, config.PayerOf(&j.Spec), 0)
		pays += money.Gross
	}
	return pays
}

// GPUKinds lists the GPUs that could run a job at a known price of energy. Each kind's Reserved is
// a device without a job, or else that of the job which pays least.
func (r *Round) GPUKinds() []GPUKind {
	b := r.Board
	var kinds []GPUKind
	var pays []workload.Rate // It holds what the job on each kind's device pays.
	for ci, c := range b.inventory.classes {
		if _, trains := b.paces.training(ci, config.Payer{}, 0); !trains || !c.trainable() || !b.sites.byName[c.site].known {
			continue
		}
		k := slices.IndexFunc(kinds, func(o GPUKind) bool { return o.Site == c.site && o.Hall == c.key.hall && o.Model == c.key.model })
		if k < 0 {
			k = len(kinds)
			kinds, pays = append(kinds, b.kindOf(ci, 0)), append(pays, 0)
		}
		kinds[k].Devices += len(c.devices)
		for _, i := range c.devices {
			pay := workload.Rate(0)
			if use := r.Placed.Uses[i]; use.Kind == decide.UseJob {
				o := b.offering.offers[use.Index]
				pay = o.money.Gross * workload.Rate(o.width)
			}
			if kinds[k].Reserved == nil || pay < pays[k] {
				kinds[k].Reserved, pays[k] = []workload.DeviceID{b.inventory.devices[i]}, pay
			}
		}
	}
	slices.SortFunc(kinds, func(a, b GPUKind) int {
		return cmp.Or(cmp.Compare(a.Site, b.Site), cmp.Compare(a.Hall, b.Hall), cmp.Compare(a.Model, b.Model))
	})
	return kinds
}
