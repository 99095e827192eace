package output

import (
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// BenchmarkWords is a figure with its interval.
func BenchmarkWords(b workload.Benchmark) string {
	return fmt.Sprintf("%s, 95 %% interval %s to %s, %d shares in %d s", workload.FormatHashrate(b.Hashrate), workload.FormatHashrate(b.Low), workload.FormatHashrate(b.High), b.Shares, b.Seconds)
}

// AlsoSeen puts what a device is seen to do beside what its use says.
func AlsoSeen(use, seen string) string { return strings.TrimSuffix(use+", "+seen, ", ") }

// UseCell is the use of a device in a list, with what is seen against it and what slows it.
func UseCell(g *sluicev1.Gpu) string {
	use := AlsoSeen(g.GetUse(), g.GetSeen())
	if (workload.Device{Health: workload.Health(g.GetHealth()), Code: g.GetHealthCode()}).Slow() {
		return use + ", degraded: " + g.GetHealthCode()
	}
	return use
}

// DefiantNamed is how many devices that do not obey are named with what would help.
const DefiantNamed = 3

func EstimatedMark(estimated bool) string {
	if estimated {
		return "yes"
	}
	return ""
}
