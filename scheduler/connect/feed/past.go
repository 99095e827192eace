package feed

import (
	"fmt"
	"os"
	"sort"
	"time"

	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// Past reads files and constants for times that are already booked. It is stricter than Poller.At,
// because its result corrects the books: only a feed's first source counts, and only a value that
// passes the gate.
type Past struct {
	poller *Poller
	set    *config.Set
	series map[string]tabular.Series
}

// Past reads the feeds of a policy, each file once.
func (p *Poller) Past(set *config.Set) *Past { return &Past{p, set, map[string]tabular.Series{}} }

// HasHistory reports whether a feed can be read for past times. A URL gives only the present value.
func HasHistory(f *config.Feed) bool {
	return len(f.Sources) > 0 && f.Sources[0].URL == "" && f.Gate.Agree <= 1
}

// Stamp returns a text that changes with the file. settled is false while the file may still be being written.
func Stamp(file string) (stamp string, settled bool) {
	info, err := os.Stat(file)
	if err != nil {
		return "gone", true
	}
	return fmt.Sprint(info.ModTime().UnixNano(), info.Size()), time.Since(info.ModTime()).Abs() >= settleTime
}

// At returns a feed's value at an instant, at that instant's exchange rate. until is the start of the
// next value, or 0 if there is none.
func (r *Past) At(name string, at workload.Instant) (o market.Observation, until workload.Instant, ok bool) {
	d, found := r.set.Lookup(config.Key{Kind: config.KindFeed, Name: name})
	if !found || !HasHistory(d.Feed) {
		return o, 0, false
	}
	f, src := d.Feed, d.Feed.Sources[0]
	s, read := r.series[name]
	if !read {
		options := OptionsOf(r.set, d, src)
		if src.File != "" {
			s, _ = r.poller.file(options) // The regular poll reports any error.
		} else {
			s, _ = tabular.SingleValue(tabular.Point{Value: src.Value}, options)
		}
		r.series[name] = s
	}
	if o, until, ok = r.observed(d, s, at); !ok {
		return o, 0, false
	}
	rates := market.Quotes{}
	for _, leg := range legsOf(r.set, f) {
		if rate, _, ok := r.At(leg.Feed, at); ok {
			rates[leg.Feed] = market.Quote{Observation: rate}
		}
	}
	o, err := market.Convert(r.set, rates, o, at)
	return o, until, err == nil && !(market.Quote{Observation: o}).Stale(f, at)
}

func (r *Past) observed(d config.Document, s tabular.Series, at workload.Instant) (o market.Observation, until workload.Instant, ok bool) {
	f := d.Feed
	quote := func(i int) (market.Observation, bool) {
		if i < 0 || i >= len(s.Points) {
			return market.Observation{}, false
		}
		o, err := market.ConvertQuote(d.Name, s.Points[i].Value, f.Unit, f.Currency, s.Points[i].At, f.Sources[0].File)
		return o, err == nil
	}
	if s.Timeless {
		o, ok = quote(0)
		o.At, o.Source = at-at%workload.HourMillis, "constant"
		return o, 0, ok
	}
	i := sort.Search(len(s.Points), func(i int) bool { return s.Points[i].At > at }) - 1
	if o, ok = quote(i); !ok || (r.poller.Replay && at >= s.Points[0].At+s.Span()) { // A replay has wrapped around by then.
		return o, 0, false
	}
	if (f.Gate.Min != "" || f.Gate.Max != "") && r.poller.gate(d, s.Points[i], o) != nil {
		return o, 0, false
	}
	if i+1 < len(s.Points) {
		until = s.Points[i+1].At
	}
	if f.Gate.Jump == nil {
		return o, until, true
	}
	before, some := quote(i - 1)
	q := market.Observe(market.Quote{Observation: before}, some, o, f.Gate)
	if next, some := quote(i + 1); some && q.Pending != nil { // The next value must confirm a jump.
		return o, until, market.Observe(market.Quote{Observation: o}, true, next, f.Gate).Pending == nil
	}
	return o, until, q.Pending == nil
}
