package api

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAHistoryOfChangesJoinsWhatOnlyFiguresTellApart(t *testing.T) {
	span := func(from, to workload.Instant, use workload.UseKind, watts int64, why workload.Reason) (iv ledger.Interval) {
		iv.From, iv.To, iv.Use.Kind, iv.Watts, iv.Reason, iv.Revenue, iv.Energy = from, to, use, watts, why, 10, 3
		return iv
	}
	price := workload.Why(workload.CodePrice)
	order := func(name string) workload.Reason {
		return workload.Why(workload.CodeOverride, workload.FigOverride.Of(name))
	}
	var got []string
	for _, iv := range onlyChanges([]ledger.Interval{
		span(0, 10, workload.Mining, 100, price),
		span(10, 40, workload.Mining, 300, price),
		span(40, 50, workload.Mining, 300, order("a")),
		span(50, 60, workload.Parked, 20, order("a")),
		span(60, 70, workload.Parked, 20, order("b")),
		span(70, 0, workload.Parked, 40, order("b")),
	}, 80) {
		got = append(got, fmt.Sprintf("%d-%d %s %d W %d %d", iv.From, iv.To, iv.Use.Kind, iv.Watts, iv.Revenue, iv.Energy))
	}
	expect.Equal(t, "changes", got, []string{
		"0-40 mining 250 W 20 6", "40-50 mining 300 W 10 3", "50-60 parked 20 W 10 3", "60-0 parked 30 W 20 6"})
}
