package scenario

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/replay"
)

// sharedConnection loads a hall in which 285 ASICs and 256 GPUs share each megawatt. About 245 jobs arrive a day.
func sharedConnection(b *testing.B, days, megawatts int) *Scenario {
	write := func(text string) string {
		path := filepath.Join(b.TempDir(), "list.csv")
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			b.Fatal(err)
		}
		return path
	}
	random := rand.New(rand.NewPCG(1, 1))
	var jobs strings.Builder
	jobs.WriteString("submit_s,duration_s,gpus\n")
	for at := 0; at < days*24*3600; at += random.IntN(706) {
		fmt.Fprintf(&jobs, "%d,%d,%d\n", at, 60+int(9000*random.ExpFloat64()), 1<<random.IntN(4))
	}
	fleet := fmt.Sprintf("model,quantity,revenue per day\nAntminer S21,%d,\nH100,%d,0\n", 285*megawatts, 256*megawatts)
	site, err := config.Parse("site", fmt.Appendf(nil, "{kind: Site, name: main, zone: UTC, power: {cap: %dMW, cooling: {pue: 1.0}}}", megawatts))
	if err != nil {
		b.Fatal(err)
	}
	s, err := Load(Inputs{Fleet: write(fleet), Jobs: write(jobs.String()), Policy: site, Bid: "2 USD/GPU-h", Power: "0.04 USD/kWh", Hashprice: "45 USD/PH/day",
		From: "2026-03-01", To: time.Date(2026, 3, days, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)})
	if err != nil {
		b.Fatal(err)
	}
	return s
}

func BenchmarkSharedConnection(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // `sluice sim` does the same.
	for _, c := range []struct {
		strategy        replay.Strategy
		days, megawatts int
	}{{replay.Sluice, 14, 1}, {replay.WithoutSluice, 14, 1}, {replay.Sluice, 140, 1}, {replay.Sluice, 14, 10}} {
		b.Run(fmt.Sprintf("%s/days=%d/MW=%d", c.strategy, c.days, c.megawatts), func(b *testing.B) {
			s := sharedConnection(b, c.days, c.megawatts)
			for b.Loop() {
				if _, err := replay.Play(s.Scene, c.strategy, func() error { return nil }); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
