package ledger

import (
	"cmp"
	"math/big"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Mean is the price of an hour, averaged over its time: of a kWh at a Site, or of an hour of
// 10^Scale hashes/s for a Coin. Micro is in micro-units.
type Mean struct {
	Site  workload.SiteName `json:"site,omitempty"`
	Coin  workload.CoinName `json:"coin,omitempty"`
	Micro int64             `json:"micro"`
	Scale uint8             `json:"scale,omitempty"`
}

func meanOf(coin workload.CoinName, p workload.Hashprice) Mean {
	return Mean{Coin: coin, Micro: max(0, min(p.MicroPerHour, maxPrice)), Scale: min(p.Scale, 30)}
}

func (m Mean) compare(o Mean) int {
	return cmp.Or(cmp.Compare(m.Site, o.Site), cmp.Compare(m.Coin, o.Coin))
}

// Exact is the price without its scale.
func (m Mean) Exact() *big.Rat {
	return new(big.Rat).SetFrac(big.NewInt(m.Micro), new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(m.Scale)), nil))
}

// noteMeans keeps the prices of the hour that ends, where they were known throughout.
func (b *Book) noteMeans() {
	i, ok := b.hourOver(b.At - workload.HourMillis)
	if !b.Noting || !ok || b.Hours[i].Millis == 0 {
		return
	}
	span := b.Hours[i].Millis
	var means []Mean
	for site, e := range b.Energy { // sorted below
		if site != "" && e.Unknown == 0 {
			means = append(means, Mean{Site: site, Micro: e.Integral / span})
		}
	}
	for coin, y := range b.Yields { // likewise
		if y.Unknown == 0 && !y.Before.Unknown {
			before := rescale(y.Before.Mean, y.Now.Scale).MicroPerHour
			means = append(means, Mean{Coin: coin, Micro: workload.AddClamped(y.Integral/span, before), Scale: y.Now.Scale})
		}
	}
	slices.SortFunc(means, Mean.compare)
	b.Hours[i].Means = means
}

func (b *Book) setMean(hour int, m Mean) {
	if !b.Noting {
		return
	}
	means := slices.Clone(b.Hours[hour].Means) // copies of the book share them
	if j, ok := slices.BinarySearchFunc(means, m, Mean.compare); ok {
		means[j] = m
	} else {
		means = slices.Insert(means, j, m)
	}
	b.Hours[hour].Means = means
}

// hourOver finds an hour that is booked to its end.
func (b *Book) hourOver(hour workload.Instant) (int, bool) {
	i, ok := slices.BinarySearchFunc(b.Hours, hour, func(h Hour, at workload.Instant) int { return cmp.Compare(h.At, at) })
	return i, ok && b.over(hour)
}

// BookedAt is the price of a site's energy, or of a coin's work, in an hour that is over. It is
// not known while a price is missing. An hour that noted no mean tells that of its energy by
// its lines.
func (b *Book) BookedAt(site workload.SiteName, coin workload.CoinName, hour workload.Instant) (Mean, bool) {
	m := Mean{Site: site, Coin: coin}
	i, ok := b.hourOver(hour)
	if !ok {
		return m, false
	}
	var drawn Booked
	for _, l := range b.Hours[i].Lines {
		if (site != "" && l.Site == site && l.WattMillis > 0) || (coin != "" && l.Coin == coin) {
			drawn.add(l.Booked)
		}
	}
	if (site != "" && (drawn.WattMillis == 0 || drawn.UnpricedWattMillis > 0)) || (coin != "" && (drawn.Revenue == 0 || drawn.UnpricedMining > 0)) {
		return m, false
	}
	if j, noted := slices.BinarySearchFunc(b.Hours[i].Means, m, Mean.compare); noted {
		return b.Hours[i].Means[j], true
	}
	if site == "" {
		return m, false
	}
	m.Micro = workload.MulDiv(int64(drawn.Energy-drawn.Levy), 1000*workload.HourMillis, drawn.WattMillis, workload.Down)
	return m, true
}

// Mend books an hour that is over at another price, and returns what its lines became more.
// Energy costs its kWh at the new mean. Mining earns in proportion to the new mean and the old.
func (b *Book) Mend(hour workload.Instant, to Mean) []Correction {
	if to.Coin != "" {
		to = meanOf(to.Coin, workload.Hashprice{MicroPerHour: to.Micro, Scale: to.Scale})
	}
	to.Micro = max(-maxPrice, min(to.Micro, maxPrice))
	was, known := b.BookedAt(to.Site, to.Coin, hour)
	if !known || was.Exact().Cmp(to.Exact()) == 0 || (to.Coin != "" && (was.Micro == 0 || to.Micro == 0)) { // no revenue could be scaled back from 0
		return nil
	}
	i, _ := b.hourOver(hour)
	lines := slices.Clone(b.Hours[i].Lines) // copies of the book share them
	var out []Correction
	for j, l := range lines {
		var got Booked
		switch {
		case to.Site != "" && l.Site == to.Site && l.WattMillis > 0:
			got.Energy = workload.Money(workload.MulDiv(l.WattMillis, to.Micro, 1000*workload.HourMillis, workload.Up)) + l.Levy - l.Energy
		case to.Coin != "" && l.Coin == to.Coin:
			r := new(big.Rat).Quo(to.Exact(), was.Exact())
			n := new(big.Int).Mul(big.NewInt(int64(l.Revenue)), r.Num())
			n.Quo(n, r.Denom())
			if n.IsInt64() {
				got.Revenue = workload.Money(n.Int64()) - l.Revenue
			}
		}
		if got != (Booked{}) {
			lines[j].add(got)
			out = append(out, Correction{Hour: hour, Was: l, Got: got})
		}
	}
	b.Hours[i].Lines = lines
	b.setMean(i, to)
	return out
}

// Rebased is what a coin's integral had come to when it began anew within the hour.
type Rebased struct {
	Mean    workload.Hashprice `json:"mean,omitzero"` // its part of the hour's mean
	Unknown bool               `json:"unknown,omitempty"`
}

// rebased is Before with the present integral.
func (y Yield) rebased() Rebased {
	before := rescale(y.Before.Mean, y.Now.Scale)
	before.MicroPerHour = workload.AddClamped(before.MicroPerHour, y.Integral/workload.HourMillis)
	return Rebased{before, y.Before.Unknown || y.Unknown > 0}
}
