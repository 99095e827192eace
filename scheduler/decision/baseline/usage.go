package baseline

import (
	"iter"

	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/tariff"
	"github.com/sluice-project/sluice/workload"
)

// Usage is what a fleet does: its net per hour from mining and jobs, above that of rest, and each class's draw.
type Usage struct {
	Net     workload.Rate
	Watts   []int64
	classes []Class
}

// AtRest returns the usage of a fleet in which no device works.
func AtRest(classes []Class) Usage {
	u := Usage{Watts: make([]int64, len(classes)), classes: classes}
	for i, c := range classes {
		u.Watts[i] = c.Devices * c.Idle.Watts
	}
	return u
}

// Add gives some of a class's resting devices a use.
func (u *Usage) Add(class int, devices int64, m market.Money) {
	idle := u.classes[class].Idle
	u.Net += workload.Rate(workload.MulDiv(int64(m.Gross-m.Energy+idle.Energy), devices, 1, workload.Down))
	u.Watts[class] += devices * (m.Watts - idle.Watts)
}

// SiteWatts returns the draw of a site's classes.
func (u Usage) SiteWatts(site workload.SiteName) (watts int64) {
	for i, c := range u.classes {
		if c.Site == site {
			watts += u.Watts[i]
		}
	}
	return watts
}

// Meter is what a running cluster knows of a site's present periods.
type Meter struct {
	Charged, HasQuota bool
	LeftWh            int64 // LeftWh is what Sluice has left of the quota.
}

// tenthsPerDevice is how finely miners are counted. Finer parts would change the gain, and so write to the log, in every round.
const tenthsPerDevice = 10

// Peaks gives a site's highest draw under each demand charge.
type Peaks func(*tariff.Demand) int64

// AddMiners adds the miners to a usage that holds the hall's jobs, and returns each site's peaks.
func (h *Hall) AddMiners(u *Usage, meterOf func(workload.SiteName) Meter) map[workload.SiteName]Peaks {
	room, besideJobs := h.Room(), h.Room()
	for ci, rest := range AtRest(h.Classes).Watts {
		h.take(besideJobs, ci, max(u.Watts[ci]-rest, 0), 1)
	}
	peaks := map[workload.SiteName]Peaks{}
	for site := range h.Sites { // Sites share no class, so order does not matter.
		list, _ := h.plugged(site, h.AllMiners(site, true), room)
		peaks[site] = h.addSiteMiners(u, site, meterOf(site), h.Fit(list, besideJobs, lookahead.Unlimited))
	}
	return peaks
}

func (h *Hall) addSiteMiners(u *Usage, site workload.SiteName, meter Meter, list []Miners) Peaks {
	floor, room := u.SiteWatts(site), h.Room()
	var limits Limits
	if meter.Charged && len(list) > 0 {
		limits = h.NewTimers(site).Limits
	}
	quota, lowest := h.BudgetToday(site, meter, list, limits, floor)
	for m, tenths := range withinBudget(h.Fit(list, room, h.limitNow(site, limits)), quota, h.Sites[site].Price) {
		u.Net += workload.Rate(workload.MulDiv(int64(m.Net), tenths, tenthsPerDevice, workload.Down))
		u.Watts[m.Class] += tenths * m.Watts / tenthsPerDevice
	}
	return func(d *tariff.Demand) int64 {
		highest := floor + h.Sites[site].FixedWatts
		for m, tenths := range withinBudget(h.Fit(list, room, limits.of(d)), quota, lowest) {
			highest += tenths * m.Watts / tenthsPerDevice
		}
		if !d.Counts(h.Now) {
			return min(highest, d.Watts())
		}
		return highest
	}
}

// withinBudget yields the miners that run at a price of energy, with their number in tenths.
func withinBudget(list []Miners, quota lookahead.Quota, price int64) iter.Seq2[Miners, int64] {
	return func(yield func(Miners, int64) bool) {
		room := quota.Watts
		for _, m := range list {
			tenths := tenthsPerDevice * m.Count
			if quota.Shared { // A miner that fits in part runs for that part of the time.
				tenths = min(tenths, workload.MulDiv(max(room, 0), tenthsPerDevice, m.Watts, workload.Up))
				room -= workload.MulDiv(tenths, m.Watts, tenthsPerDevice, workload.Up)
			}
			if m.Worth <= price+quota.Price || !yield(m, tenths) {
				return
			}
		}
	}
}

// BudgetToday spends today's share of a site's quota on its miners, beside a floor of other draw. It also returns the
// lowest price of the day.
func (h *Hall) BudgetToday(name workload.SiteName, meter Meter, list []Miners, limits Limits, floor int64) (quota lookahead.Quota, lowest int64) {
	site := h.Sites[name]
	if len(list) == 0 || (!meter.HasQuota && !meter.Charged) {
		return quota, site.Price
	}
	begin, midnight := config.PeriodOf("day", h.Now, site.Doc.Location())
	day := h.Prices.Day(name, begin, midnight)
	lowest = site.Price
	for _, s := range day.Spans {
		if !s.Banned && s.Metered != 0 {
			lowest = min(lowest, s.Price)
		}
	}
	if !meter.HasQuota {
		return quota, lowest
	}
	length := int64(midnight - begin)
	budget := max(site.quotaShare(length), workload.MulDiv(meter.LeftWh, length, int64(site.QuotaPeriod.Until-begin), workload.Down))
	floor += site.FixedWatts
	spare := budget - workload.MulDiv(floor, length, workload.HourMillis, workload.Up)
	return day.Outcomes().Quota(demandOf(floor, list), spare, limits.Lines(site.Demands, floor)), lowest
}
