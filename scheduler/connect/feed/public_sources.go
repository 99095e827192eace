package feed

import (
	"cmp"
	"math/big"
	"strings"

	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// CoinGecko's paid plans have a host and a header of their own.
const (
	coinGeckoProHost   = "pro-api.coingecko.com"
	coinGeckoProHeader = "x-cg-pro-api-key"
)

const satoshisPerBitcoin = 100_000_000

var publicAPIs = map[config.PriceSource]publicAPI{
	config.SourceWhatToMine: {paths: whatToMinePaths, read: readWhatToMine},
	config.SourceMinerstat:  {paths: []string{"/v2/coins"}, keyHeader: "X-API-Key", read: readMinerstat},
	config.SourceNiceHash:   {paths: []string{"/main/api/v2/public/simplemultialgo/info", "/main/api/v2/exchangeRate/list"}, read: readNiceHash},
	config.SourceMempool:    {paths: []string{"/api/v1/prices", "/api/v1/mining/hashrate/3d", "/api/v1/mining/reward-stats/144"}, read: readMempool},
	config.SourceCoinGecko: {paths: []string{"/api/v3/simple/price?ids={ids}&vs_currencies={currencies}&include_last_updated_at=true&precision=full"},
		keyHeader: "x-cg-demo-api-key", read: readCoinGecko},
}

// whatToMinePaths list the coins of ASICs, GPUs and processors. The first has Bitcoin.
var whatToMinePaths = []string{"/asic.json", "/coins.json", "/cpu.json"}

// readWhatToMine reads {"coins": {"Ravencoin": {"tag": "RVN", ...}}}. Prices are in bitcoin, and
// Bitcoin's own is in US dollars. The meaning of "difficulty" differs by algorithm, so the work of
// a block is the network's hashrate times the block time, which WhatToMine derives from it.
func readWhatToMine(q *publicQuery) (*big.Rat, error) {
	coin, err := whatToMineCoin(q, q.id)
	if err != nil {
		return nil, err
	}
	switch q.figure {
	case config.FigureReward:
		return coin.Positive("block_reward")
	case config.FigureDifficulty:
		return product(coin, "nethash", "block_time")
	}
	price, err := coin.Positive("exchange_rate")
	if err != nil {
		return nil, err
	}
	quoted := strings.ToUpper(cmp.Or(coin.Fields["exchange_rate_curr"], "BTC"))
	if quoted == "BTC" && coin.FieldIs("tag", "BTC") {
		quoted = "USD"
	}
	if quoted == "BTC" && q.currency != "BTC" {
		bitcoin, err := whatToMineCoin(q, "BTC")
		if err != nil {
			return nil, err
		}
		dollars, err := bitcoin.Positive("exchange_rate")
		if err != nil {
			return nil, err
		}
		price, quoted = price.Mul(price, dollars), "USD"
	}
	return price, q.inCurrency(quoted)
}

// whatToMineCoin finds a coin by its name or ticker. A name such as Quai goes first, because the
// ticker QUAI may stand for another algorithm on an earlier page.
func whatToMineCoin(q *publicQuery, id string) (tabular.Object, error) {
	if isName := id != strings.ToUpper(id) && id != strings.ToLower(id); isName {
		coin, err := whatToMineRow(q, id, func(o tabular.Object) bool { return o.Key == id })
		if err == nil || workload.KindOf(err) != workload.NotFound {
			return coin, err
		}
	}
	return whatToMineRow(q, id, func(o tabular.Object) bool { return strings.EqualFold(o.Key, id) || o.FieldIs("tag", id) })
}

// whatToMineRow returns the row that matches, from the first page that has one.
func whatToMineRow(q *publicQuery, id string, match func(tabular.Object) bool) (tabular.Object, error) {
	var failed error
	for page := range whatToMinePaths {
		found, err := q.find(page, match)
		failed = cmp.Or(failed, err)
		if len(found) == 0 {
			continue
		}
		coin, err := only(found, id, func(o tabular.Object) string { return o.Key })
		q.applyTimestamp(coin, "timestamp")
		return coin, err
	}
	return tabular.Object{}, cmp.Or(failed, notListed(id))
}

// readMinerstat reads [{"coin": "RVN", ...}]. "price" is in US dollars, and "reward" is the coins
// that 1 H/s finds in an hour. An id such as DGB/Scrypt picks one algorithm of a coin.
func readMinerstat(q *publicQuery) (*big.Rat, error) {
	fullName := func(o tabular.Object) string { return o.Fields["coin"] + "/" + o.Fields["algorithm"] }
	found, err := q.find(0, func(o tabular.Object) bool {
		return !o.FieldIs("type", "pool") && (o.FieldIs("coin", q.id) || strings.EqualFold(fullName(o), q.id))
	})
	if err != nil {
		return nil, err
	}
	coin, err := only(found, q.id, fullName)
	if err != nil {
		return nil, err
	}
	q.applyTimestamp(coin, "updated")
	if q.figure == config.FigurePrice {
		price, err := coin.Positive("price")
		return price, cmp.Or(err, q.inCurrency("USD"))
	}
	if unit := coin.Fields["reward_unit"]; unit != "" && !coin.FieldIs("coin", unit) {
		return nil, workload.Errorf(workload.Invalid, "the reward is in the unexpected unit %.20q", unit)
	}
	block, err := coin.Positive("reward_block")
	if err != nil || q.figure == config.FigureReward {
		return block, err
	}
	hourly, err := coin.Positive("reward")
	if err != nil {
		return nil, err
	}
	return block.Quo(block.Mul(block, big.NewRat(3600, 1)), hourly), nil
}

// readNiceHash reads {"miningAlgorithms": [{"algorithm": "KAWPOW", "paying": ...}]}, in satoshis
// for a day of 1 H/s, and converts it by NiceHash's own exchange rate.
func readNiceHash(q *publicQuery) (*big.Rat, error) {
	algorithm, err := q.first(0, q.id, func(o tabular.Object) bool { return o.FieldIs("algorithm", q.id) })
	if err != nil {
		return nil, err
	}
	// An algorithm without buyers pays 0, and that is a price. While work is sold, a 0 comes from rounding.
	if isZero(algorithm, "paying") && isZero(algorithm, "speed") {
		return new(big.Rat), nil
	}
	paying, err := algorithm.Positive("paying")
	if err != nil {
		return nil, err
	}
	paying.Quo(paying, big.NewRat(satoshisPerBitcoin, 1))
	if q.currency == "BTC" {
		return paying, nil
	}
	pair, err := q.first(1, "the price of BTC in "+q.currency, func(o tabular.Object) bool {
		return o.FieldIs("fromCurrency", "BTC") && o.FieldIs("toCurrency", q.currency)
	})
	if err != nil {
		return nil, err
	}
	rate, err := pair.Positive("exchangeRate")
	if err != nil {
		return nil, err
	}
	return paying.Mul(paying, rate), nil
}

func isZero(o tabular.Object, field string) bool {
	value, err := workload.ParseDecimal(o.Fields[field])
	return err == nil && value.Sign() == 0
}

// readMempool reads Bitcoin's price, its difficulty, and the mean reward of a day's blocks. The
// reward is in satoshis and includes the fees.
func readMempool(q *publicQuery) (*big.Rat, error) {
	if !strings.EqualFold(q.id, "BTC") {
		return nil, workload.Errorf(workload.Invalid, "mempool supports only BTC")
	}
	field := func(page int, name string) (*big.Rat, tabular.Object, error) {
		found, err := q.find(page, func(o tabular.Object) bool { return o.Fields[name] != "" })
		if err != nil {
			return nil, tabular.Object{}, err
		}
		o := append(found, tabular.Object{})[0]
		value, err := o.Positive(name)
		return value, o, err
	}
	switch q.figure {
	case config.FigurePrice:
		price, o, err := field(0, q.currency)
		q.applyTimestamp(o, "time")
		return price, err
	case config.FigureDifficulty:
		difficulty, _, err := field(1, "currentDifficulty")
		if err != nil {
			return nil, err
		}
		return difficulty.Mul(difficulty, big.NewRat(1<<32, 1)), nil
	}
	total, stats, err := field(2, "totalReward")
	if err != nil {
		return nil, err
	}
	start, startErr := stats.Positive("startBlock")
	end, endErr := stats.Positive("endBlock")
	if err := cmp.Or(startErr, endErr); err != nil {
		return nil, err
	}
	blocks := end.Add(end.Sub(end, start), big.NewRat(1, 1))
	if blocks.Sign() <= 0 {
		return nil, workload.Errorf(workload.Unavailable, "endBlock is before startBlock")
	}
	return total.Quo(total, blocks.Mul(blocks, big.NewRat(satoshisPerBitcoin, 1))), nil
}

// readCoinGecko reads {"ravencoin": {"usd": 0.00588, "last_updated_at": ...}}.
func readCoinGecko(q *publicQuery) (*big.Rat, error) {
	coin, err := q.first(0, q.id, func(o tabular.Object) bool { return strings.EqualFold(o.Key, q.id) })
	if err != nil {
		return nil, err
	}
	q.applyTimestamp(coin, "last_updated_at")
	return coin.Positive(strings.ToLower(q.currency))
}

// inCurrency refuses a price in another currency than the feed's.
func (q *publicQuery) inCurrency(quoted string) error {
	if quoted == q.currency {
		return nil
	}
	return workload.Errorf(workload.Invalid, "the price is in %.20s, the feed in %s", quoted, q.currency).Hint("write currency: %.20s in the Feed and the exchange rate's feed in fx", quoted)
}

// only returns the one coin that an id stands for. A coin with several algorithms has several rows.
func only(found []tabular.Object, id string, nameOf func(tabular.Object) string) (tabular.Object, error) {
	var names []string
	for _, o := range found {
		if len(found) == 1 || strings.EqualFold(nameOf(o), id) {
			return o, nil
		}
		names = append(names, nameOf(o))
	}
	if len(names) == 0 {
		return tabular.Object{}, notListed(id)
	}
	return tabular.Object{}, workload.Errorf(workload.Invalid, "the response lists the coin %d times: %s", len(names), tabular.JoinNames(names)).Hint("write one of these as id under details in the Prices document")
}

// product multiplies two fields that must be above 0.
func product(o tabular.Object, a, b string) (*big.Rat, error) {
	x, errA := o.Positive(a)
	y, errB := o.Positive(b)
	if err := cmp.Or(errA, errB); err != nil {
		return nil, err
	}
	return x.Mul(x, y), nil
}
