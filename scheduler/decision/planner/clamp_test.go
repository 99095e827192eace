package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/test/expect"
)

func TestTheValueOfMiningAddsUpTheBestCellOfEachClass(t *testing.T) {
	p := decide.Problem{Classes: []decide.Class{{Devices: 2}, {Devices: 3}},
		Mining: []decide.MiningCell{{GrossMicroPerHour: 7}, {GrossMicroPerHour: 5}, {Class: 1, EnterMicro: 4}}}
	expect.Equal(t, "value", maxMiningValue(&p), 2*7+3*4)
	p.Mining[0].GrossMicroPerHour = 1 << 62
	expect.Equal(t, "value that would overflow", maxMiningValue(&p), maxMiningMicro+1)
}

func TestAProblemOutOfRangeLosesOnlyItsRowsOfMoney(t *testing.T) {
	p := decide.Problem{Rows: []decide.Row{{Kind: decide.RowCash}, {Kind: decide.RowPower}, {Measure: decide.MeasureRevenue}}}
	names, rows := countableRows([]rowName{{name: "cash"}, {name: "power"}, {name: "revenue"}}, &p)
	expect.Equal(t, "names", names, []rowName{{name: "power"}})
	expect.Equal(t, "rows", rows, p.Rows[1:2])
}
