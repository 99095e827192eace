package market

import (
	"math"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Curve holds hourly prices, both past and published ahead. For an energy feed each is the hour's mean, in
// micro-units per kWh.
type Curve struct {
	From  workload.Instant `json:"from"` // From is a full hour.
	Micro []int64          `json:"micro,omitempty"`
}

// NoPrice stands for an hour of which nothing is known.
const NoPrice = math.MinInt32

// CurvePast is how far a curve reaches back, and CurveAhead how far the leader reads ahead.
const (
	CurvePast  = 28 * 24 * workload.HourMillis
	CurveAhead = 35 * 24 * workload.HourMillis
)

// HourOf is the beginning of an instant's hour.
func HourOf(at workload.Instant) workload.Instant {
	return at - (at%workload.HourMillis+workload.HourMillis)%workload.HourMillis
}

// Until is the end of the last hour.
func (c Curve) Until() workload.Instant {
	return c.From + workload.Instant(len(c.Micro))*workload.HourMillis
}

// At is the price of the hour that an instant lies in.
func (c Curve) At(at workload.Instant) (micro int64, known bool) {
	if at < c.From || at >= c.Until() {
		return 0, false
	}
	micro = c.Micro[(at-c.From)/workload.HourMillis]
	return micro, micro != NoPrice
}

// Between cuts the curve to the time between two full hours. The result shares the slice of prices.
func (c Curve) Between(from, until workload.Instant) Curve {
	from, until = max(from, c.From), min(until, c.Until())
	if from >= until {
		return Curve{From: from}
	}
	return Curve{From: from, Micro: slices.Clip(c.Micro[(from-c.From)/workload.HourMillis : (until-c.From)/workload.HourMillis])}
}

// With returns the curve with all hours from news.From on replaced by news. It drops the hours more than CurvePast
// before now.
func (c Curve) With(news Curve, now workload.Instant) Curve {
	oldest := HourOf(now) - CurvePast
	news.From = HourOf(news.From)
	kept := c.Between(oldest, news.From)
	if len(kept.Micro) == 0 || news.From-kept.Until() > CurvePast+CurveAhead {
		return news.Between(oldest, news.Until())
	}
	gap := slices.Repeat([]int64{NoPrice}, int((news.From-kept.Until())/workload.HourMillis))
	return Curve{From: kept.From, Micro: slices.Concat(kept.Micro, gap, news.Micro)}
}

// Changes returns the part of a fetched curve that differs from this one, for With. An hour without a fetched price
// keeps its old one.
func (c Curve) Changes(read Curve) (news Curve, some bool) {
	if len(read.Micro) == 0 {
		return Curve{}, false
	}
	news = Curve{From: read.From, Micro: slices.Clone(read.Micro)}
	first := read.Until()
	for i := len(news.Micro) - 1; i >= 0; i-- {
		at := news.From + workload.Instant(i)*workload.HourMillis
		old, known := c.At(at)
		switch {
		case news.Micro[i] == NoPrice && known:
			news.Micro[i] = old
		case news.Micro[i] != NoPrice && (!known || old != news.Micro[i]):
			first = at
		}
	}
	return news.Between(first, news.Until()), first < read.Until() || c.Until() > read.Until()
}
