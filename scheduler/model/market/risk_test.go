package market

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// A price that moves by 1 % an hour moves by 12 times that in 12 times 12 hours.
func TestWhatIsSoldLateCountsLess(t *testing.T) {
	for convert, want := range map[string]workload.PPM{
		"": 40_000, "risk: {haircut: 4%, convert: never}": 40_000, "risk: {haircut: 4%, convert: hourly}": 40_000 + 7_071,
		"risk: {haircut: 4%, convert: daily}": 40_000 + 34_641, "risk: {haircut: 4%, convert: weekly}": 40_000 + 91_651,
		"risk: {haircut: 4%, convert: monthly}": 40_000 + 189_736,
	} {
		if convert == "" {
			convert = "risk: {haircut: 4%}"
		}
		docs, err := config.Parse("coin.yaml", fmt.Appendf(nil, "kind: Coin\nname: BTC\nalgorithm: sha256d\nprice: {feed: usd}\ndifficulty: {feed: net}\nblock: {reward: 3.125}\n%s\n", convert))
		if err != nil {
			t.Fatal(err)
		}
		quotes := Quotes{"usd": {Swing: 10_000 * 10_000}, "net": {Swing: maxSwing}}
		if got := Haircut(config.NewSet(docs...), "BTC", quotes); got != want {
			t.Errorf("%s: %d ppm, want %d", convert, got, want)
		}
		quotes["usd"] = Quote{Swing: maxSwing}
		if got := Haircut(config.NewSet(docs...), "BTC", quotes); got > workload.One {
			t.Errorf("%s: %d ppm of a wild price", convert, got)
		}
	}
}
