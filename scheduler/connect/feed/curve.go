package feed

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// Curves reads the past and the published future hours of the tariffs' feeds, at today's exchange
// rates. A feed whose sources must agree has a curve only for the current hour.
func (p *Poller) Curves(ctx context.Context, set *config.Set, quotes market.Quotes, now workload.Instant) map[string]market.Curve {
	out := map[string]market.Curve{}
	hour := market.HourOf(now)
	for _, name := range set.EnergyFeeds() {
		d, _ := set.Lookup(config.Key{Kind: config.KindFeed, Name: name})
		q, fresh := quotes.Fresh(set, name, now)
		s, _, err := p.Series(ctx, set, name, now)
		switch {
		case err != nil || (len(d.Feed.Sources) == 1 && d.Feed.Sources[0].Value != ""):
		case s.Timeless || d.Feed.Gate.Agree > 1:
			if fresh && q.Unit == market.UnitEnergy {
				out[name] = market.Curve{From: hour, Micro: []int64{q.Value}}
			}
		default:
			out[name] = Curve(s, hour-market.CurvePast, hour+market.CurveAhead, p.Replay, func(point tabular.Point) (int64, bool) {
				o, err := market.ConvertQuote(name, point.Value, d.Feed.Unit, d.Feed.Currency, point.At, "")
				if err == nil && (d.Feed.Gate.Min != "" || d.Feed.Gate.Max != "") {
					err = p.gate(d, point, o)
				}
				if err == nil {
					o, err = market.Convert(set, quotes, o, now)
				}
				return o.Value, err == nil && o.Unit == market.UnitEnergy
			})
		}
	}
	return out
}

// curveSamples is the number of samples per hour. Exchanges change prices at most every five minutes.
const curveSamples = 12

// Curve is the mean of each hour from one full hour to another, as far as the series reaches.
// micro reads a value; an hour with a value that it refuses has no price.
func Curve(s tabular.Series, from, until workload.Instant, replay bool, micro func(tabular.Point) (int64, bool)) market.Curve {
	if len(s.Points) == 0 {
		return market.Curve{}
	}
	if !replay {
		from, until = max(from, market.HourOf(s.Points[0].At)), min(until, market.HourOf(s.Until()))
	}
	c := market.Curve{From: from}
	var last tabular.Point
	var value int64
	var good bool
	for hour := from; hour < until; hour += workload.HourMillis {
		sum, whole := int64(0), true
		for i := range workload.Instant(curveSamples) {
			point, known := s.At(hour+i*workload.HourMillis/curveSamples, replay)
			if known && point != last {
				last = point
				value, good = micro(point)
			}
			sum, whole = workload.AddClamped(sum, value), whole && known && good
		}
		mean := workload.MulDiv(sum, 1, curveSamples, workload.Up)
		if !whole || mean < market.NoPrice || mean > -market.NoPrice {
			mean = market.NoPrice
		}
		c.Micro = append(c.Micro, mean)
	}
	return c
}
