package state

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/revenue"
	"github.com/sluice-project/sluice/workload"
)

// Devices book what they sell as time passes. When an hour ends, the tenants' standing charges join its lines, and the
// lines enter the statements. Every later change of an hour goes through restate, so statements and books cannot differ.

func hourFrom(start workload.Instant) workload.Window {
	return workload.Window{From: start, Until: start + workload.HourMillis}
}

// keepsStatements reports whether ended hours are billed. A replay needs that only for the money of contracts.
func (s *State) keepsStatements() bool {
	return s.Has(FeatureCustomers) && !s.memo.unbooked && (!s.Book.DropsClosed || s.Policy.HasContracts())
}

// advanceBook moves the book to the log's time. It bills each hour as it ends.
func (s *State) advanceBook() {
	now := s.At
	for hour := hourFrom(market.HourOf(s.Book.At)); hour.Until <= now && s.keepsStatements(); hour = hourFrom(hour.Until) {
		s.At = hour.Until
		s.Book.Advance(s.At)
		hasContracts := s.Policy.HasContracts()
		if hasContracts {
			for h := range s.Book.EditEnded(hour) {
				s.addStandingCharges(h)
			}
		}
		s.restate(hour, nil, restatement{first: true})
		s.recordCooling(hour.From)
		s.followSchedules()
		if before := s.rulesAt(hour.From); hasContracts && before.Day() != s.Rules().Day() {
			s.beginDay(before)
		}
	}
	s.At = now
	s.Book.Advance(now)
}

func (s *State) rulesAt(at workload.Instant) config.Rules { return s.Rules().AsOf(at) }

// tenantTerms returns the keys of a Tenant that its bills depend on.
func (s *State) tenantTerms(name workload.TenantName) []config.Document {
	d, _ := s.Policy.Get(config.Key{Kind: config.KindTenant, Name: string(name)})
	t := d.Tenant
	if t == nil {
		return nil
	}
	terms := config.Tenant{Guarantee: t.Guarantee, TransferPrice: t.TransferPrice, Billing: t.Billing, Prices: t.Prices, Limits: t.Limits}
	for _, step := range t.Schedule {
		if step.Guarantee != nil {
			terms.Schedule = append(terms.Schedule, config.TenantStep{From: step.From, Guarantee: step.Guarantee})
		}
	}
	return []config.Document{{Kind: config.KindTenant, Name: string(name), Tenant: &terms}}
}

// hourTerms sums up a tenant's terms in one hour.
type hourTerms struct {
	last      *config.Tenant
	backdated bool
	steady    bool // last held for the whole hour.
	// guaranteed is in device-milliseconds.
	guaranteed int64
}

func (s *State) termsIn(tenant workload.TenantName, hour workload.Window) (out hourTerms) {
	history := s.Pricing.Terms[config.Key{Kind: config.KindTenant, Name: string(tenant)}.String()]
	for i, t := range history {
		span := workload.Window{From: t.From, Until: hour.Until}
		if i+1 < len(history) {
			span.Until = history[i+1].From
		}
		span = span.Clip(hour)
		if span.From >= span.Until || len(t.Documents) == 0 {
			continue
		}
		out.last, out.steady = t.Documents[0].Tenant, span == hour
		out.backdated = out.backdated || t.Backdated != 0
		guarantee := out.last.Guarantee
		if len(out.last.Schedule) > 0 {
			guarantee = out.last.On(s.dayOf(hour.From)).Guarantee
		}
		out.guaranteed += int64(guarantee) * span.Millis()
	}
	return out
}

// dayOf returns the day whose prices and steps hold for tenants at an instant.
func (s *State) dayOf(at workload.Instant) config.Date {
	return config.Rules{Set: s.Policy, At: at}.Day()
}

// firstSite takes the entries that belong to no device.
func firstSite(policy *config.Set) workload.SiteName {
	for d := range policy.OfKind(config.KindSite) {
		return workload.SiteName(d.Name)
	}
	return ""
}

// addStandingCharges adds the quantities of machine fees and guarantees to an hour that has just ended. They have lines
// even without a price, so that a correction can add one.
func (s *State) addStandingCharges(h *ledger.Hour) {
	var held BilledDevices
	for _, iv := range s.Book.Open.All() { // The order does not matter for counts.
		held.AddDevice(&iv.Doing)
	}
	rules := s.rulesAt(h.At)
	for f, count := range held.Machines { // An hour sorts its lines.
		line := ledger.Line{Site: f.Site, Use: revenue.UseMachineFee, Tenant: f.Owner, Sim: f.Sim, Sale: feeSale(rules, f)}
		h.LineFor(line).Held = count * h.Millis
	}
	s.addGuarantees(h)
}

func zoneOf(policy *config.Set, site workload.SiteName) *time.Location {
	if d := policy.Site(site); d != nil {
		return d.Location()
	}
	return time.UTC
}

// restatement says why hours are billed.
type restatement struct {
	first  bool                // The hour has just ended.
	site   workload.SiteName   // Its price of power has changed.
	tenant workload.TenantName // Its prices were backdated, so no other tenant's lines change.
	reason string
}

// restate gives each sale of some ended hours the amount that its terms ask for. It then enters the difference to the
// charges that were billed before.
func (s *State) restate(span workload.Window, billed charges, why restatement) {
	if !s.keepsStatements() {
		return
	}
	var corrections []ledger.Correction
	var standing []ledger.Recovered
	for h := range s.Book.EditEnded(span) {
		for i := range h.Lines {
			l := &h.Lines[i]
			if l.Sale == nil || (why.tenant != "" && why.tenant != l.Tenant) {
				continue
			}
			s.correctTerms(h.At, l)
			more := ledger.Booked{Revenue: s.amountDue(*h, l, why) - l.Revenue}
			switch {
			case more.Revenue == 0:
			case l.Held > 0 || l.Use == revenue.UseMachineFee || l.Use == revenue.UseGuarantee:
				standing = append(standing, entryOf(h.At, l, more))
			default:
				corrections = append(corrections, ledger.Correction{Hour: h.At, Was: *l, Got: more, SaleDay: s.sheetKey(h.At, l.Site).Day})
			}
			l.Revenue += more.Revenue
		}
	}
	s.bookLate(standing, !why.first)
	s.bookCorrections(corrections)
	s.enterCharges(s.chargesOf(span).less(billed), why.reason)
}

// entryOf returns an amount of a line without devices as an entry of the books.
func entryOf(hour workload.Instant, l *ledger.Line, got ledger.Booked) ledger.Recovered {
	doing := ledger.Doing{Site: l.Site, Use: workload.Use{Kind: l.Use}, Tenant: l.Tenant, Sim: l.Sim}
	return ledger.Recovered{Hour: hour, Hall: l.Hall, Model: l.Model, Doing: doing, Booked: got}
}

// correctTerms applies backdated terms to a line. It also applies a dated price that a silent or stopping job has missed.
func (s *State) correctTerms(hour workload.Instant, l *ledger.Line) {
	terms, rules, sale := s.termsIn(l.Tenant, hourFrom(hour)), s.rulesAt(hour), *l.Sale
	prices := rules.PricesOf(terms.last, sale.Model)
	dated := terms.steady && sale.Item == revenue.ItemGPU && prices.GPU != nil
	if !terms.backdated && !dated {
		return
	}
	switch sale.Item {
	case revenue.ItemGPU, revenue.ItemOwnBid:
		sale = s.resell(rules, terms.last, sale)
	case revenue.ItemGuarantee:
		sale.Price = prices.Guaranteed.OrZero()
	case revenue.ItemMachine:
		sale.Price = prices.Machine.OrZero()
	default:
		sale = EnergySale(prices)
	}
	if sale.Item == revenue.ItemOwnBid && l.Corrected == nil && l.Sale.Item == revenue.ItemOwnBid {
		return // The booked amount has the exact bids.
	}
	if sale != l.Terms() {
		l.Corrected = &sale
	}
}

// resell prices a sale of GPU time under other terms.
func (s *State) resell(rules config.Rules, t *config.Tenant, sale revenue.Sale) revenue.Sale {
	price := rules.PriceUnder(t, sale.Bid, sale.Model)
	if agreed := rules.PriceUnder(t, 0, sale.Model); sale.Item == revenue.ItemGPU && sale.Bid == revenue.RoundBid(agreed.Rate) {
		price = agreed // Only its rounding may have lifted the bid above the price.
	}
	sale.Item, sale.Price = revenue.ItemGPU, int64(price.On(s.training(sale.Model), sale.Pace))
	if price.OwnBid {
		sale.Item = revenue.ItemOwnBid
	}
	return sale
}

// amountDue returns quantity times price. The time of devices keeps its booked amount until a price is corrected.
func (s *State) amountDue(h ledger.Hour, l *ledger.Line, why restatement) workload.Money {
	sale := l.Terms()
	switch {
	case sale.Item == revenue.ItemMachine:
		return sale.FeeIn(h.At, l.Held)
	case sale.OfEnergy() && (l.Corrected != nil || (sale.Item == revenue.ItemMargin && l.Site == why.site)):
		return sale.ForEnergy(l.WattMillis, l.Energy)
	case sale.Item == revenue.ItemGuarantee || l.Corrected != nil:
		return sale.ForTime(quantityOf(h, l))
	}
	return l.Revenue
}

// quantityOf returns a line's watt-milliseconds of energy, or else its device-milliseconds. Jobs use up a guarantee
// within each hour.
func quantityOf(h ledger.Hour, l *ledger.Line) int64 {
	switch {
	case l.Sale.OfEnergy():
		return l.WattMillis
	case l.Use == revenue.UseMachineFee:
		return l.Held
	case l.Use != revenue.UseGuarantee:
		return l.Millis
	}
	return unusedGuarantee(h, l)
}
