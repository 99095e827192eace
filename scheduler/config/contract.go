package config

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// maxContracts bounds a chain of tariffs that name each other in otherwise.
const maxContracts = 32

// DateOf is the local day of an instant.
func DateOf(at workload.Instant, zone *time.Location) Date {
	return Date(at.Time().In(zone).Format(time.DateOnly))
}

// Begins is the first instant of the day in a zone.
func (d Date) Begins(zone *time.Location) (workload.Instant, bool) {
	t, err := time.ParseInLocation(time.DateOnly, string(d), zone)
	return workload.InstantOf(t), err == nil
}

// Contracts lists a site's own tariff and the chain of fallbacks named in otherwise.
func (s *Set) Contracts(site *Site) []*Tariff {
	var out []*Tariff
	if site == nil {
		return nil
	}
	for t := s.Tariff(site.Tariff); t != nil && len(out) < maxContracts; t = s.Tariff(t.Otherwise) {
		out = append(out, t)
	}
	return out
}

// ContractAt returns the first tariff that is in force at an instant, or nil.
func ContractAt(contracts []*Tariff, at workload.Instant, zone *time.Location) *Tariff {
	for _, t := range contracts {
		if t.From == "" && t.Until == "" {
			return t
		}
		if day := DateOf(at, zone); day >= t.From && (t.Until == "" || day <= t.Until) {
			return t
		}
	}
	return nil
}

// TariffAt is the tariff that holds at a site at an instant, or nil.
func (s *Set) TariffAt(site *Site, at workload.Instant) *Tariff {
	if site == nil {
		return nil
	}
	return ContractAt(s.Contracts(site), at, site.Location())
}

// NextPrice is the first instant after at when a table or another contract changes a site's price.
func (s *Set) NextPrice(site *Site, at workload.Instant) (next workload.Instant, more bool) {
	zone, contracts := site.Location(), s.Contracts(site)
	if t := ContractAt(contracts, at, zone); t != nil {
		next, more = t.NextChange(at, zone)
	}
	for _, t := range contracts {
		begins, first := t.From.Begins(zone)
		if first && begins > at && (!more || begins < next) {
			next, more = begins, true
		}
		if day, last := t.Until.Begins(zone); last {
			if _, ends := PeriodOf("day", day, zone); ends > at && (!more || ends < next) {
				next, more = ends, true
			}
		}
	}
	return next, more
}

// EnergyFeeds names the feeds that give tariffs their prices, in order.
func (s *Set) EnergyFeeds() []string {
	var names []string
	for d := range s.OfKind(KindTariff) {
		if d.Tariff.Feed != "" {
			names = append(names, d.Tariff.Feed)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Zone is the time zone by which the cluster counts days: that of its first site.
func (s *Set) Zone() *time.Location {
	for d := range s.OfKind(KindSite) {
		return d.Site.Location()
	}
	return time.UTC
}

// Windowed reports whether the charge applies only at certain times.
func (d *DemandCharge) Windowed() bool {
	return d.Days != 0 || d.Hours != nil || d.Months != 0 || d.Except != nil
}

// Counts reports whether the draw at an instant counts toward the charge.
func (d *DemandCharge) Counts(at workload.Instant, zone *time.Location) bool {
	return !d.Windowed() || d.counts(at.Time().In(zone))
}

func (d *DemandCharge) counts(u time.Time) bool {
	return d.Months.Has(u.Month()) && during(d.Days, d.Hours, d.Except, u)
}

// Window returns the current or next period before until in which the draw counts. A period that is already open
// starts at from, so its terms stay the same while it lasts. If no period is left, both results are until.
func (d *DemandCharge) Window(from, at, until workload.Instant, zone *time.Location) (opens, closes workload.Instant) {
	edge := func(at workload.Instant) workload.Instant {
		days := int((until-at)/(24*workload.HourMillis)) + 2
		if next, ok := nextEdge(at, zone, addHours([]int{0}, d.Hours), days, func(u time.Time) any { return d.counts(u) }); ok {
			return min(next, until)
		}
		return until
	}
	if d.Counts(at, zone) {
		return from, edge(at)
	}
	opens = edge(at)
	return opens, edge(opens)
}

// LookbackMonths returns how many earlier months the ratchet covers.
func (r *Ratchet) LookbackMonths() int { return cmp.Or(r.Months, ratchetMonths) }

const ratchetMonths = 11

func (t *Tariff) checkContract(bad report) {
	if t.From != "" && t.Until != "" && t.From > t.Until {
		bad("until", "%s is before from %s", t.Until, t.From)
	}
	if t.Otherwise != "" && t.From == "" && t.Until == "" {
		bad("otherwise", "never holds: give from or until")
	}
	if d := t.DemandCharge; d != nil && d.Ratchet != nil {
		if d.Per != "month" {
			bad("demandCharge.ratchet", "counts months: write per: month")
		}
		if d.Ratchet.Months > ratchetMonths {
			bad("demandCharge.ratchet.months", "must be at most %d", ratchetMonths)
		}
	}
}

// otherwise checks that a chain of tariffs has an end.
func (v *validator) otherwise(t *Tariff) {
	if v.refers("otherwise", KindTariff, t.Otherwise) && len(v.set.Contracts(&Site{Tariff: v.key.Name})) == maxContracts {
		v.bad("otherwise", "leads in a circle, or through %d tariffs", maxContracts)
	}
}

// Succeed lets a tariff with a start date replace the tariff of the same name without a gap. next is d
// with its otherwise set. kept is the old tariff under a new name, if it is still needed.
func (s *Set) Succeed(d Document, today Date) (next Document, kept *Document) {
	old := s.Tariff(d.Name)
	if d.Tariff == nil || d.Tariff.From == "" || d.Tariff.Otherwise != "" || old == nil {
		return d, nil
	}
	t := *d.Tariff
	switch {
	case old.From == t.From || old.From > today: // This is the same contract again.
		t.Otherwise = old.Otherwise
	case t.From > today:
		suffix := "-before-" + string(t.From)
		t.Otherwise = d.Name[:min(len(d.Name), 63-len(suffix))] + suffix
		kept = &Document{Kind: KindTariff, Name: t.Otherwise, Tariff: old}
	}
	d.Tariff = &t
	return d, kept
}
