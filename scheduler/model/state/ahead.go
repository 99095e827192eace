package state

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// mergeCurves merges the prices that energy feeds have published, and drops the curves of deleted feeds.
func (s *State) mergeCurves(news map[string]market.Curve) {
	if len(news) == 0 {
		return
	}
	curves := map[string]market.Curve{}
	maps.Copy(curves, s.Curves)
	for name, c := range news { // Entries are independent, so order does not matter.
		curves[name] = curves[name].With(c, s.At)
	}
	maps.DeleteFunc(curves, func(name string, _ market.Curve) bool { return s.Policy.Feed(name) == nil })
	s.Curves = curves
}

// JobLoad is the mean number of devices, draw and pay of a site's jobs over the last week.
type JobLoad struct {
	Devices, Watts int64
	Pays           workload.Rate
	MicroDevices   int64 // MicroDevices is Devices in millionths.
	// Levels are sample hours, sorted by draw. Each stands for an equal share of the week.
	Levels []JobLoad
}

const (
	loadHours  = 7 * 24
	loadLevels = 12
)

// loadOf averages sums over a number of milliseconds.
func loadOf(held, drawn, paid, millis int64) JobLoad {
	return JobLoad{Devices: held / millis, MicroDevices: workload.MulDiv(held, int64(workload.One), millis, workload.Down),
		Watts: drawn / millis, Pays: workload.Rate(workload.MulDiv(paid, workload.HourMillis, millis, workload.Down))}
}

// jobLoads computes the job load of each site that has an energy quota, a demand charge or a period's target.
func (s *State) jobLoads() map[workload.SiteName]JobLoad {
	if s.memo == nil { // The state is itself a view, which has them already.
		return s.JobLoads
	}
	var out map[workload.SiteName]JobLoad
	for d := range s.Policy.OfKind(config.KindSite) {
		site := workload.SiteName(d.Name)
		if d.Site.EnergyQuota == nil && !s.Policy.HasPeriodTarget() && !slices.ContainsFunc(s.Policy.Contracts(d.Site), (*config.Tariff).HasDemandCharge) {
			continue
		}
		var millis, held, drawn, paid int64
		over := s.Book.Hours[:max(len(s.Book.Hours)-1, 0)] // The newest hour is incomplete.
		over = over[max(len(over)-loadHours, 0):]
		hours := make([]JobLoad, 0, len(over))
		for _, h := range over {
			var hourHeld, hourDrawn, hourPaid int64
			for i := range h.Lines {
				if l := &h.Lines[i]; l.Site == site && l.Use == workload.Training {
					hourHeld, hourDrawn, hourPaid = hourHeld+l.Millis, workload.AddClamped(hourDrawn, l.WattMillis), workload.AddClamped(hourPaid, int64(l.Revenue))
				}
			}
			millis, held, drawn, paid = millis+h.Millis, held+hourHeld, workload.AddClamped(drawn, hourDrawn), workload.AddClamped(paid, hourPaid)
			hours = append(hours, loadOf(hourHeld, hourDrawn, hourPaid, max(h.Millis, 1)))
		}
		if held == 0 || millis == 0 {
			continue
		}
		if out == nil {
			out = map[workload.SiteName]JobLoad{}
		}
		load := loadOf(held, drawn, paid, millis)
		slices.SortStableFunc(hours, func(a, b JobLoad) int { return cmp.Compare(a.Watts, b.Watts) })
		for i := range loadLevels {
			load.Levels = append(load.Levels, hours[(2*i+1)*len(hours)/(2*loadLevels)])
		}
		out[site] = load
	}
	return out
}

// Fork returns an independent state that starts from a view, at the same instant or a later one. Its
// ledger begins with past, the hours that quotas, budgets and demand charges depend on.
func Fork(v *View, past []ledger.Hour, at workload.Instant) *State {
	s := ForkUnbooked(v, at)
	s.memo.unbooked = false
	for _, h := range past {
		h.Lines = slices.Clone(h.Lines)
		s.Book.Hours = append(s.Book.Hours, h)
	}
	if v.Book != nil {
		s.forkLoads(v)
	}
	for _, id := range s.DeviceIDs() {
		s.account(s.Devices.Ref(id))
	}
	s.Targets = v.Targets // They come last, as their levels include the devices already.
	s.setTargetLevels(func(c *TargetCount, _ TargetLevel) TargetLevel { return s.bookedLevel(c) })
	return s
}

// ForkUnbooked is Fork without accounts and targets, at no cost that grows with the fleet. It serves commands that
// take no time.
func ForkUnbooked(v *View, at workload.Instant) *State {
	s := v.copy()
	if s.Schema < SchemaVersion { // A raise would keep the earlier behaviours too.
		s.Upgrade.From = cmp.Or(s.Upgrade.From, s.Schema)
	}
	s.memo, s.JobLoads, s.At, s.Schema = newMemo(), nil, max(at, v.At), SchemaVersion
	s.Requests, s.RequestOrder = map[string]Request{}, nil
	s.Waiting, s.Finished = slices.Clone(v.Waiting), slices.Clone(v.Finished)
	s.Book = ledger.New(s.At)
	s.Book.Parted = true
	s.memo.unbooked, s.Targets = true, nil
	return s
}
