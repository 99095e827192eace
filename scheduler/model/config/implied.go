package config

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// A Prices document implies ordinary Coins and Feeds, so the code that polls, decides and books
// needs no knowledge of it. Implied documents travel in the log with the written ones. A history
// therefore replays alike after a release has changed the table of coins.

// FeedOf returns the name of the implied Feed with one figure of a coin, such as rvn-price.
func FeedOf(coin workload.CoinName, figure Figure) string {
	return strings.ReplaceAll(strings.ToLower(string(coin)), ".", "-") + "-" + string(figure)
}

// affectsImplied reports whether a change of such a document may change the implied ones.
func (k Kind) affectsImplied() bool {
	return k == KindPrices || k == KindCoin || k == KindFeed || k == KindCluster
}

// implied returns the Feeds and Coins that the written documents of s imply and do not replace.
// Sources of the same figure share a Feed, in the order of their documents' names.
func (s *Set) implied() []Document {
	var docs []Document
	feeds, coins := map[string]*Feed{}, map[workload.CoinName]*Coin{}
	for d := range s.OfKind(KindPrices) {
		if d.Prices == nil {
			continue
		}
		for _, name := range d.Prices.Coins {
			known, id := d.Prices.coin(name)
			for _, figure := range priceSources[d.Prices.Source].figures {
				feedName, feed := FeedOf(name, figure), d.Prices.feed(known, id, figure, s.Cluster().Currency)
				switch first := feeds[feedName]; {
				case s.Feed(feedName) != nil:
				case first == nil:
					feeds[feedName] = feed
					docs = append(docs, Document{Kind: KindFeed, Name: feedName, Feed: feed, ImpliedBy: d.Name})
				case first.Currency == feed.Currency:
					first.Sources = append(first.Sources, feed.Sources...)
				}
			}
			if s.Coin(name) != nil {
				continue
			}
			if coins[name] == nil {
				coins[name] = known.document()
				docs = append(docs, Document{Kind: KindCoin, Name: string(name), Coin: coins[name], ImpliedBy: d.Name})
			}
			// A Feed that merely has this name must not take the place of the source's figures.
			if slices.Contains(priceSources[d.Prices.Source].figures, FigureHashprice) {
				coins[name].Hashprice = &FeedRef{Feed: FeedOf(name, FigureHashprice)}
			}
			coins[name].Algorithm = cmp.Or(coins[name].Algorithm, known.Algorithm)
			if slices.Contains(d.Prices.Accounts, name) {
				coins[name].Address = nil
			}
		}
	}
	for name, coin := range coins { // Each coin stands alone, so the order does not matter.
		ref := func(figure Figure) *FeedRef {
			if feed := FeedOf(name, figure); feeds[feed] != nil || s.Feed(feed) != nil {
				return &FeedRef{Feed: feed}
			}
			return nil
		}
		coin.Price = ref(FigurePrice)
		known, _ := FindCoin(name)
		if ref(FigureDifficulty) != nil && ref(FigureReward) != nil {
			coin.Difficulty, coin.Reward = ref(FigureDifficulty), ref(FigureReward)
			coin.Block = &Block{HashesPerDifficulty: known.hashesPerDifficulty}
		}
		// A hashprice is the pay for the work, so it already includes the merged coin.
		if coin.Hashprice == nil && (coins[known.merged] != nil || s.Coin(known.merged) != nil) {
			coin.Merged = []workload.CoinName{known.merged}
		}
	}
	return docs
}

// document returns the Coin without its feeds.
func (c KnownCoin) document() *Coin {
	coin := &Coin{Algorithm: c.Algorithm}
	if c.Address != "" {
		coin.Address = &Address{Formats: []AddressFormat{c.Address}}
	}
	return coin
}

// feed returns the Feed with one figure of a coin, for a cluster that accounts in a currency.
func (p *Prices) feed(coin KnownCoin, id string, figure Figure, cluster string) *Feed {
	source := FeedSource{URL: cmp.Or(p.URL, priceSources[p.Source].url), Every: p.Every, Secret: p.Secret, Public: PublicCoin{Source: p.Source, ID: id}}
	feed := &Feed{Gate: Gate{Stale: p.Stale}}
	switch figure {
	case FigureDifficulty:
		feed.Unit, source.Public.HashesPerDifficulty = UnitDifficulty, coin.hashesPerDifficulty
	case FigureReward:
		feed.Unit = UnitCoins
	case FigureHashprice:
		feed.Currency, feed.FX = p.currency(cluster), p.FX
		feed.Unit = feed.Currency + "/" + workload.HashUnit(coin.Algorithm) + "/day"
	case FigurePrice:
		feed.Currency, feed.FX = p.currency(cluster), p.FX
	}
	feed.Sources = []FeedSource{source}
	return feed
}

// Feeds returns the name of a Feed, or the names of the Feeds that a Prices document stands for.
func (d Document) Feeds() []string {
	if d.Feed != nil {
		return []string{d.Name}
	}
	if d.Prices == nil {
		return nil
	}
	var names []string
	for _, coin := range d.Prices.Coins {
		for _, figure := range priceSources[d.Prices.Source].figures {
			names = append(names, FeedOf(coin, figure))
		}
	}
	return names
}

// Replacing lists the written documents that take the place of those that a Prices document implies.
func (s *Set) Replacing(prices Document) []Key {
	var keys []Key
	for _, coin := range prices.Prices.Coins {
		keys = append(keys, Key{KindCoin, string(coin)})
	}
	for _, feed := range prices.Feeds() {
		keys = append(keys, Key{KindFeed, feed})
	}
	return slices.DeleteFunc(keys, func(key Key) bool {
		_, written := s.Get(key)
		return !written
	})
}

// ImpliedNote returns a line of comment that says where an implied document comes from. It is empty
// for a written one.
func (d Document) ImpliedNote() string {
	if d.ImpliedBy == "" {
		return ""
	}
	return "# Prices/" + d.ImpliedBy + " implies this document. A written one of the same name replaces it.\n"
}
