package feed

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func TestHandWrittenFeedsReadWhatTheAnswerStates(t *testing.T) {
	const coins = `{"coins":{"Bitcoin":{"tag":"BTC","exchange_rate":84000.5,"exchange_rate_curr":"BTC","timestamp":1784066400},
		"BitcoinCash":{"tag":"BCH","difficulty":5e11,"exchange_rate":0.00395,"exchange_rate24":0.004,"exchange_rate_curr":"BTC","timestamp":1784066400}}}`
	const algorithms = `{"miningAlgorithms":[{"algorithm":"SCRYPT","kind":"asic","paying":"0.000001"},{"algorithm":"KAWPOW","kind":"gpu","paying":"0.000006667"},{"algorithm":"X11","kind":"asic","paying":null}]}`
	where := func(column, key, value string) config.FeedSource {
		return config.FeedSource{Column: column, Where: map[string]string{key: value}}
	}
	inSatoshis := where("paying", "algorithm", "KAWPOW")
	inSatoshis.Counts = "sat/H/day"
	for _, c := range []struct {
		name, body     string
		source         config.FeedSource
		unit, currency string
		want           string // It is empty where the answer must be refused.
	}{
		{"bitcoin for dollars", coins, where("exchange_rate", "tag", "BCH"), "", "USD", ""},
		{"bitcoin for dollars, a day's mean", coins, where("exchange_rate24", "tag", "BCH"), "", "USD", ""},
		{"bitcoin for dollars, by path", coins, config.FeedSource{Path: "$.coins.BitcoinCash.exchange_rate"}, "", "USD", ""},
		{"bitcoin", coins, where("exchange_rate", "tag", "BCH"), "", "BTC", "0.00395"},
		{"bitcoin, by path", coins, config.FeedSource{Path: "$.coins.BitcoinCash.exchange_rate"}, "", "BTC", "0.00395"},
		{"Bitcoin's own price", coins, where("exchange_rate", "tag", "BTC"), "", "USD", "84000.5"},
		{"Bitcoin's own price is no bitcoin", coins, config.FeedSource{Path: "$.coins.Bitcoin.exchange_rate"}, "", "BTC", ""},
		{"a difficulty has no currency", coins, config.FeedSource{Path: "$.coins.BitcoinCash.difficulty"}, "difficulty", "", "5e11"},
		{"a currency beside", `{"data":{"amount":"77000","base":"BTC","currency":"EUR"}}`, config.FeedSource{Path: "$.data.amount"}, "", "USD", ""},
		{"a currency as the key", `{"bitcoin":{"eur":77000}}`, config.FeedSource{Path: "$.bitcoin.eur"}, "", "USD", ""},
		{"the coin as currency", `{"currency":"BTC","price":84000}`, config.FeedSource{Path: "$.price"}, "", "USD", "84000"},
		{"the base of a rate", `{"currency":"EUR","rate":1.08}`, config.FeedSource{Path: "$.rate"}, "EUR/USD", "USD", "1.08"},
		{"a unit beside", `{"value":48.5,"unit":"USD/PH/day"}`, config.FeedSource{Path: "$.value"}, "USD/TH/day", "", "0.0485"},
		{"the unit of another number", `{"value":48.5,"unit":"USD/PH/day","coin":84000}`, config.FeedSource{Path: "$.coin"}, "", "USD", "84000"},
		{"a row without a time", algorithms, inSatoshis, "BTC/MH/day", "", "0.00000006667"},
		{"a row with its unit", `[{"algo":"a","pay":2,"pay_unit":"USD/GH/day"},{"algo":"b","pay":3,"pay_unit":"USD/TH/day"}]`, where("pay", "algo", "a"), "USD/MH/day", "", "0.002"},
		{"a row by its key", `{"kawpow":{"name":"kawpow","estimate":"0.5"},"x11":{"name":"x11","estimate":"0.7"}}`, where("estimate", "name", "x11"), "", "USD", "0.7"},
		{"a row of a table", "coin,price\nRVN,0.00588\nETC,12.5\n", where("price", "coin", "ETC"), "", "USD", "12.5"},
		{"no such row", algorithms, where("paying", "algorithm", "SHA256"), "", "USD", ""},
		{"several rows", algorithms, where("paying", "kind", "asic"), "", "USD", ""},
		{"a row without a value", algorithms, where("paying", "algorithm", "X11"), "", "USD", ""},
	} {
		p := &Poller{Client: &http.Client{Transport: server(func(*http.Request) (int, map[string]string, string) { return http.StatusOK, nil, c.body })}}
		p.web.client, p.kept = p.Client, map[string]kept{}
		c.source.URL = "https://prices.example/"
		set := config.NewSet(config.Document{Kind: config.KindFeed, Name: "f", Feed: &config.Feed{Sources: []config.FeedSource{c.source}, Unit: c.unit, Currency: c.currency}})
		s, _, err := p.Series(t.Context(), set, "f", workload.InstantOf(time.Now()))
		switch {
		case c.want == "" && (err == nil || workload.KindOf(err) != workload.Invalid):
			t.Errorf("%s: got %v and error %v, want an error of kind Invalid", c.name, s.Points, err)
		case c.want != "" && (err != nil || s.Points[0].Value != c.want):
			t.Errorf("%s: got %v and error %v, want %s", c.name, s.Points, err, c.want)
		}
	}
}

func TestPresentValueIsAsOldAsItsFile(t *testing.T) {
	file, written := filepath.Join(t.TempDir(), "prices.json"), time.Unix(1784066400, 0)
	if err := os.WriteFile(file, []byte(`[{"coin":"RVN","price":0.006},{"coin":"ETC","price":12}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(file, written, written); err != nil {
		t.Fatal(err)
	}
	source := config.FeedSource{File: file, Where: map[string]string{"coin": "RVN"}}
	set := config.NewSet(config.Document{Kind: config.KindFeed, Name: "f", Feed: &config.Feed{Sources: []config.FeedSource{source}}})
	r := new(Poller).Poll(t.Context(), set, workload.InstantOf(written.Add(time.Hour)))[0]
	if r.Err != nil || r.Observation.Value != 6000 || r.Observation.At != workload.InstantOf(written) {
		t.Errorf("got %+v, want 0.006 as of %s", r, written)
	}
}
