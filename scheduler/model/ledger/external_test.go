package ledger

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestARoundPriceIsPackedWithoutAnExactForm(t *testing.T) {
	got := PackPrices(map[CoinHour]CoinPrice{{"c", noon}: {Micro: 5, Feed: "f"}})
	expect.Equal(t, "prices", got, []CoinPrices{{Coin: "c", Feed: "f", Hours: []int64{12}, Micro: []int64{5}}})
}
