package baseline

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/test/expect"
)

func TestASharedBudgetGoesToTheBestMinersThatPay(t *testing.T) {
	list := []Miners{{Count: 1, Watts: 1000, Worth: 90}, {Count: 2, Watts: 1000, Worth: 80}, {Count: 1, Watts: 1000, Worth: 70}}
	var got []int64
	for _, tenths := range withinBudget(list, lookahead.Quota{Shared: true, Watts: 1500, Price: 20}, 50) {
		got = append(got, tenths)
	}
	expect.Equal(t, "tenths", got, []int64{10, 5})
}

func TestATimersLimitRoundsUpToWholeMiners(t *testing.T) {
	list := []Miners{{Count: 2, Watts: 100}, {Count: 2, Watts: 300}}
	for watts, want := range map[int64]int64{50: 50, 51: 100, 200: 200, 201: 500, 801: 801} {
		expect.Equal(t, fmt.Sprint(watts, " W with 50 W free"), roundUpToMiners(list, watts, 50), want)
	}
}
