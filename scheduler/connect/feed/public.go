package feed

import (
	"cmp"
	"context"
	"encoding/json"
	"math/big"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// publicAPI says how a public source of mining prices is read.
type publicAPI struct {
	// paths are its pages. Each page serves all coins, and is requested only when read needs it.
	paths []string
	// keyHeader takes the secret.
	keyHeader string
	// read returns the figure that the query asks for: money in the feed's currency for one coin
	// or for a day of 1 H/s, the coins of a block, or the hashes that a block takes.
	read func(q *publicQuery) (*big.Rat, error)
}

// pagesOf returns the addresses that a source may request: itself, or the pages of a public source.
func pagesOf(set *config.Set, src config.FeedSource) []config.FeedSource {
	api, public := publicAPIs[src.Public.Source]
	if !public {
		return []config.FeedSource{src}
	}
	var pages []config.FeedSource
	for _, path := range api.paths {
		page := config.FeedSource{URL: strings.TrimRight(src.URL, "/") + path, Secret: src.Secret}
		if strings.Contains(path, "{ids}") {
			page.URL = sharedQuery(set, src).Replace(page.URL)
		}
		if src.Secret != "" {
			page.Header = api.keyHeader
		}
		if src.Secret != "" && hostOf(src.URL) == coinGeckoProHost {
			page.Header = coinGeckoProHeader
		}
		pages = append(pages, page)
	}
	return pages
}

// sharedQuery fills in the coins and currencies of all feeds that read the same public source.
func sharedQuery(set *config.Set, src config.FeedSource) *strings.Replacer {
	var ids, currencies []string
	for d := range set.OfKind(config.KindFeed) {
		for _, other := range d.Feed.Sources {
			if other.Public.Source == src.Public.Source && other.URL == src.URL {
				ids = append(ids, url.QueryEscape(other.Public.ID))
				currencies = append(currencies, strings.ToLower(cmp.Or(d.Feed.Currency, set.Cluster().Currency)))
			}
		}
	}
	list := func(names []string) string {
		slices.Sort(names)
		return strings.Join(slices.Compact(names), ",")
	}
	return strings.NewReplacer("{ids}", list(ids), "{currencies}", list(currencies))
}

// publicQuery is one reading of one figure.
type publicQuery struct {
	figure   config.Figure
	id       string
	currency string
	fetch    func(page int) answer

	at    workload.Instant // The figure is as old as its oldest part.
	last  answer           // The page that was read last.
	fault error            // A page failed, and its last answer was used.
}

// newPublicQuery begins a reading of a source's pages.
func (p *Poller) newPublicQuery(ctx context.Context, src config.FeedSource, pages []config.FeedSource, now workload.Instant) *publicQuery {
	p.useClient()
	fetch := func(page int) answer {
		r, err := p.request(pages[page], time.Time{})
		if err != nil {
			return answer{err: err}
		}
		return p.web.get(ctx, r, cmp.Or(src.Every, src.Public.Source.Every()), now)
	}
	return &publicQuery{id: src.Public.ID, fetch: fetch, at: now}
}

// find returns the objects of a page that match.
func (q *publicQuery) find(page int, match func(tabular.Object) bool) ([]tabular.Object, error) {
	a := q.fetch(page)
	if a.version == 0 {
		return nil, a.err
	}
	if len(a.objects()) == 0 && !json.Valid([]byte(a.text.Body)) {
		return nil, workload.Errorf(workload.Unavailable, "the answer is not valid JSON: it begins with %.30q", strings.TrimSpace(a.text.Body))
	}
	var found []tabular.Object
	for _, o := range a.objects() {
		if match(o) {
			found = append(found, o)
		}
	}
	if len(found) > 0 {
		q.at, q.last, q.fault = min(q.at, a.at), a, cmp.Or(q.fault, a.err)
	}
	return found, nil
}

// first returns the first object of a page that matches. what names it in the error.
func (q *publicQuery) first(page int, what string, match func(tabular.Object) bool) (tabular.Object, error) {
	found, err := q.find(page, match)
	if err != nil {
		return tabular.Object{}, err
	}
	if len(found) == 0 {
		return tabular.Object{}, notListed(what)
	}
	return found[0], nil
}

func notListed(what string) error {
	return workload.Errorf(workload.NotFound, "the answer does not list %s", what).Hint("check the coin's name at the source, and write it as id under details in the Prices document")
}

// applyTimestamp ages the figure by the Unix time at which the source computed an object of the last page.
// Only whole hours count, so a clock that is a little off changes nothing.
func (q *publicQuery) applyTimestamp(o tabular.Object, field string) {
	seconds, err := strconv.ParseInt(o.Fields[field], 10, 64)
	if err != nil || seconds <= 0 {
		return
	}
	age := q.last.fetched.Sub(time.Unix(seconds, 0)).Truncate(time.Hour)
	q.at = min(q.at, q.last.at-workload.Instant(max(age, 0).Milliseconds()))
}

// public reads a figure from a public source. It may return a series beside an error.
func (p *Poller) public(ctx context.Context, ask query, now workload.Instant) (tabular.Series, error) {
	q := p.newPublicQuery(ctx, ask.FeedSource, ask.pages, now)
	q.figure, q.currency = ask.figure, ask.Currency
	want, _ := tabular.ParseUnit(ask.Unit, "")
	if ask.figure == config.FigureHashprice {
		q.currency, _, _ = strings.Cut(ask.Unit, "/")
	}
	api, known := publicAPIs[ask.Public.Source]
	if !known {
		return tabular.Series{}, workload.Errorf(workload.Invalid, "%q is not a public source", ask.Public.Source)
	}
	value, err := api.read(q)
	if err != nil {
		return tabular.Series{}, workload.Errorf(workload.Unavailable, "%s, %s of %s: %w", ask.Public.Source, ask.figure, q.id, err)
	}
	s := tabular.Series{Column: string(ask.figure) + " of " + q.id, Zone: "UTC", Unit: ask.Unit, Timeless: true}
	switch ask.figure {
	case config.FigureDifficulty:
		value.Quo(value, big.NewRat(ask.Public.Hashes(), 1))
	case config.FigureHashprice:
		if want.Size == nil {
			return tabular.Series{}, workload.Errorf(workload.Invalid, "Sluice cannot read %s in the unit %s", ask.Public.Source, ask.Unit).Hint("write unit: USD/MH/day")
		}
		value.Quo(value.Quo(value, big.NewRat(24, 1)), want.Size)
		s.Currency = q.currency
	case config.FigurePrice:
		s.Currency = q.currency
	}
	s.Points = []tabular.Point{{At: q.at, Value: workload.Digits(value, 12)}}
	return s, q.fault
}
