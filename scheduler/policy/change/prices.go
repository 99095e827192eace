package change

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/feed"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// FeedReader reads what the constants and files of a policy's feeds say at an instant.
type FeedReader interface {
	ReadAhead(set *config.Set, at workload.Instant) []feed.Reading
}

// PriceNotes tell what a change means for exchange rates, and for the prices of the past.
func (c Change) PriceNotes(v *state.View, caller identity.Caller, feeds FeedReader, now workload.Instant) []string {
	return slices.Concat(c.rateNotes(c.rates(v, caller, feeds, now), now), c.sourceNotes(v), c.pastNotes(v))
}

// sourceNotes name what keeps a changed Prices document from pricing its coins.
func (c *Change) sourceNotes(v *state.View) []string {
	var notes []string
	for _, edit := range c.Diff {
		d, _ := c.After.Get(edit.Key)
		if d.Prices == nil {
			continue
		}
		if _, set := v.Secrets[state.Secret{Name: d.Prices.Secret}.Key()]; d.Prices.Secret != "" && !set {
			notes = append(notes, unsetSecret(d.Key(), d.Prices.Secret))
		}
		for _, key := range c.After.Replacing(d) {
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
func (c Change) rates(v *state.View, caller identity.Caller, feeds FeedReader, now workload.Instant) market.Quotes {
	quotes, changed, files := market.Quotes{}, c.feeds(), map[string]bool{}
	for _, leg := range c.legs() {
		f := c.After.Feed(leg.Feed)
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
	if len(files) == 0 || c.Authorize(v, caller) != nil { // a server's file is read for those alone who could have it read anyway
		return quotes
	}
	for _, r := range feeds.ReadAhead(c.After, now) {
		if files[r.Feed] && r.Err == nil {
			quotes[r.Feed] = market.Quote{Observation: r.Observation}
		}
	}
	return quotes
}

// legs are the steps of the conversions that a change is about.
func (c *Change) legs() (all []config.Leg) {
	for _, d := range c.converted() {
		legs, _ := c.After.Legs(d.Feed.FX, c.After.Foreign(d.Feed)) // the change is valid
		all = append(all, legs...)
	}
	return all
}

// converted are the feeds in another currency that a change edits, or whose rate it edits.
func (c *Change) converted() (out []config.Document) {
	changed := c.feeds()
	for d := range c.After.OfKind(config.KindFeed) {
		if rate := c.After.Feed(d.Feed.FX); rate != nil && c.After.Foreign(d.Feed) != "" && (changed[d.Name] || changed[d.Feed.FX] || changed[rate.Via]) {
			out = append(out, d)
		}
	}
	return out
}

// rateNotes tell what one unit of a currency costs in another, for every feed whose
// conversion a change is about: whoever has it upside down sees it before it counts.
func (c *Change) rateNotes(quotes market.Quotes, now workload.Instant) []string {
	ours := c.After.Cluster().Currency
	var out []string
	for _, d := range c.converted() {
		money, by := c.After.Foreign(d.Feed), "Feed/"+d.Feed.FX
		if via := c.After.Feed(d.Feed.FX).Via; via != "" {
			by += " via Feed/" + via
		}
		rate := fmt.Sprintf("1 %s is as many %s as %s says", money, ours, by)
		if inverse, _ := c.After.Feed(d.Feed.FX).Exchange(money, ours); inverse {
			rate = fmt.Sprintf("1 %s is as many %s as %s says", ours, money, by)
		}
		if known, err := market.RateOf(c.After, quotes, d.Feed, now); err == nil {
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
func (c *Change) pastNotes(v *state.View) []string {
	if v.Agreed() < state.Version11 || !slices.ContainsFunc(c.Diff, func(d config.Change) bool {
		return (d.Key.Kind == config.KindTariff || d.Key.Kind == config.KindFeed) && d.Op != config.Added && d.Op != config.Removed
	}) {
		return nil
	}
	var flags []string
	for _, kind := range []config.Kind{config.KindSite, config.KindCoin} {
		for d := range c.After.OfKind(kind) {
			if before := v.Policy.Prices(d.Key(), ""); before != nil && !slices.EqualFunc(before, c.After.Prices(d.Key(), ""), config.Document.Equal) {
				flags = append(flags, "--"+strings.ToLower(string(kind))+" "+d.Name)
			}
		}
	}
	if len(flags) == 0 {
		return nil
	}
	return []string{"the new prices apply from now on; if they fix a mistake, correct the past with: sluice report reprice --from DAY " + strings.Join(flags, " ")}
}

// feeds are those that a change adds or edits.
func (c *Change) feeds() map[string]bool {
	out := map[string]bool{}
	for _, d := range c.Diff {
		if d.Key.Kind == config.KindFeed && d.Op != config.Removed {
			out[d.Key.Name] = true
		}
	}
	return out
}

// ReadableFeeds is the changed policy without the feeds that a plan may not read, which the notes
// name. files are those of the change that it may.
func (c Change) ReadableFeeds(v *state.View, caller identity.Caller) (readable *config.Set, files map[string]bool, notes []string) {
	readable, files = c.After, map[string]bool{}
	// A file of the server is read for those alone who could have it read anyway.
	may := c.Authorize(v, caller) == nil
	for _, d := range c.Diff {
		feed := c.After.Feed(d.Key.Name)
		if d.Key.Kind != config.KindFeed || feed == nil || len(feed.Sources) == 0 {
			continue
		}
		for _, src := range feed.Sources {
			if _, set := v.Secrets[state.Secret{Name: src.Secret}.Key()]; src.Secret != "" && !set {
				notes = append(notes, unsetSecret(d.Key, src.Secret))
			}
		}
		if feed.Sources[0].Value != "" {
			continue
		}
		if feed.Sources[0].File != "" && may {
			files[d.Key.Name] = true
			continue
		}
		readable = readable.With(config.Edit{Delete: &d.Key})
		notes = append(notes, d.Key.String()+" is read once it is in force: until then its price is the last one known, if any")
	}
	return readable, files, notes
}

// UnreadableNote says why a feed cannot be read, and what to write instead.
func UnreadableNote(name string, err error) string {
	note := fmt.Sprintf("Feed/%s cannot be read: %s", name, err)
	if next := workload.NextOf(err); next != "" {
		note += "; next: " + next
	}
	return note
}
