package proof

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/report/audit"
)

// Spreadsheets read by position, so a new column goes at the end, here too.
func TestCSVColumnsKeepTheirOrder(t *testing.T) {
	call := Edge{Subject: Subject{Kind: Called}, Terms: Terms{Watts: 400}, At: noon, Zone: "UTC"}
	wantLines(t, hourOf(t, drew(3600, 900, 3600, 400), call), Origin{Orders: []audit.Entry{{}}},
		"part,from_utc,from_local,seconds,unknown_s,bound_w,mean_w,lowest_w,highest_w,wh,estimated_wh,mining_wh,outside_s,undrawn_wh,source,\n")
}
