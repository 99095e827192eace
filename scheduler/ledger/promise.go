package ledger

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Promised is the use of a line that no device has: what a site earned by a promise to
// draw less when it is called.
const Promised workload.UseKind = "promised"

// Promise is what one site earns so, per hour, and since when that is not booked.
type Promise struct {
	Rate workload.Rate    `json:"rate"`
	Mark workload.Instant `json:"mark"`
}

// SetPromise says what a site earns by its promises from now on.
func (b *Book) SetPromise(site workload.SiteName, rate workload.Rate) {
	if p, known := b.Promises[site]; known {
		b.keepPromise(site, p)
	}
	if b.Promises == nil {
		b.Promises = map[workload.SiteName]Promise{}
	}
	b.Promises[site] = (Promise{Rate: rate, Mark: b.At})
	if rate == 0 {
		delete(b.Promises, site)
	}
}

// earned is what a promise brought since its mark, rounded down.
func (p Promise) earned(now workload.Instant) Booked {
	return Booked{Revenue: p.Rate.Over(int64(now-p.Mark), workload.Down)}
}

// keepPromise books it to the hour in which it was earned. closeHour sees to it that
// none lies an hour back.
func (b *Book) keepPromise(site workload.SiteName, p Promise) Promise {
	if got := p.earned(b.At); got.Revenue != 0 {
		at := hourOf(b.At - 1)
		i, ok := slices.BinarySearchFunc(b.Hours, at, func(h Hour, at workload.Instant) int { return cmp.Compare(h.At, at) })
		if !ok {
			b.Hours = slices.Insert(b.Hours, i, Hour{At: at})
		}
		b.Hours[i].Lines = b.enter(b.Hours[i].Lines, site, Promised, got)
		b.tell(at, site, Promised, got)
	}
	p.Mark = b.At
	return p
}
