package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/test/expect"
)

func TestZeroReadingsAndWarmupsAreKept(t *testing.T) {
	c := newest(t)
	readings, warmups := make(market.Readings, market.MaxReadings), market.Warmups{{}}
	c.do(Command{Readings: &ReadingsChanged{Lists: []ReadingList{{Model: "g1", Readings: readings}}, Warmups: warmups}})
	expect.Equal(t, "readings", c.s.Readings["g1"], readings)
	expect.Equal(t, "warm-ups", c.s.Warmups, warmups)
}
