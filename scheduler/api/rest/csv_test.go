package rest

import (
	"encoding/csv"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/format/sheet"
)

func TestTablesHaveUnits(t *testing.T) {
	books := &sluicev1.Books{By: []string{"tenant", "day"}, Rows: []*sluicev1.BooksRow{{Keys: map[string]string{"day": "2026-11-03", "tenant": "=cmd()"}, Net: -1, Energy: 1_250_000}}}
	incidents := &sluicev1.ListIncidentsResponse{Incidents: []*sluicev1.Incident{{CostMicroPerHour: -1, SinceMs: 1_793_700_000_000}}}
	gpus := &sluicev1.ListGpusResponse{Gpus: []*sluicev1.Gpu{{Watts: 310, MoneyPerHour: &sluicev1.MoneyPerHour{Net: 420_000}}}}
	timeline := &sluicev1.Timeline{Devices: []*sluicev1.DeviceTimeline{{Id: "n01/0", Intervals: []*sluicev1.Interval{{Revenue: 5}, {}}}}}
	power := &sluicev1.Power{AtMs: []int64{1000}, Zones: []*sluicev1.PowerZone{{Site: "a", Watts: []int64{900}, Caps: []int64{-1}}}}
	for _, c := range []struct {
		rows [][]sheet.Cell
		want map[string]string
	}{
		{tabulate(books, "rows", "EUR"), map[string]string{"tenant": "'=cmd()", "day": "2026-11-03", "net_eur": "-0.000001", "energy_eur": "1.250000"}},
		{tabulate(incidents, "incidents", "USD"), map[string]string{"cost_usd_per_hour": "", "since_utc": "2026-11-03 10:00:00", "taken_utc": ""}},
		{tabulate(gpus, "gpus", "USD"), map[string]string{"watts": "310", "money_per_hour.net_usd_per_hour": "0.420000", "failure.exit_code": ""}},
		{tabulate(timeline, "devices.intervals", "USD"), map[string]string{"devices.id": "n01/0", "revenue_usd": "0.000005"}},
		{allocationRows([]map[string]*allocation{{"lab": {GPUHours: 2, TotalCost: 6.5}}}, "USD"), map[string]string{"name": "lab", "gpu_hours": "2.000000", "cost_usd": "6.500000"}},
		{tabulate(power, powerHistory, "USD"), map[string]string{"site": "a", "watts": "900", "cap_w": ""}},
	} {
		var text strings.Builder
		if err := sheet.WriteCSV(&text, c.rows); err != nil {
			t.Fatal(err)
		}
		rows, err := csv.NewReader(strings.NewReader(text.String())).ReadAll()
		if err != nil {
			t.Fatal(err)
		}
		for head, want := range c.want {
			if i := slices.Index(rows[0], head); i < 0 || rows[1][i] != want {
				t.Errorf("%s is not %q in\n%s", head, want, &text)
			}
		}
	}
	if heads := tabulate(&sluicev1.Books{By: books.By}, "rows", "USD"); len(heads) != 1 || heads[0][0].Text != "tenant" || heads[0][1].Text != "day" {
		t.Errorf("books without rows: %v", heads)
	}
}

func TestRequestedColumnsAppearOnlyOnRequest(t *testing.T) {
	row := &sluicev1.BooksRow{}
	books := &sluicev1.Books{Rows: []*sluicev1.BooksRow{row}, Total: row}
	for table, added := range map[string]string{"rows": "depreciation_usd", summaryTable: "total.depreciation_usd"} {
		row.Depreciation = nil
		usual := tabulate(books, table, "USD")[0]
		row.Depreciation = new(int64)
		got := slices.DeleteFunc(tabulate(books, table, "USD")[0], func(c sheet.Cell) bool { return slices.Contains(usual, c) })
		if want := sheet.Row(added); !slices.Equal(got, want) {
			t.Errorf("%s: got the further columns %v, want %v", table, got, want)
		}
	}
}
