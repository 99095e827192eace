package ledger

import (
	"cmp"

	"github.com/sluice-project/sluice/scheduler/model/revenue"
	"github.com/sluice-project/sluice/workload"
)

// Interval is a span of one device's time. To is 0 while it is open.
type Interval struct {
	From workload.Instant `json:"from"`
	To   workload.Instant `json:"to,omitempty"`
	Doing
	Booked
	// The marks are the price integrals up to which Booked counts.
	MarkAt     workload.Instant `json:"mark_at,omitempty"`
	MarkEnergy int64            `json:"mark_energy,omitempty"`
	MarkYield  int64            `json:"mark_yield,omitempty"`
	// Likewise for the time in which a price was not known.
	MarkNoEnergy int64 `json:"mark_no_energy,omitempty"`
	MarkNoYield  int64 `json:"mark_no_yield,omitempty"`
	MarkLevy     int64 `json:"mark_levy,omitempty"`
	MarkTier     int64 `json:"mark_tier,omitempty"`

	seat any // the clerk's; see Entered
}

// Doing is what splits intervals.
type Doing struct {
	Site   workload.SiteName   `json:"site,omitempty"`
	Use    workload.Use        `json:"use"`
	Watts  int64               `json:"watts"`            // at the meter
	Hash   int64               `json:"hash,omitempty"`   // milli-hashes/s after fees
	Coin   workload.CoinName   `json:"coin,omitempty"`   // whose yield Hash earns
	Rate   workload.Rate       `json:"rate,omitempty"`   // earned by training
	Tenant workload.TenantName `json:"tenant,omitempty"` // who pays Rate
	Reason workload.Reason     `json:"reason"`
	Plan   uint64              `json:"plan,omitempty"` // log index of the plan that decided
	// Estimated: nobody measures the watts, they are reckoned by model and use.
	Estimated bool `json:"estimated,omitempty"`
	// Assumed is the part of Watts that stands for a node's own draw without a measurement.
	Assumed int64 `json:"assumed,omitempty"`
	// Defies: it worked, or may have, though it was to rest.
	Defies bool `json:"defies,omitempty"`
	Sim    bool `json:"sim,omitempty"`
	// Owner and Status are set for a hosted machine. Its Sale prices its energy, and it has no Hash, Coin or Rate.
	Status Status              `json:"status,omitempty"`
	Owner  workload.TenantName `json:"owner,omitempty"`
	Sale   *revenue.Sale       `json:"sale,omitempty"`
}

// same reports whether nothing that splits an interval differs. Figures inside
// a reason do not split: they change with every price.
func (d Doing) same(o Doing) bool {
	return d.Site == o.Site && d.Use == o.Use && d.Watts == o.Watts && d.Hash == o.Hash && d.Coin == o.Coin &&
		d.Rate == o.Rate && d.Tenant == o.Tenant && d.Reason.Code == o.Reason.Code && d.Sim == o.Sim && d.Estimated == o.Estimated && d.Assumed == o.Assumed && d.Defies == o.Defies &&
		d.Owner == o.Owner && d.Status == o.Status && d.Sale.OrZero() == o.Sale.OrZero()
}

// estimatedWatts returns the part of Watts that nobody measured.
func (d *Doing) estimatedWatts() int64 {
	if d.Estimated {
		return d.Watts
	}
	return d.Assumed
}

// Booked is what time came to, as it is stored. Accounts adds its money up.
type Booked struct {
	Revenue    workload.Money `json:"revenue"`
	Energy     workload.Money `json:"energy"`      // cost; negative when we were paid to draw
	WattMillis int64          `json:"watt_millis"` // energy in watt-milliseconds
	// Unpriced is the time in ms for which a price was not known. Where both
	// prices were missing it may be overstated, up to the whole span.
	Unpriced int64 `json:"unpriced,omitempty"`
	// UnpricedWattMillis is the part of WattMillis that Energy is without, and
	// UnpricedMining the time in ms that Revenue is, as its price is not known. Only
	// books that are Parted tell them.
	UnpricedWattMillis int64 `json:"unpriced_watt_millis,omitempty"`
	UnpricedMining     int64 `json:"unpriced_mining,omitempty"`
	// UnpricedWork is what was mined in that time.
	UnpricedWork Work `json:"unpriced_work,omitzero"`
	// EstimatedWattMillis is the part of WattMillis that nobody measured.
	EstimatedWattMillis int64 `json:"estimated_watt_millis,omitempty"`
	// Levy is the part of Energy that falls on mining alone.
	Levy workload.Money `json:"levy,omitempty"`
	// Tier is the part of Energy that was paid in advance for tiers. The bills settle it.
	Tier workload.Money `json:"tier,omitempty"`
}

// add saturates: 292 MW drawn for a year is all that WattMillis can count.
func (b *Booked) add(o Booked) {
	b.Revenue = workload.Money(workload.AddClamped(int64(b.Revenue), int64(o.Revenue)))
	b.Energy = workload.Money(workload.AddClamped(int64(b.Energy), int64(o.Energy)))
	b.WattMillis = workload.AddClamped(b.WattMillis, o.WattMillis)
	b.Unpriced = workload.AddClamped(b.Unpriced, o.Unpriced)
	b.UnpricedWattMillis = workload.AddClamped(b.UnpricedWattMillis, o.UnpricedWattMillis)
	b.UnpricedMining = workload.AddClamped(b.UnpricedMining, o.UnpricedMining)
	b.UnpricedWork = b.UnpricedWork.plus(o.UnpricedWork)
	b.EstimatedWattMillis = workload.AddClamped(b.EstimatedWattMillis, o.EstimatedWattMillis)
	b.Levy = workload.Money(workload.AddClamped(int64(b.Levy), int64(o.Levy)))
	b.Tier = workload.Money(workload.AddClamped(int64(b.Tier), int64(o.Tier)))
}

// Line is one hour's total for one use at one site.
type Line struct {
	Site   workload.SiteName   `json:"site,omitempty"`
	Use    workload.UseKind    `json:"use"`
	Coin   workload.CoinName   `json:"coin,omitempty"`
	Tenant workload.TenantName `json:"tenant,omitempty"`
	Sim    bool                `json:"sim,omitempty"`
	Millis int64               `json:"millis"` // device-milliseconds
	Booked
	// Sale holds the terms as they were booked, and is a key of the line. Corrected replaces them in bills.
	Sale      *revenue.Sale `json:"sale,omitempty"`
	Corrected *revenue.Sale `json:"corrected,omitempty"`
	// Held is the time of guaranteed GPUs or of hosted machines, in device-milliseconds.
	Held int64 `json:"held,omitempty"`
	// Hall and Model are keys of a guarantee's lines. They name the GPUs that provide it.
	Hall  workload.HallName  `json:"hall,omitempty" since:"17"`
	Model workload.ModelName `json:"model,omitempty" since:"17"`
}

func (l Line) compare(o Line) int { return l.compareTo(&o) }

// compareTo ends at the first difference, as each device asks in every hour.
func (l *Line) compareTo(o *Line) int {
	switch {
	case l.Site != o.Site:
		return cmp.Compare(l.Site, o.Site)
	case l.Use != o.Use:
		return cmp.Compare(l.Use, o.Use)
	case l.Coin != o.Coin:
		return cmp.Compare(l.Coin, o.Coin)
	case l.Tenant != o.Tenant:
		return cmp.Compare(l.Tenant, o.Tenant)
	case l.Sale != o.Sale && l.Sale.OrZero() != o.Sale.OrZero():
		return l.Sale.OrZero().Compare(o.Sale.OrZero())
	case l.Hall != o.Hall:
		return cmp.Compare(l.Hall, o.Hall)
	case l.Model != o.Model:
		return cmp.Compare(l.Model, o.Model)
	}
	return workload.CompareBool(l.Sim, o.Sim)
}

// Hour is one market hour. AllMining and AllParked are what the fleet would
// have netted under the simpler rules; they are comparisons, never booked.
type Hour struct {
	At        workload.Instant `json:"at"`
	Millis    int64            `json:"millis"` // elapsed
	Lines     []Line           `json:"lines"`
	AllMining workload.Money   `json:"all_mining"`
	AllParked workload.Money   `json:"all_parked"`
	// Gain is the net above that of the hall without Sluice, in the Compared milliseconds for which it is known.
	Gain     workload.Money `json:"gain,omitempty"`
	Compared int64          `json:"compared,omitempty"`
	// Means are the prices that the hour is booked at, where the book notes them.
	Means []Mean `json:"means,omitempty"`
}

// Step is an energy price from an instant on, in micro-units per kWh. Known is
// false where no price is known. Assumed is then what is decided by meanwhile, and
// never booked; 0: there is nothing to go by.
type Step struct {
	At          workload.Instant `json:"at"`
	MicroPerKWh int64            `json:"micro_per_kwh"`
	Known       bool             `json:"known"`
	Assumed     int64            `json:"assumed,omitempty"`
	// Levy comes on top of each kWh of mining, whether the price is known or not.
	Levy int64 `json:"levy,omitempty" since:"11"`
	// Tier is the part of MicroPerKWh by which the expected tiers differ from the last one.
	Tier int64 `json:"tier,omitempty" since:"12"`
}

// For is what a kWh of a use costs.
func (s Step) For(use workload.UseKind) int64 {
	if use == workload.Mining {
		return s.MicroPerKWh + s.Levy
	}
	return s.MicroPerKWh
}

// Alike reports whether two steps differ in nothing but their beginning.
func (s Step) Alike(o Step) bool {
	o.At = s.At
	return s == o
}

// Energy is one site's price: now, its integral since the hour began, the
// steps to come, and those of the last day.
type Energy struct {
	Now      Step   `json:"now"`
	Integral int64  `json:"integral"`          // micro x ms / kWh
	Unknown  int64  `json:"unknown,omitempty"` // ms without a price since the hour began
	Levied   int64  `json:"levied,omitempty"`  // the integral of the levy
	Tiered   int64  `json:"tiered,omitempty"`  // It is the integral of Tier, which Integral lacks.
	Ahead    []Step `json:"ahead,omitempty"`
	Past     []Step `json:"past,omitempty"`
}

// Yield is one coin's earning power.
type Yield struct {
	Now      workload.Hashprice `json:"now"`
	Known    bool               `json:"known"`
	Integral int64              `json:"integral"`          // micro x ms / h for 10^Scale H/s
	Unknown  int64              `json:"unknown,omitempty"` // ms without a price since the hour began
	Before   Rebased            `json:"before,omitzero"`   // only while the book is Noting
	Former   FormerYield        `json:"former,omitzero"`
}

// FormerYield is the price that a coin had before its present one, on the same scale.
type FormerYield struct {
	Until        workload.Instant `json:"until"`
	MicroPerHour int64            `json:"micro_per_hour"`
	Known        bool             `json:"known"`
}

// Baseline is what simpler rules would net now, for the whole fleet.
type Baseline struct {
	AllMining workload.Rate `json:"all_mining"`
	AllParked workload.Rate `json:"all_parked"`
	// Gain is what the plan nets above the hall without Sluice. It is known if Compared is set.
	Gain     workload.Rate `json:"gain,omitempty" since:"12"`
	Compared bool          `json:"compared,omitempty" since:"12"`
}

// BaseSum integrates the baseline since the hour began, in micro x ms / h, so
// that the hour's figure does not depend on how often time was advanced.
type BaseSum struct {
	AllMining int64 `json:"all_mining"`
	AllParked int64 `json:"all_parked"`
	Gain      int64 `json:"gain,omitempty"`
}
