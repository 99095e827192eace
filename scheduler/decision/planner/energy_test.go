package planner

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/test/expect"
)

func TestSavingMoneyNeverRaisesACap(t *testing.T) {
	eb := worldOfG1(t, 1).energyStep()
	for limit, want := range map[int64]int64{-1: 100, 0: 0, 50: 50, 200: 100} {
		eb.priced = []decide.Zone{{CapW: limit}}
		eb.lowerCap(0, 100)
		expect.Equal(t, fmt.Sprint("cap of ", limit), eb.priced[0].CapW, want)
	}
}
