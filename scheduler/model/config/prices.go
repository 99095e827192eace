package config

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Prices lists the documents that price a Site's energy or a Coin's work: the site or coin,
// cut down to what matters for that, the tariff and the feeds. A tariff that is named takes the
// place of the site's own. The list is nil where nothing gives a price.
func (s *Set) Prices(of Key, tariff string) []Document {
	d, _ := s.Lookup(of)
	var docs []Document
	var feeds []string
	switch {
	case d.Site != nil:
		if tariff == "" {
			tariff = d.Site.Tariff
		}
		t := s.Tariff(tariff)
		if t == nil {
			return nil
		}
		docs = []Document{{Kind: KindSite, Name: d.Name, Site: &Site{Zone: d.Site.Zone, Tariff: tariff}}, {Kind: KindTariff, Name: tariff, Tariff: t}}
		feeds = append(t.Feeds(), t.FX)
	case d.Coin != nil:
		for _, name := range append([]workload.CoinName{workload.CoinName(d.Name)}, d.Coin.Merged...) {
			c := s.Coin(name)
			if c == nil {
				continue
			}
			priced := &Coin{Hashprice: c.Hashprice, Price: c.Price, Difficulty: c.Difficulty, Block: c.Block, Reward: c.Reward, Merged: c.Merged}
			docs = append(docs, Document{Kind: KindCoin, Name: string(name), Coin: priced})
			for _, ref := range []*FeedRef{c.Hashprice, c.Price, c.Difficulty, c.Reward} {
				if ref != nil {
					feeds = append(feeds, ref.Feed)
				}
			}
		}
	}
	for i := 0; i < len(feeds); i++ {
		if f := s.Feed(feeds[i]); f != nil && !slices.Contains(feeds[:i], feeds[i]) {
			docs, feeds = append(docs, Document{Kind: KindFeed, Name: feeds[i], Feed: f}), append(feeds, f.FX, f.Via)
		}
	}
	return docs
}

// partsHint returns advice for a unit in a fraction of a currency, such as ct/kWh.
func partsHint(unit string) string {
	if money, per, _ := strings.Cut(unit, "/"); !workload.ValidCurrency(money) && (per == "kWh" || per == "MWh") {
		return "; for prices in cents write the currency here, and unit: cent/" + per + " in the source"
	}
	return ""
}
