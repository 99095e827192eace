package feed

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// A curve has the mean of each hour, ends with the file, and leaves out what the gate refuses.
func TestCurvesAreHourlyMeans(t *testing.T) {
	file := filepath.Join(t.TempDir(), "power.csv")
	text := "time (UTC),USD/MWh\n2026-01-15 10:00,10\n2026-01-15 10:30,30\n2026-01-15 11:00,900\n2026-01-15 11:30,40\n2026-01-15 12:00,-5\n2026-01-15 12:30,-7\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	docs, err := config.Parse("policy", []byte("kind: Tariff\nname: t\ncurrency: USD\nfeed: power\n---\nkind: Feed\nname: power\nunit: USD/MWh\ngate: {max: 500}\nsources: [{file: "+file+"}]"))
	if err != nil {
		t.Fatal(err)
	}
	var p Poller
	set, now := config.NewSet(docs...), workload.InstantOf(time.Date(2026, 1, 15, 10, 10, 0, 0, time.UTC))
	p.Poll(t.Context(), set, now)
	if c := p.Curves(t.Context(), set, nil, now)["power"]; c.From != market.HourOf(now) || !slices.Equal(c.Micro, []int64{20_000, market.NoPrice, -6000}) {
		t.Errorf("%+v", c)
	}
}
