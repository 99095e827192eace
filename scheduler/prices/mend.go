package prices

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/feed"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Booked tells at which prices the past is booked.
type Booked interface {
	BookedAt(site workload.SiteName, coin workload.CoinName, hour workload.Instant) (ledger.Mean, bool)
	PaidHours(context.Context, workload.CoinName) (map[workload.Instant]ledger.CoinPrice, error)
}

const (
	hour = workload.Instant(workload.HourMillis)
	// mendFor is how long the feeds wait for one turn of comparing.
	mendFor = 300 * time.Millisecond
	// A price reaches the log some seconds after its time, so an hour's mean is off by a little of
	// what the price moves: by a 500th in seven seconds. That needs no correction.
	lagPart = 500
	// grid is the step at which the price of an hour is sampled.
	grid = 5 * 60_000
)

// sweep compares the hours of a site or coin with its files, from the newest to the oldest. It
// begins with a term, and again when a file changes or a person backdates a document.
type sweep struct {
	of      string           // the versions of the files
	next    workload.Instant // hour; 0: it is through
	running workload.Instant // the hour that was not over when it began; 0: that is compared too
	lots    string           // the files and payments for which lots were valued
}

// mend books corrections where the files tell other prices than the books have, and gives payments
// the value of their hour.
func (s *Service) mend(ctx context.Context, v *state.View) error {
	if v.Agreed() < state.Version11 || v.Book == nil {
		return nil
	}
	deadline := time.Now().Add(mendFor)
	for _, kind := range []config.Kind{config.KindSite, config.KindCoin} {
		for d := range v.Policy.OfKind(kind) {
			name := d.Key().String()
			if s.sweeps[name] == nil {
				s.sweeps[name] = &sweep{}
			}
			m := mender{Service: s, view: v, of: d.Key(), terms: v.Pricing.Terms[name], sweep: s.sweeps[name], read: map[int]reader{}}
			version, settled := m.version()
			if version == "" || !settled {
				continue
			}
			if err := m.hours(ctx, version, deadline); err != nil {
				return err
			}
			if err := m.valueLots(ctx, version); err != nil {
				return err
			}
		}
	}
	return nil
}

// mender is one turn of one site or coin.
type mender struct {
	*Service
	view  *state.View
	of    config.Key
	terms []state.Terms
	sweep *sweep
	read  map[int]reader // by the place in terms
}

// reader reads prices under some terms; without past they cannot be read again.
type reader struct {
	set  *config.Set
	past *feed.Past
}

// version changes with whatever may give past hours another price; it is empty where nothing can.
func (m *mender) version() (version string, settled bool) {
	seen := map[string]bool{}
	settled = true
	for _, t := range m.terms {
		if t.Backdated != 0 {
			version += fmt.Sprint(t.Backdated, " ")
		}
		for _, f := range filesOf(t) {
			if file := f.Feed.Sources[0].File; !seen[file] && m.stillReads(f) {
				stamp, done := feed.Stamp(file)
				seen[file], version, settled = true, version+file+" "+stamp+" ", settled && done
			}
		}
	}
	return version, settled
}

func filesOf(t state.Terms) []config.Document {
	return slices.DeleteFunc(slices.Clone(t.Documents), func(d config.Document) bool {
		return d.Feed == nil || len(d.Feed.Sources) == 0 || d.Feed.Sources[0].File == ""
	})
}

// stillReads reports that the policy reads a feed's file as it did. Else the file may have another
// form by now, which the old words would misread.
func (m *mender) stillReads(old config.Document) bool {
	form := func(f *config.Feed) config.Document {
		return config.Document{Kind: config.KindFeed, Name: old.Name, Feed: &config.Feed{Sources: f.Sources[:min(len(f.Sources), 1)], Unit: f.Unit, Currency: f.Currency}}
	}
	now := m.view.Policy.Feed(old.Name)
	return now != nil && form(now).Equal(form(old.Feed))
}

func (m *mender) reader(i int) reader {
	r, known := m.read[i]
	if known {
		return r
	}
	t := m.terms[i]
	if files := filesOf(t); (len(files) > 0 || t.Backdated != 0) && !slices.ContainsFunc(files, func(f config.Document) bool { return !m.stillReads(f) }) {
		var edits []config.Edit
		for _, d := range t.Documents {
			edits = append(edits, config.Edit{Put: &d})
		}
		r.set = m.view.Policy.With(edits...)
		r.past = m.poller.Past(r.set)
	}
	m.read[i] = r
	return r
}

// at is the place of the terms of an instant; -1: they began later.
func (m *mender) at(at workload.Instant) int {
	i := len(m.terms) - 1
	for i >= 0 && m.terms[i].From > at {
		i--
	}
	return i
}

// hours goes on with the sweep, and proposes what differs.
func (m *mender) hours(ctx context.Context, version string, deadline time.Time) error {
	w, now := *m.sweep, m.view.Book.At-m.view.Book.At%hour
	var found []state.EarnedHour
	look := func(at workload.Instant) {
		if h, differs := m.differs(at); differs {
			h.From = forLog(m.view, h.From)
			found = append(found, h)
		}
	}
	if w.running != 0 && w.running < now {
		look(w.running)
		w.running = 0
	}
	if w.next == 0 && w.of != version {
		w.of, w.next, w.running = version, now-hour, now
	}
	for ; w.next != 0 && len(found) < lateMost && time.Now().Before(deadline); w.next -= hour {
		if w.next < m.terms[0].From {
			w.next = 0
			break
		}
		look(w.next)
	}
	if len(found) > 0 {
		if _, _, err := m.group.Propose(ctx, m.command(found)); err != nil {
			return err
		}
	}
	*m.sweep = w
	return nil
}

func (m *mender) command(found []state.EarnedHour) state.Command {
	if m.of.Kind == config.KindCoin {
		return state.Command{Actor: "scheduler", Earned: &state.CoinPriced{Coin: workload.CoinName(m.of.Name), Hours: found, Anew: true}}
	}
	c := &state.EnergyPriced{Site: workload.SiteName(m.of.Name), Anew: true}
	for _, h := range found {
		c.Hours = append(c.Hours, state.PricedHour{At: h.At, MicroPerKWh: h.Price.MicroPerHour, From: h.From})
	}
	return state.Command{Actor: "scheduler", Priced: c}
}

// differs returns the price of an hour where the books have another. Of energy MicroPerHour is the
// price of a kWh. An hour in which the terms changed needs the same price by all of them.
func (m *mender) differs(at workload.Instant) (h state.EarnedHour, differs bool) {
	site, coin := workload.SiteName(m.of.Name), workload.CoinName("")
	if m.of.Kind == config.KindCoin {
		site, coin = "", workload.CoinName(m.of.Name)
	}
	first := m.at(at)
	if first < 0 || m.reader(first).past == nil {
		return h, false
	}
	booked, known := m.gaps.BookedAt(site, coin, at)
	if !known {
		return h, false
	}
	h, slack, ok := m.reader(first).price(site, coin, at)
	for i := first + 1; ok && i <= m.at(at+hour-1); i++ {
		other, _, known := m.reader(i).price(site, coin, at)
		ok = known && other.Price == h.Price
	}
	was, _ := booked.Exact().Float64()
	return h, ok && math.Abs(plain(h.Price.MicroPerHour, h.Price.Scale)-was) > slack
}

func plain(micro int64, scale uint8) float64 { return float64(micro) / math.Pow10(int(scale)) }

// price is the mean of an hour, and slack by how much the books may differ from it with the same
// files.
func (r reader) price(site workload.SiteName, coin workload.CoinName, at workload.Instant) (h state.EarnedHour, slack float64, ok bool) {
	h.At = at
	if r.past == nil {
		return h, 0, false
	}
	type moves struct{ low, high, part float64 }
	seen := map[string]*moves{}
	read := func(name string, at workload.Instant) (market.Observation, bool) {
		o, until, ok := r.past.At(name, at)
		if !ok {
			return o, false
		}
		v := o.Float()
		if seen[name] == nil {
			seen[name] = &moves{v, v, lagPart}
			if before, _, ok := r.past.At(name, at-1); ok {
				seen[name].low, seen[name].high = before.Float(), before.Float()
			}
		}
		m := seen[name]
		m.low, m.high = min(m.low, v), max(m.high, v)
		if until%grid != 0 { // the samples miss some values
			m.part = 1
		}
		return o, true
	}
	if coin != "" {
		h.Price, h.From, ok = planner.HourYield(r.set, coin, at, read)
		share := 2e-4 // the book keeps five digits of a yield
		for _, name := range slices.Sorted(maps.Keys(seen)) {
			if m := seen[name]; m.low > 0 {
				share += (m.high - m.low) / m.low / m.part
			}
		}
		return h, share * plain(h.Price.MicroPerHour, h.Price.Scale), ok && h.Price.MicroPerHour > 0
	}
	h.Price.MicroPerHour, ok = planner.HourPrice(r.set, site, at, func(name string, at workload.Instant) (market.Observation, bool) {
		o, ok := read(name, at)
		if ok && h.From == nil {
			h.From = []market.Observation{o}
		}
		return o, ok
	})
	slack = 1 // both are rounded
	for _, name := range slices.Sorted(maps.Keys(seen)) {
		m := seen[name]
		moved := (m.high - m.low) / m.part
		if _, _, rate := config.Pair(r.set.Feed(name).Unit); (rate || r.set.Feed(name).Unit == "") && m.low > 0 { // it moves the price in proportion
			moved *= math.Abs(float64(h.Price.MicroPerHour)) / m.low
		}
		slack += moved
	}
	return h, slack, ok
}

// valueLots tells the books what a coin was worth in the hours of its payments, where a file says it
// and the books have nothing or something else. A constant says nothing of the past, unless a person
// has backdated it.
func (m *mender) valueLots(ctx context.Context, version string) error {
	if m.of.Kind != config.KindCoin || !slices.ContainsFunc(m.terms, func(t state.Terms) bool { return priceOf(t) != "" }) {
		return nil
	}
	coin := workload.CoinName(m.of.Name)
	paid, err := m.gaps.PaidHours(ctx, coin)
	if err != nil {
		return err
	}
	maps.DeleteFunc(paid, func(at workload.Instant, _ ledger.CoinPrice) bool { return at+hour > m.view.Book.At })
	if version += fmt.Sprint(len(paid), len(m.terms)); m.sweep.lots == version {
		return nil
	}
	worth := map[ledger.CoinHour]ledger.CoinPrice{}
	for at, booked := range paid { // each alone: order does not matter
		if p, ok := m.worth(at, booked.Feed == ""); ok && (p.Micro != booked.Micro || p.Exact != booked.Exact) {
			worth[ledger.CoinHour{Coin: coin, At: at}] = p
		}
	}
	if len(worth) > 0 {
		if _, _, err := m.group.Propose(ctx, state.Command{Actor: "scheduler", Earned: &state.CoinPriced{Coin: coin, Worth: ledger.TellPrices(worth)}}); err != nil {
			return err
		}
	}
	m.sweep.lots = version
	return nil
}

// priceOf is the feed with the price of a coin, or "".
func priceOf(t state.Terms) string {
	if len(t.Documents) == 0 || t.Documents[0].Coin == nil || t.Documents[0].Coin.Price == nil {
		return ""
	}
	return t.Documents[0].Coin.Price.Feed
}

// valueLife is how old a file's price may be to value a payment: a weekend.
const valueLife = 3 * 24 * hour

// worth is a coin's last price of an hour, by the first terms from then on that name one. For an
// hour that has none, any later terms will do.
func (m *mender) worth(at workload.Instant, missing bool) (ledger.CoinPrice, bool) {
	end := at + hour - 1
	for i := max(m.at(end), 0); i < len(m.terms); i++ {
		name := priceOf(m.terms[i])
		if name == "" {
			continue
		}
		if r := m.reader(i); r.past != nil {
			o, _, ok := r.past.At(name, end)
			if dated := o.Source != "constant" || (m.terms[i].Backdated != 0 && i == m.at(end)); ok && dated && o.Unit == market.UnitPrice && end-o.At <= valueLife {
				o = forLog(m.view, []market.Observation{o})[0]
				return ledger.CoinPrice{Micro: o.Value, Exact: o.Exact, Feed: name}, true
			}
		}
		if !missing {
			break
		}
	}
	return ledger.CoinPrice{}, false
}
