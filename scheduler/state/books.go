package state

import (
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/workload"
)

// KeepSheet has Apply note what it books by all that a company asks its books by.
// Copies of the state keep none.
func (s *State) KeepSheet() { s.memo.sheet = &ledger.Sheet{} }

// TakeSheet returns what was booked since it was last called; nil where that is
// nothing, or nobody asked for it.
func (s *State) TakeSheet() *ledger.Sheet {
	sheet := s.memo.sheet
	if sheet == nil || len(sheet.Rows)+len(sheet.Corrections)+len(sheet.Payments)+len(sheet.Imports)+len(sheet.Prices)+len(sheet.Handed) == 0 {
		return nil
	}
	sheet.At = s.At
	s.memo.sheet = &ledger.Sheet{}
	s.memo.sheets++
	return sheet
}

// SheetOfHours is what the accounts keep of all time, as rows without hall, model,
// person and job: for books that begin later than the cluster.
func (s *State) SheetOfHours() *ledger.Sheet {
	sheet := &ledger.Sheet{At: s.At}
	if s.Book == nil {
		return sheet
	}
	for _, h := range s.Book.Hours {
		for _, l := range h.Lines {
			k := s.sheetKey(h.At, l.Site)
			k.Use, k.Coin, k.Tenant, k.Sim = l.Use, l.Coin, l.Tenant, l.Sim
			unpriced := market.Mined(s.Policy, l.Coin, s.Quotes, l.UnpricedWork)
			sheet.Add(k, ledger.Sum{Millis: l.Millis, Booked: l.Booked, Coins: unpriced, UnpricedCoins: unpriced})
		}
	}
	for _, m := range s.Pricing.Moved { // the hours have them, and a closed month must not
		from, into := s.sheetKey(m.Hour, m.Site), s.sheetKey(m.Into, m.Site)
		from.Use, from.Coin, from.Tenant, from.Sim = m.Use, m.Coin, m.Tenant, m.Sim
		into.Whose = from.Whose
		into.Fix = from.Day / 100
		sheet.Add(from, m.sum(-1))
		sheet.Add(into, m.sum(1))
	}
	return sheet
}

// clerk notes what the book enters. An hour in which a device changes its hall counts
// for the one where it stands when it is booked.
type clerk State

func (c *clerk) Entered(hour workload.Instant, id workload.DeviceID, do *ledger.Doing, millis int64, got ledger.Booked, seat *any) {
	s := (*State)(c)
	p, ok := (*seat).(*place)
	if !ok || p.of != s.memo || p.moves != s.memo.moves {
		p = s.placeOf(id)
		*seat = p
	}
	now := entered{sheet: s.memo.sheets, hour: hour, site: do.Site, use: do.Use.Kind, coin: do.Coin, tenant: do.Tenant, job: do.Use.Job, sim: do.Sim}
	if p.last != now || p.row == nil {
		k := s.newsKey(hour, do.Site)
		k.Use, k.Coin, k.Tenant, k.Sim, k.Job, k.Hall, k.Model = do.Use.Kind, do.Coin, do.Tenant, do.Sim, do.Use.Job, p.hall, p.model
		if k.Job != 0 {
			k.Person = s.Jobs.At(k.Job).Actor
		}
		p.last, p.row = now, s.memo.sheet.Row(k)
	}
	sum := ledger.Sum{Millis: millis, Booked: got}
	if do.Hash > 0 {
		if w := (mined{s.memo.sheets, s.memo.quoted, do.Coin, do.Hash, millis}); p.work != w {
			p.work, p.coins = w, market.Mined(s.Policy, do.Coin, s.Quotes, ledger.WorkOf(do.Hash, millis))
		}
		sum.Coins = p.coins
		if got.UnpricedMining > 0 {
			sum.UnpricedCoins = workload.MulDiv(sum.Coins, got.UnpricedMining, max(millis, 1), workload.Down)
		}
	}
	p.row.Add(sum)
}

// place is where devices of one model stand. When an hour ends, all devices are entered at
// once, and most as the last one of their place: what was found out for that is kept.
type place struct {
	placeKey
	of    *memo // copies of the state have their own
	moves int

	last  entered
	row   *ledger.Sum
	work  mined
	coins int64
}

type placeKey struct {
	hall  workload.HallName
	model workload.ModelName
}

type entered struct {
	sheet  int
	hour   workload.Instant
	site   workload.SiteName
	use    workload.UseKind
	coin   workload.CoinName
	tenant workload.TenantName
	job    workload.JobID
	sim    bool
}

type mined struct {
	sheet, quoted int
	coin          workload.CoinName
	hash, millis  int64
}

// forgetPlace has all devices looked up again where one stands elsewhere now.
func (s *State) forgetPlace(d Device) {
	if p := s.memo.places[d.ID]; p != nil && p.placeKey != (placeKey{d.Hall, d.Model}) {
		s.memo.places, s.memo.alike = nil, nil
		s.memo.moves++
	}
}

func (s *State) placeOf(id workload.DeviceID) *place {
	if p := s.memo.places[id]; p != nil {
		return p
	}
	if s.memo.places == nil {
		s.memo.places, s.memo.alike = map[workload.DeviceID]*place{}, map[placeKey]*place{}
	}
	d, _ := s.Devices.Get(id) // a site as a whole has none
	key := placeKey{d.Hall, d.Model}
	if s.memo.alike[key] == nil {
		s.memo.alike[key] = &place{placeKey: key, of: s.memo, moves: s.memo.moves}
	}
	s.memo.places[id] = s.memo.alike[key]
	return s.memo.alike[key]
}

func (c *clerk) Corrected(hour workload.Instant, was ledger.Line, got ledger.Booked) {
	sheet := c.memo.sheet
	sheet.Corrections = append(sheet.Corrections, ledger.Correction{Hour: hour, Was: was, Got: got, Into: (*State)(c).newsKey(hour, was.Site)})
}

// enterLoss notes the work of an attempt that no checkpoint holds, at its end.
func (s *State) enterLoss(j *Job, a *Attempt, lost Lost) {
	if s.memo == nil || s.memo.sheet == nil || len(a.Devices) == 0 || lost == (Lost{}) {
		return
	}
	d := s.Devices.At(a.Devices[0])
	k := s.sheetKey(s.At-s.At%workload.HourMillis, d.Site)
	k.Hall, k.Model, k.Sim = d.Hall, d.Model, d.Sim
	k.Use, k.Tenant, k.Person, k.Job = workload.Training, j.Spec.Tenant, j.Actor, j.ID
	s.memo.sheet.Add(k, ledger.Sum{Lost: lost.DeviceMillis, LostMoney: lost.Money})
}

// sheetKey is what hour and site say. Most calls ask for the same few.
func (s *State) sheetKey(hour workload.Instant, site workload.SiteName) ledger.Key {
	at := siteHour{hour, site}
	k, known := s.memo.keys[at]
	if known {
		return k
	}
	k = ledger.Key{Hour: hour, Whose: ledger.Whose{Site: site}}
	local := hour.Time()
	if d := s.Policy.Site(site); d != nil {
		k.Entity, local = d.LegalEntity, local.In(d.Location())
	}
	year, month, day := local.Date()
	k.Day = year*10000 + int(month)*100 + day
	if s.memo.keys == nil || len(s.memo.keys) > 1000 {
		s.memo.keys = map[siteHour]ledger.Key{}
	}
	s.memo.keys[at] = k
	return k
}

// newsKey is where what becomes known of an hour now is entered: there, or where its month
// is closed on the day on which it is known.
func (s *State) newsKey(hour workload.Instant, site workload.SiteName) ledger.Key {
	k := s.sheetKey(hour, site)
	if _, closed := s.ClosedMonth(k.Day / 100); closed {
		fix := k.Day / 100
		k = s.sheetKey(s.At-s.At%workload.HourMillis, site)
		k.Fix = fix
	}
	return k
}

type siteHour struct {
	hour workload.Instant
	site workload.SiteName
}
