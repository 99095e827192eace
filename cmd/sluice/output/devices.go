package output

import (
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// DescribeBenchmark describes a measured hashrate with its confidence interval.
func DescribeBenchmark(b workload.Benchmark) string {
	return fmt.Sprintf("%s, 95 %% interval %s to %s, %d shares in %d s", workload.FormatHashrate(b.Hashrate), workload.FormatHashrate(b.Low), workload.FormatHashrate(b.High), b.Shares, b.Seconds)
}

// WithObserved appends a device's observed activity, if there is any, to its assigned use.
func WithObserved(use, seen string) string { return strings.TrimSuffix(use+", "+seen, ", ") }

// UseCell returns the use of a device for a list, with any contrary observation and any cause of
// slowness.
func UseCell(g *sluicev1.Gpu) string {
	use := WithObserved(g.GetUse(), g.GetSeen())
	if (workload.Device{Health: workload.Health(g.GetHealth()), Code: g.GetHealthCode()}).Slow() {
		return use + ", degraded: " + g.GetHealthCode()
	}
	return use
}

// MaxDisobedientShown is how many devices that ignore their orders are listed with a remedy.
const MaxDisobedientShown = 3

// EstimatedMark returns the cell that says whether a figure is an estimate.
func EstimatedMark(estimated bool) string {
	if estimated {
		return "yes"
	}
	return ""
}
