package ledger

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/revenue"
	"github.com/sluice-project/sluice/workload"
)

// SetUnseen says that nobody sees a device from now on. It may draw up to maxWatts, so no offer
// pays for that power as undrawn.
func (b *Book) SetUnseen(id workload.DeviceID, do Doing, maxWatts int64) {
	b.Set(id, do)
	if b.Unseen == nil {
		b.Unseen = map[workload.DeviceID]int64{}
	}
	b.Unseen[id] = maxWatts
}

// SetUnknownSince is Set for unknown time that began in the past. It goes no further back than the device's unbooked
// time, which begins with its interval or with the hour. It returns the work that it has dropped. The caller must
// take that out of the load profile.
func (b *Book) SetUnknownSince(id workload.DeviceID, unknown Doing, since workload.Instant) Recovered {
	iv, now := b.Open.Of(id), b.At
	since = min(max(since, iv.MarkAt), now)
	dropped := Recovered{Hour: hourOf(since), From: since, Device: id, Doing: iv.Doing, Millis: int64(now - since)}
	dropped.Booked.Revenue = b.value(iv).Revenue

	b.skipEnergyPrices(iv, since)
	b.skipYields(iv, since)
	b.At = since
	dropped.Booked.Revenue -= b.value(iv).Revenue
	b.Set(id, unknown)
	b.At = now
	return dropped
}

// skipEnergyPrices moves an interval's marks past the site's prices since an instant.
func (b *Book) skipEnergyPrices(iv *Interval, since workload.Instant) {
	e := b.Energy[iv.Site]
	until := b.At
	for i := len(e.Past) - 1; i >= 0 && since < until; i-- {
		step := e.Past[i]
		from := max(step.At, since)
		millis := int64(until - from)
		iv.MarkEnergy += (step.MicroPerKWh - step.Tier) * millis
		iv.MarkLevy += clampPrice(workload.Rate(step.Levy)) * millis
		iv.MarkTier += step.Tier * millis
		if !step.Known {
			iv.MarkNoEnergy += millis
		}
		until = from
	}
	iv.MarkNoEnergy = min(iv.MarkNoEnergy+int64(until-since), e.Unknown) // The site had no price before its first step.
}

// skipYields moves an interval's marks past its coin's prices since an instant. The former price stands for all older
// ones, so the marks must not pass the integrals.
func (b *Book) skipYields(iv *Interval, since workload.Instant) {
	y := b.Yields[iv.Coin]
	skip := func(price int64, known bool, millis workload.Instant) {
		iv.MarkYield = min(iv.MarkYield+price*int64(millis), y.Integral)
		if !known {
			iv.MarkNoYield = min(iv.MarkNoYield+int64(millis), y.Unknown)
		}
	}
	changed := max(y.Former.Until, since)
	skip(y.Former.MicroPerHour, y.Former.Known, changed-since)
	skip(y.Now.MicroPerHour, y.Known, b.At-changed)
	if since == iv.MarkAt {
		iv.MarkYield, iv.MarkNoYield = y.Integral, y.Unknown
	}
}

// unseenWatts is what the unseen devices of a site may draw.
func (b *Book) unseenWatts(site workload.SiteName) int64 {
	var sum int64
	for id, watts := range b.Unseen { // A sum does not depend on the order.
		if b.Open.Of(id).Site == site {
			sum = workload.AddClamped(sum, watts)
		}
	}
	return sum
}

// UnknownMillis is the device time of some hours that nobody saw.
func UnknownMillis(hours []Hour) int64 {
	var sum int64
	for _, h := range hours {
		for _, l := range h.Lines {
			if l.Use == workload.Unknown {
				sum += l.Millis
			}
		}
	}
	return sum
}

// Recovered is what Recover or Restate added to one line of one hour. The line of unknown time gets negative
// Millis.
type Recovered struct {
	Hour   workload.Instant
	From   workload.Instant // From is the start of recovered work.
	Device workload.DeviceID
	// Hall and Model place an entry without a device.
	Hall   workload.HallName
	Model  workload.ModelName
	Doing  Doing
	Millis int64
	Booked Booked
}

// Recover books what a device did in a span that the book holds as unknown, at the prices of those
// hours. The device's interval of that span must be closed. The clerk is not called.
func (b *Book) Recover(id workload.DeviceID, from, to workload.Instant, do Doing) []Recovered {
	var out []Recovered
	unknown := Doing{Site: do.Site, Use: workload.Use{Kind: workload.Unknown}, Sim: do.Sim, Owner: do.Owner}
	listed := Interval{From: from, To: to, Doing: do}
	if closed := b.Closed[id]; len(closed) > 0 {
		listed.From = max(from, closed[0].From)
	}
	for at := from; at < to; {
		end := min(to, hourOf(at)+workload.HourMillis)
		if h := b.editHour(hourOf(at)); h != nil && h.removeTime(unknown, int64(end-at)) {
			got := b.valuePast(h, at, end, do)
			h.addToLine(do, int64(end-at), got)
			out = append(out,
				Recovered{Hour: hourOf(at), Device: id, Doing: unknown, Millis: int64(at - end)},
				Recovered{Hour: hourOf(at), From: at, Device: id, Doing: do, Millis: int64(end - at), Booked: got})
			if listed.From < end {
				listed.Booked.add(b.valuePast(h, max(at, listed.From), end, do))
			}
		}
		at = end
	}
	if out != nil && listed.From < listed.To {
		b.replaceClosed(id, listed)
	}
	return out
}

// hourIndex finds one of the recent hours.
func (b *Book) hourIndex(hour workload.Instant) (int, bool) {
	for i := max(len(b.Hours)-2, 0); i < len(b.Hours); i++ { // Each device asks for one of these when an hour ends.
		if b.Hours[i].At == hour {
			return i, true
		}
	}
	return searchHours(b.Hours, hour)
}

func lineOf(do Doing) Line {
	return Line{Site: do.Site, Use: do.Use.Kind, Coin: do.Coin, Tenant: do.Tenant, Sim: do.Sim, Sale: do.Sale}
}

// removeTime removes time from a line, if the line has that much.
func (h *Hour) removeTime(do Doing, millis int64) bool {
	j, found := slices.BinarySearchFunc(h.Lines, lineOf(do), Line.compare)
	if !found || h.Lines[j].Millis < millis {
		return false
	}
	h.Lines = slices.Clone(h.Lines) // Copies of the book share the lines.
	h.Lines[j].Millis -= millis
	if h.Lines[j] == lineOf(do) {
		h.Lines = slices.Delete(h.Lines, j, j+1)
	}
	return true
}

// addToLine adds to a line. It follows take, which has cloned the lines.
func (h *Hour) addToLine(do Doing, millis int64, got Booked) {
	l := h.LineFor(lineOf(do))
	l.Millis += millis
	l.add(got)
}

// replaceClosed puts an interval in the place of the unknown ones that it overlaps. These have
// no amounts, so they can be cut.
func (b *Book) replaceClosed(id workload.DeviceID, recovered Interval) {
	var before, after []Interval
	for _, iv := range b.Closed[id] {
		if iv.From < recovered.From {
			head := iv
			head.To = min(iv.To, recovered.From)
			before = append(before, head)
		}
		if iv.To > recovered.To {
			iv.From = max(iv.From, recovered.To)
			after = append(after, iv)
		}
	}
	all := slices.Concat(before, []Interval{recovered}, after)
	b.Closed[id] = all[max(len(all)-b.keep(), 0):]
}

// valuePast values a span within one hour. It rounds as value does.
func (b *Book) valuePast(hour *Hour, from, to workload.Instant, do Doing) Booked {
	span := int64(to - from)
	got := Booked{WattMillis: workload.MulDiv(do.Watts, span, 1, workload.Up)}
	got.EstimatedWattMillis = workload.MulDiv(do.estimatedWatts(), span, 1, workload.Up)
	price, levy, unpriced := b.Energy[do.Site].integralOver(from, to)
	if mean, noted := hour.mean(Mean{Site: do.Site}); noted { // A correction changes only the mean.
		price, unpriced = mean.Micro*span, 0
	}
	if do.Use.Kind == workload.Mining {
		got.Levy = workload.Money(workload.MulDiv(do.Watts, levy, 1000*workload.HourMillis, workload.Up))
	}
	got.Energy = workload.Money(workload.AddClamped(workload.MulDiv(do.Watts, price, 1000*workload.HourMillis, workload.Up), int64(got.Levy)))
	period := revenue.Period{Millis: span, WattMillis: got.WattMillis, EnergyCost: got.Energy}
	if do.Watts > 0 {
		got.Unpriced, got.UnpricedWattMillis = unpriced, workload.MulDiv(do.Watts, unpriced, 1, workload.Up)
	}
	if do.Hash > 0 {
		work := WorkOf(do.Hash, span)
		if yield, known := b.meanYield(hour, do.Coin); known {
			period.Coins = work.worth(yield)
		} else {
			got.Unpriced, got.UnpricedMining, got.UnpricedWork = span, span, work
		}
	}
	got.Revenue = do.Sells().Over(period)
	return got
}

func (h Hour) mean(of Mean) (Mean, bool) {
	j, noted := slices.BinarySearchFunc(h.Means, of, Mean.compare)
	if !noted {
		return of, false
	}
	return h.Means[j], true
}

// integralOver integrates the price and the levy over a span of the past, and counts the
// milliseconds without a price. Before the oldest step that is kept, only its levy counts.
func (e Energy) integralOver(from, to workload.Instant) (price, levy, unpriced int64) {
	unpriced = int64(to - from)
	for i := len(e.Past) - 1; i >= 0 && from < to; i-- {
		step := e.Past[i]
		start := min(max(step.At, from), to)
		if step.Known {
			price += (step.MicroPerKWh - step.Tier) * int64(to-start)
			unpriced -= int64(to - start)
		}
		if i == 0 {
			start = from
		}
		levy += clampPrice(workload.Rate(step.Levy)) * int64(to-start)
		to = start
	}
	return price, levy, unpriced
}

// meanYield is a coin's mean price in an hour. Of the present hour it is the mean so far.
func (b *Book) meanYield(h *Hour, coin workload.CoinName) (workload.Hashprice, bool) {
	if b.over(h.At) {
		mean, noted := h.mean(Mean{Coin: coin})
		return workload.Hashprice{MicroPerHour: mean.Micro, Scale: mean.Scale}, noted
	}
	y := b.Yields[coin]
	if priced := h.Millis - y.Unknown; priced > 0 && y.Integral > 0 && y.Before == (Rebased{}) {
		return workload.Hashprice{MicroPerHour: y.Integral / priced, Scale: y.Now.Scale}, true
	}
	return y.Now, y.Known
}
