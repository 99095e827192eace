package api

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// priceNotes tell what a change means for exchange rates, and for the prices of the past.
func (o *operator) priceNotes(ctx context.Context, v *state.View, c change, now workload.Instant) []string {
	return slices.Concat(c.rateNotes(o.rates(ctx, v, c, now), now), c.sourceNotes(v), c.pastNotes(v))
}

// sourceNotes name what keeps a changed Prices document from pricing its coins.
func (c *change) sourceNotes(v *state.View) []string {
	var notes []string
	for _, edit := range c.diff {
		d, _ := c.after.Get(edit.Key)
		if d.Prices == nil {
			continue
		}
		if _, set := v.Secrets[state.Secret{Name: d.Prices.Secret}.Key()]; d.Prices.Secret != "" && !set {
			notes = append(notes, unsetSecret(d.Key(), d.Prices.Secret))
		}
		for _, key := range c.after.Replacing(d) {
			notes = append(notes, fmt.Sprintf("%s is written, so it counts instead of the one that %s implies; to use the source: sluice policy delete %[1]s", key, d.Key()))
		}
	}
	return notes
}

// unsetSecret is the note about a document whose secret nobody has set.
func unsetSecret(key config.Key, secret string) string {
	return fmt.Sprintf("%s cannot be read until its secret is set: sluice secret set %s --policy", key, secret)
}

// rates are the quotes in force, with what the exchange rates of a change say in their place.
func (o *operator) rates(ctx context.Context, v *state.View, c change, now workload.Instant) market.Quotes {
	quotes, changed, files := market.Quotes{}, c.feeds(), map[string]bool{}
	for _, leg := range c.legs() {
		f := c.after.Feed(leg.Feed)
		if q, seen := v.Quotes[leg.Feed]; seen && !changed[leg.Feed] {
			quotes[leg.Feed] = q
		} else if len(f.Sources) > 0 && f.Sources[0].File != "" {
			files[leg.Feed] = true
		} else if len(f.Sources) > 0 {
			if said, err := market.ConvertQuote(leg.Feed, f.Sources[0].Value, f.Unit, f.Currency, now, "constant"); err == nil {
				quotes[leg.Feed] = market.Quote{Observation: said}
			}
		}
	}
	if len(files) == 0 || c.may(v, identity.CallerFrom(ctx)) != nil { // a server's file is read for those alone who could have it read anyway
		return quotes
	}
	for _, r := range o.core.ReadAhead(c.after, now) {
		if files[r.Feed] && r.Err == nil {
			quotes[r.Feed] = market.Quote{Observation: r.Observation}
		}
	}
	return quotes
}

// legs are the steps of the conversions that a change is about.
func (c *change) legs() (all []config.Leg) {
	for _, d := range c.converted() {
		legs, _ := c.after.Legs(d.Feed.FX, c.after.Foreign(d.Feed)) // the change is valid
		all = append(all, legs...)
	}
	return all
}

// converted are the feeds in another currency that a change edits, or whose rate it edits.
func (c *change) converted() (out []config.Document) {
	changed := c.feeds()
	for d := range c.after.OfKind(config.KindFeed) {
		if rate := c.after.Feed(d.Feed.FX); rate != nil && c.after.Foreign(d.Feed) != "" && (changed[d.Name] || changed[d.Feed.FX] || changed[rate.Via]) {
			out = append(out, d)
		}
	}
	return out
}

// rateNotes tell what one unit of a currency costs in another, for every feed whose
// conversion a change is about: whoever has it upside down sees it before it counts.
func (c *change) rateNotes(quotes market.Quotes, now workload.Instant) []string {
	ours := c.after.Cluster().Currency
	var out []string
	for _, d := range c.converted() {
		money, by := c.after.Foreign(d.Feed), "Feed/"+d.Feed.FX
		if via := c.after.Feed(d.Feed.FX).Via; via != "" {
			by += " via Feed/" + via
		}
		rate := fmt.Sprintf("1 %s is as many %s as %s says", money, ours, by)
		if inverse, _ := c.after.Feed(d.Feed.FX).Exchange(money, ours); inverse {
			rate = fmt.Sprintf("1 %s is as many %s as %s says", ours, money, by)
		}
		if known, err := market.RateOf(c.after, quotes, d.Feed, now); err == nil {
			rate = fmt.Sprintf("%s (%s)", known.Words(ours), by)
		} else if workload.KindOf(err) == workload.Invalid {
			rate = err.Error()
		}
		out = append(out, fmt.Sprintf("Feed/%s: %s are converted into %s: %s", d.Name, money, ours, rate))
	}
	return out
}

// pastNotes say how a change of prices reaches the past, which by itself it does not: nobody can
// tell a new tariff from a mended one.
func (c *change) pastNotes(v *state.View) []string {
	if v.Agreed() < state.Version11 || !slices.ContainsFunc(c.diff, func(d config.Change) bool {
		return (d.Key.Kind == config.KindTariff || d.Key.Kind == config.KindFeed) && d.Op != config.Added && d.Op != config.Removed
	}) {
		return nil
	}
	var flags []string
	for _, kind := range []config.Kind{config.KindSite, config.KindCoin} {
		for d := range c.after.OfKind(kind) {
			if before := v.Policy.Prices(d.Key(), ""); before != nil && !slices.EqualFunc(before, c.after.Prices(d.Key(), ""), config.Document.Equal) {
				flags = append(flags, "--"+strings.ToLower(string(kind))+" "+d.Name)
			}
		}
	}
	if len(flags) == 0 {
		return nil
	}
	return []string{"the new prices apply from now on; if they fix a mistake, correct the past with: sluice report reprice --from DAY " + strings.Join(flags, " ")}
}

// oneCurrency refuses another accounting currency once money was booked or bid in the
// present one: all of it would then count one for one.
func (o *operator) oneCurrency(v *state.View, after *config.Set) error {
	ours, other := v.Policy.Cluster().Currency, after.Cluster().Currency
	if ours == other {
		return nil
	}
	counted := false
	o.core.Book(func(b *ledger.Book) {
		t := b.Totals()
		counted = t.Revenue != 0 || t.Energy != 0
	})
	for _, j := range v.Jobs.All() { // any of them: order does not matter
		counted = counted || j.Spec.Value.Bid != 0
	}
	if !counted {
		return nil
	}
	return workload.Errorf(workload.Invalid, "Cluster/%s: currency: cannot become %s, as the books and bids of this cluster are in %s", config.ClusterName, other, ours).
		Hint("keep %s and let feeds in %s name an exchange rate in fx; a cluster that accounts in %s has to be a new cluster", ours, other, other)
}

// feeds are those that a change adds or edits.
func (c *change) feeds() map[string]bool {
	out := map[string]bool{}
	for _, d := range c.diff {
		if d.Key.Kind == config.KindFeed && d.Op != config.Removed {
			out[d.Key.Name] = true
		}
	}
	return out
}
