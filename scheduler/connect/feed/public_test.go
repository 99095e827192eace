package feed

import (
	"fmt"
	"math"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// publicReplies have the shapes of the public sources, with made-up figures: a bitcoin costs
// 80,000 USD or 64,000 EUR. NOW stands for the Unix time of the reply.
var publicReplies = map[string]string{
	"/asic.json": `{"coins":{
		"Bitcoin":{"id":1,"tag":"BTC","algorithm":"SHA-256","block_time":"600.0","block_reward":3.2,"difficulty":139698386192321.8,"nethash":1000000000000000000000,"exchange_rate":80000.0,"exchange_rate_curr":"BTC","timestamp":NOW},
		"Litecoin":{"id":4,"tag":"LTC","algorithm":"Scrypt","block_time":"150.0","block_reward":6.25,"nethash":2000000000000000,"exchange_rate":0.001,"exchange_rate_curr":"BTC","timestamp":NOW},
		"Dogecoin":{"id":6,"tag":"DOGE","algorithm":"Scrypt","block_time":"60.0","block_reward":10000.0,"nethash":2000000000000000,"exchange_rate":1.25e-06,"exchange_rate_curr":"BTC","timestamp":NOW},
		"DGB-SHA":{"id":113,"tag":"DGB","algorithm":"SHA-256","block_time":"75.0","block_reward":250,"nethash":20000000000000000,"exchange_rate":5e-08,"exchange_rate_curr":"BTC","timestamp":NOW},
		"DGB-Scrypt":{"id":28,"tag":"DGB","algorithm":"Scrypt","block_time":"75.0","block_reward":250,"nethash":3000000000000,"exchange_rate":5e-08,"exchange_rate_curr":"BTC","timestamp":NOW}}}`,
	"/coins.json": `{"coins":{
		"Nicehash-KawPow":{"id":32,"tag":"NICEHASH","algorithm":"KawPow","block_time":1,"block_reward":1,"nethash":90000000000,"exchange_rate":0.07,"exchange_rate_curr":"BTC","timestamp":NOW},
		"Ravencoin":{"id":234,"tag":"RVN","algorithm":"KawPow","block_time":"60.0","block_reward":1250.0,"difficulty":27939.677,"nethash":2000000000000,"exchange_rate":7.5e-08,"exchange_rate_curr":"BTC","timestamp":NOW},
		"EthereumClassic":{"id":162,"tag":"ETC","algorithm":"Etchash","block_time":"12.5","block_reward":2.0,"difficulty":2.5e+15,"nethash":200000000000000,"exchange_rate":0.000125,"exchange_rate_curr":"BTC","timestamp":NOW},
		"Nexa":{"id":357,"tag":"NEXA","algorithm":"NexaPow","block_time":"120.0","block_reward":10000000.0,"nethash":5000000000000,"exchange_rate":7.5e-12,"exchange_rate_curr":"BTC","timestamp":NOW}}}`,
	"/cpu.json": `{"coins":{"Monero":{"id":101,"tag":"XMR","algorithm":"RandomX","block_time":"120.0","block_reward":0.6,"nethash":6000000000,"exchange_rate":0.004,"exchange_rate_curr":"BTC","timestamp":NOW}}}`,
	"/v2/coins": `[
		{"coin":"NH KAWPOW","type":"pool","algorithm":"KAWPOW","difficulty":-1,"reward":2.8e-15,"reward_unit":"BTC","reward_block":-1,"price":80000,"updated":NOW},
		{"coin":"RVN","type":"coin","algorithm":"KAWPOW","difficulty":27939.677,"reward":3.75e-08,"reward_unit":"RVN","reward_block":1250,"price":0.006,"updated":NOW},
		{"coin":"ERG","type":"coin","algorithm":"Autolykos2","difficulty":-1,"reward":-1,"reward_unit":"ERG","reward_block":3,"price":0.5,"updated":NOW}]`,
	"/main/api/v2/public/simplemultialgo/info": `{"miningAlgorithms":[{"algorithm":"SHA256ASICBOOST","title":"SHA256AsicBoost","speed":"9e18","paying":"0.00000000005"},
		{"algorithm":"KAWPOW","title":"KAWPOW","speed":"90000000000.5","paying":"0.000007"}]}`,
	"/main/api/v2/exchangeRate/list":  `{"list":[{"fromCurrency":"BTC","toCurrency":"EUR","exchangeRate":"64000"},{"fromCurrency":"BTC","toCurrency":"USD","exchangeRate":"80000"}]}`,
	"/api/v1/prices":                  `{"time":NOW,"USD":80000,"EUR":64000}`,
	"/api/v1/mining/hashrate/3d":      `{"hashrates":[{"timestamp":NOW,"avgHashrate":9e20}],"difficulty":[],"currentHashrate":1e21,"currentDifficulty":139698386192321.8}`,
	"/api/v1/mining/reward-stats/144": `{"startBlock":900001,"endBlock":900144,"totalReward":"46080000000","totalFee":"1080000000","totalTx":"400000"}`,
	"/api/v3/simple/price":            `{"ravencoin":{"usd":0.012,"last_updated_at":NOW},"bitcoin":{"usd":80000,"last_updated_at":NOW}}`,
}

// publicMock answers without a socket, and counts the requests by address.
type publicMock struct {
	mu       sync.Mutex
	requests map[string]int
	header   http.Header
	// change may replace a reply.
	change func(path, body string) (status int, replaced string)
}

func (m *publicMock) poller() *Poller {
	m.requests = map[string]int{}
	return &Poller{Secret: func(string) ([]byte, error) { return []byte("the-secret-key"), nil },
		Client: &http.Client{Transport: server(func(r *http.Request) (int, map[string]string, string) {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.requests[r.URL.RequestURI()]++
			m.header = r.Header
			status, body := http.StatusOK, publicReplies[r.URL.Path]
			if m.change != nil {
				status, body = m.change(r.URL.Path, body)
			}
			return status, map[string]string{"Retry-After": "3600"}, strings.ReplaceAll(body, "NOW", fmt.Sprint(time.Now().Unix()))
		})}}
}

// pricesPolicy parses documents. "@SOURCE" begins a Prices document that reads a mirror.
func pricesPolicy(t *testing.T, text string) *config.Set {
	t.Helper()
	for source := range publicAPIs {
		text = strings.ReplaceAll(text, "@"+string(source), fmt.Sprintf("kind: Prices\nname: %s\nsource: %[1]s\nurl: http://%[1]s.test", source))
	}
	docs, err := config.Parse("policy.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	set := config.NewSet(docs...)
	if issues := config.Validate(set); len(issues) > 0 {
		t.Fatalf("the policy has issues: %v", issues)
	}
	return set
}

// pollQuotes returns the quotes and the faults of one poll.
func pollQuotes(t *testing.T, p *Poller, set *config.Set) (market.Quotes, map[string]error) {
	now := workload.InstantOf(time.Now())
	quotes, faults := market.Quotes{}, map[string]error{}
	for _, r := range Convert(set, nil, p.Poll(t.Context(), set, now), now) {
		if r.Known() {
			quotes[r.Feed] = market.Quote{Observation: r.Observation}
		}
		if r.Err != nil {
			faults[r.Feed] = r.Err
		}
	}
	return quotes, faults
}

func TestPublicSourcesGiveHashprices(t *testing.T) {
	const euros = "kind: Cluster\nname: default\ncurrency: EUR\n---\n"
	const rate = "kind: Feed\nname: eur-usd\ncurrency: USD\nunit: EUR/USD\nsources: [{value: 1.25}]\n---\n"
	// The wanted figures are blocks a day x reward x price / the network's hashrate.
	for _, c := range []struct {
		name, policy string
		coin         workload.CoinName
		want         float64 // In the unit of the trade.
	}{
		{"Bitcoin is in dollars", "@whattomine\ncoins: [BTC]", "BTC", 144 * 3.2 * 80000 / 1e6},
		{"other coins are in bitcoin", "@whattomine\ncoins: [RVN]", "RVN", 1440 * 1250 * 0.006 / 2e6},
		{"a price below a millionth", "@whattomine\ncoins: [NEXA]", "NEXA", 720 * 1e7 * 6e-7 / 5e6},
		{"a difficulty in hashes", "@whattomine\ncoins: [ETC]", "ETC", 6912 * 2 * 10 / 2e8},
		{"a coin for processors", "@whattomine\ncoins: [XMR]", "XMR", 720 * 0.6 * 320 / 6e6},
		{"Litecoin alone", "@whattomine\ncoins: [LTC]", "LTC", 576 * 6.25 * 80 / 2e6},
		{"merged coins add up", "@whattomine\ncoins: [LTC, DOGE]", "LTC", (576*6.25*80 + 1440*10000*0.1) / 2e6},
		{"a coin outside the table", "@whattomine\ncoins: [DGB]\ndetails: [{coin: DGB, algorithm: sha256d, id: DGB-SHA}]", "DGB", 1152 * 250 * 0.004 / 20},
		{"euros by a rate", euros + rate + "@whattomine\ncoins: [RVN]\nfx: eur-usd", "RVN", 0.0054 / 1.25},
		{"a written Feed wins", "kind: Feed\nname: rvn-price\nsources: [{value: 0.003}]\n---\n@whattomine\ncoins: [RVN]", "RVN", 0.0027},
		{"minerstat", "@minerstat\ncoins: [RVN]", "RVN", 0.0054},
		{"mempool", "@mempool\ncoins: [BTC]", "BTC", 36.864},
		{"mempool in euros", euros + "@mempool\ncoins: [BTC]", "BTC", 36.864 * 0.8},
		{"NiceHash", "@nicehash\ncoins: [NH-KAWPOW]", "NH-KAWPOW", 0.0056},
		{"NiceHash in euros", euros + "@nicehash\ncoins: [BTC]", "BTC", 32},
		{"CoinGecko's price with WhatToMine's blocks", "@coingecko\ncoins: [RVN]\n---\n@whattomine\ncoins: [RVN]", "RVN", 0.0108},
	} {
		t.Run(c.name, func(t *testing.T) {
			set := pricesPolicy(t, c.policy)
			quotes, faults := pollQuotes(t, new(publicMock).poller(), set)
			yield, _, ok := market.Yield(set, c.coin, quotes, workload.InstantOf(time.Now()))
			got, _ := yield.PerDay(workload.HashUnit(set.Coin(c.coin).Algorithm)).Float64()
			if !ok || len(faults) > 0 || math.Abs(got/c.want-1) > 2e-6 {
				t.Errorf("got %g (known: %t, faults: %v), want %g", got, ok, faults, c.want)
			}
		})
	}
}

func TestPublicSourcesAreAskedSparingly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := new(publicMock)
		p, set := m.poller(), pricesPolicy(t, "@whattomine\ncoins: [BTC, LTC, RVN, ETC]\n---\n@coingecko\ncoins: [RVN, BTC]\nsecret: key")
		pass := func(d time.Duration) {
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Minute) {
				pollQuotes(t, p, set)
			}
		}
		pass(10 * time.Minute)
		want := map[string]int{"/asic.json": 2, "/coins.json": 2, "/api/v3/simple/price?ids=bitcoin,ravencoin&vs_currencies=usd&include_last_updated_at=true&precision=full": 2}
		if fmt.Sprint(m.requests) != fmt.Sprint(want) {
			t.Errorf("requests in ten minutes: got %v, want %v", m.requests, want)
		}

		clear(m.requests)
		m.change = func(path, body string) (int, string) {
			if path == "/api/v3/simple/price" {
				return http.StatusTooManyRequests, ""
			}
			return http.StatusOK, body
		}
		pass(50 * time.Minute)
		want = map[string]int{"/asic.json": 10, "/coins.json": 10, "/api/v3/simple/price?ids=bitcoin,ravencoin&vs_currencies=usd&include_last_updated_at=true&precision=full": 1}
		if fmt.Sprint(m.requests) != fmt.Sprint(want) {
			t.Errorf("requests after a 429: got %v, want %v", m.requests, want)
		}
		if quotes, _ := pollQuotes(t, p, set); quotes["rvn-price"].Source != "whattomine" {
			t.Errorf("the price comes from %q, want the second source, whattomine", quotes["rvn-price"].Source)
		}

		clear(m.requests)
		p.Ahead(set, 0)
		if len(m.requests) > 0 {
			t.Errorf("a preview requested %v, want nothing", m.requests)
		}
	})
}

func TestPublicSourcesGetTheirKey(t *testing.T) {
	m := new(publicMock)
	pollQuotes(t, m.poller(), pricesPolicy(t, "@minerstat\ncoins: [RVN]\nsecret: key"))
	if got := m.header.Get("X-API-Key"); got != "the-secret-key" {
		t.Errorf("X-API-Key is %q, want the secret", got)
	}
}

func TestPublicSourcesNeverGiveZeroForMissing(t *testing.T) {
	replace := func(old, with string) func(string, string) (int, string) {
		return func(_, body string) (int, string) { return http.StatusOK, strings.ReplaceAll(body, old, with) }
	}
	for _, c := range []struct {
		name, policy, feed string
		change             func(path, body string) (int, string)
	}{
		{"no market", "@whattomine\ncoins: [RVN]", "rvn-price", replace("7.5e-08", "0.0")},
		{"null", "@whattomine\ncoins: [RVN]", "rvn-difficulty", replace("2000000000000,", "null,")},
		{"another currency", "@whattomine\ncoins: [RVN]", "rvn-price", replace(`_curr":"BTC"`, `_curr":"ETH"`)},
		{"no Bitcoin", "@whattomine\ncoins: [RVN]", "rvn-price", replace(`"tag":"BTC"`, `"tag":"X"`)},
		{"not listed", "@whattomine\ncoins: [KAS]", "kas-price", nil},
		{"several algorithms", "@whattomine\ncoins: [DGB]\ndetails: [{coin: DGB, algorithm: scrypt}]", "dgb-reward", nil},
		{"no data", "@minerstat\ncoins: [ERG]", "erg-difficulty", nil},
		{"a web page", "@mempool\ncoins: [BTC]", "btc-price", func(string, string) (int, string) { return http.StatusOK, "<html>Just a moment</html>" }},
	} {
		m := &publicMock{change: c.change}
		quotes, faults := pollQuotes(t, m.poller(), pricesPolicy(t, c.policy))
		if q, known := quotes[c.feed]; known || workload.KindOf(faults[c.feed]) != workload.Unavailable {
			t.Errorf("%s: got %+v and fault %v, want no quote and a fault of kind Unavailable", c.name, q, faults[c.feed])
		}
	}
}

func TestPublicFigureIsAsOldAsItsSourceSays(t *testing.T) {
	m := &publicMock{change: func(_, body string) (int, string) {
		return http.StatusOK, strings.ReplaceAll(body, "NOW", fmt.Sprint(time.Now().Add(-48*time.Hour).Unix()))
	}}
	set := pricesPolicy(t, "@whattomine\ncoins: [RVN]")
	quotes, _ := pollQuotes(t, m.poller(), set)
	if q, fresh := quotes.Fresh(set, "rvn-price", workload.InstantOf(time.Now())); fresh || q.Value != 6000 {
		t.Errorf("got %+v (fresh: %t), want a stale price of 0.006", q, fresh)
	}
}

func FuzzPublicReplies(f *testing.F) {
	for _, body := range publicReplies {
		f.Add(strings.ReplaceAll(body, "NOW", "1790000000"))
	}
	f.Fuzz(func(t *testing.T, body string) {
		set := pricesPolicy(t, "@whattomine\ncoins: [RVN]\n---\n@minerstat\ncoins: [ERG]\n---\n@mempool\ncoins: [BTC]\n---\n@nicehash\ncoins: [KAS]\n---\n@coingecko\ncoins: [RVN]")
		m := &publicMock{change: func(string, string) (int, string) { return http.StatusOK, body }}
		quotes, _ := pollQuotes(t, m.poller(), set)
		for name, q := range quotes {
			if q.Unit != market.UnitHashprice && q.Number().Sign() <= 0 {
				t.Errorf("%s is %+v, want a number above 0", name, q)
			}
		}
	})
}

func TestNiceHashPaysNothingOnlyWithoutBuyers(t *testing.T) {
	for speed, wantPrice := range map[string]bool{"0.00000000": true, "9e18": false} {
		mock := publicMock{change: func(_, body string) (int, string) {
			return http.StatusOK, strings.NewReplacer("9e18", speed, "0.00000000005", "0").Replace(body)
		}}
		quotes, faults := pollQuotes(t, mock.poller(), pricesPolicy(t, "@nicehash\ncoins: [BTC]"))
		if (len(quotes) == 1) != wantPrice || (len(faults) == 0) != wantPrice {
			t.Errorf("speed %s: got %v and the faults %v, want a price: %t", speed, quotes, faults, wantPrice)
		}
	}
}

func TestACoinsNameGoesBeforeItsTickerOnAnotherPage(t *testing.T) {
	set := pricesPolicy(t, "@whattomine\ncoins: [NEXA]\ndetails: [{coin: NEXA, id: Nexa}]")
	want, _ := pollQuotes(t, new(publicMock).poller(), set)
	mock := publicMock{change: func(_, body string) (int, string) {
		return http.StatusOK, strings.Replace(body, `"LTC"`, `"NEXA"`, 1)
	}}
	got, faults := pollQuotes(t, mock.poller(), set)
	if got["nexa-reward"].Value != want["nexa-reward"].Value || len(faults) > 0 {
		t.Errorf("got %+v, %v; want %+v", got["nexa-reward"], faults, want["nexa-reward"])
	}
}
