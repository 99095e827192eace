package metrics

import (
	"github.com/sluice-project/sluice/scheduler/parts/metering"
	"github.com/sluice-project/sluice/workload"
)

// These metrics show devices that do not obey. Compare them with the observed draw, sluice_power_watts.
var (
	defyingDesc      = newDesc("devices_defying", "Devices that work, or may, against orders, by why they cannot be made to stop.", "cause")
	defiedPowerDesc  = newDesc("power_defied_watts", "Draw at the meter of the devices that work, or may, against orders.", "site")
	orderedPowerDesc = newDesc("power_ordered_watts", "Draw at the meter if every device obeyed its order.", "site")
)

// collectDefying counts the devices that do not obey. Every cause gets a series, as an alert on a
// missing series never fires.
func collectDefying(gauge gaugeFunc, sums *metering.Summary) {
	causes := map[workload.DefianceCause]int{}
	defied, ordered := map[workload.SiteName]int64{}, map[workload.SiteName]int64{}
	for _, g := range sums.Groups {
		ordered[g.Site] += g.Ordered
		if g.Defies != "" && (g.Use != workload.Mining || g.Devices[0].Watched()) {
			causes[g.Defies] += len(g.Devices)
			defied[g.Site] += g.Watts
		}
	}
	for _, c := range workload.DefianceCauses {
		gauge(defyingDesc, float64(causes[c]), string(c))
	}
	for site, w := range ordered {
		gauge(orderedPowerDesc, float64(w), string(site))
		gauge(defiedPowerDesc, float64(defied[site]), string(site))
	}
}
