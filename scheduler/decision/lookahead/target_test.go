package lookahead

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// Four miners gross 100 at 1 kW each, in four spans of equal length.
func TestASupplyFillsAMeanFromItsCheapestSpans(t *testing.T) {
	span := func(price, limit int64, banned bool) Span {
		return Span{Seconds: 3600, Yield: workload.One, Price: price, Cap: limit, Banned: banned}
	}
	pair := Lot{Now: 2e6, Later: 2e6, Counted: []Work{{Watts: 1000, Gross: 10, Amount: 1, Mines: true}, {Watts: 1000, Gross: 100, Amount: 1, Mines: true}}}
	ahead := Outcomes{spans: []Span{span(150, -1, false), span(100, 2000, false), span(0, -1, true), span(200, -1, false)}}
	supply := ahead.Supply([]Lot{pair, pair})
	expect.Equal(t, "the paying and the possible mean", fmt.Sprint(supply.Range()), "500000 2500000")
	for mean, want := range map[int64]int64{500_000: 0, 1e6: 2e6, 2e6: 4e6} {
		expect.Equal(t, fmt.Sprint("miners now for a mean of ", mean), supply.Pace(mean), want)
	}
	pair.Now, pair.Other = 0, []Work{{Gross: 1}}
	expect.Equal(t, "the means beside better work", fmt.Sprint(ahead.Supply([]Lot{pair}).Range()), "0 1000000")
}
