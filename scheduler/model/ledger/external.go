package ledger

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// External holds the external data of the books, which the state does not keep: payments, coin prices and
// delivered work. Every snapshot includes it, because a server that starts from one may have no earlier
// history.
type External struct {
	Payments []Payment       `json:"payments,omitempty"`
	Imports  []Import        `json:"imports,omitempty"`
	Prices   []CoinPrices    `json:"prices,omitempty"`
	Handed   []DeliveredWork `json:"handed,omitempty"` // It is summed over all workers.
}

// CoinPrices are one feed's prices of one coin in micro-units. Hours are counted from 1970.
type CoinPrices struct {
	Coin  workload.CoinName `json:"coin"`
	Feed  string            `json:"feed"`
	Hours []int64           `json:"hours"`
	Micro []int64           `json:"micro"`
	// Exact holds, by hour, the decimal prices that Micro truncates.
	Exact map[int64]string `json:"exact,omitempty" since:"12"`
}

// PackPrices converts hourly prices to their form in a snapshot.
func PackPrices(prices map[CoinHour]CoinPrice) []CoinPrices {
	type source struct {
		coin workload.CoinName
		feed string
	}
	of := map[source]*CoinPrices{}
	order := func(a, b CoinHour) int { return cmp.Or(cmp.Compare(a.Coin, b.Coin), cmp.Compare(a.At, b.At)) }
	for _, at := range slices.SortedFunc(maps.Keys(prices), order) {
		p := prices[at]
		list := of[source{at.Coin, p.Feed}]
		if list == nil {
			list = &CoinPrices{Coin: at.Coin, Feed: p.Feed}
			of[source{at.Coin, p.Feed}] = list
		}
		list.Hours, list.Micro = append(list.Hours, int64(at.At/workload.HourMillis)), append(list.Micro, p.Micro)
		if p.Exact == "" {
			continue
		}
		if list.Exact == nil {
			list.Exact = map[int64]string{}
		}
		list.Exact[int64(at.At/workload.HourMillis)] = p.Exact
	}
	var out []CoinPrices
	for _, s := range slices.SortedFunc(maps.Keys(of), func(a, b source) int { return cmp.Or(cmp.Compare(a.coin, b.coin), cmp.Compare(a.feed, b.feed)) }) {
		out = append(out, *of[s])
	}
	return out
}

// Enter adds the data to a sheet.
func (t External) Enter(s *Sheet) {
	s.Payments = append(s.Payments, t.Payments...)
	s.Imports = append(s.Imports, t.Imports...)
	s.Handed = append(s.Handed, t.Handed...)
	for _, p := range t.Prices {
		for i, hour := range p.Hours[:min(len(p.Hours), len(p.Micro))] {
			if s.Prices == nil {
				s.Prices = map[CoinHour]CoinPrice{}
			}
			s.Prices[CoinHour{Coin: p.Coin, At: workload.Instant(hour * workload.HourMillis)}] = CoinPrice{Micro: p.Micro[i], Exact: p.Exact[hour], Feed: p.Feed}
		}
	}
}
