package simcmd

import (
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/replay/plot"
	"github.com/sluice-project/sluice/scheduler/replay/scenario"
	"github.com/sluice-project/sluice/workload"
)

// maxHourlyPlot is the largest number of hours that a plot shows one by one. A longer plot shows
// days.
const maxHourlyPlot = 14 * 24

func plotFolder(dir string) error {
	if dir == "" {
		return nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return workload.Errorf(workload.Invalid, "--plots: %w", err).Hint("name another folder, or '' for no plots")
	}
	return nil
}

// writePlots draws the power and the money of every strategy, and the use of the devices under the first.
func writePlots(a *command.App, dir string, s *scenario.Scenario, strategies []replay.Strategy, outcomes []*replay.Outcome) ([]string, error) {
	written := []string{}
	if dir == "" {
		return written, nil
	}
	zone, each := s.Policy.Zone(), "hour"
	cut := func(hours []replay.Hour) [][]replay.Hour { return slices.Collect(slices.Chunk(hours, 1)) }
	if len(outcomes[0].Hours) > maxHourlyPlot {
		each, cut = "day", func(hours []replay.Hour) [][]replay.Hour { return replay.Days(hours, zone) }
	}
	power := plot.Chart{Title: "Power in kW, mean of each " + each}
	money := plot.Chart{Title: "Net in " + s.Policy.Cluster().Currency + ", added up", Running: true}
	use := plot.Chart{Title: "Devices by use under Sluice, mean of each " + each, Stacked: true, Series: []plot.Series{{Name: "jobs"}, {Name: "mining"}, {Name: "rest"}}}
	for i, o := range outcomes {
		kW, net, sum := plot.Series{Name: describeStrategy(strategies[i])}, plot.Series{Name: describeStrategy(strategies[i])}, 0.0
		for _, hours := range cut(o.Hours) {
			t := replay.Total(hours)
			sum += float64(t.Net()) / 1e6
			kW.Values, net.Values = append(kW.Values, float64(t.WattHours)/1000/float64(len(hours))), append(net.Values, sum)
		}
		money.Series = append(money.Series, net)
		if i == 0 || strategies[i] == replay.Greedy { // More lines would hide each other.
			power.Series = append(power.Series, kW)
		}
	}
	for _, hours := range cut(outcomes[0].Hours) {
		var millis [3]int64
		for _, h := range hours {
			millis = [3]int64{millis[0] + h.Training, millis[1] + h.Mining, millis[2] + h.Resting}
		}
		for i, ms := range millis {
			use.Series[i].Values = append(use.Series[i].Values, float64(ms)/workload.HourMillis/float64(len(hours)))
		}
		use.Times = append(use.Times, hours[0].At.Time().In(zone))
	}
	use.Times = append(use.Times, s.Until.Time().In(zone))
	power.Times, money.Times = use.Times, use.Times
	for _, f := range []struct {
		name string
		fill func(io.Writer) error
	}{{"power.svg", power.SVG}, {"power.png", power.PNG}, {"use.svg", use.SVG}, {"use.png", use.PNG}, {"money.svg", money.SVG}, {"money.png", money.PNG}} {
		written = append(written, filepath.Join(dir, f.name))
		if err := writeTo(a, written[len(written)-1], f.fill); err != nil {
			return nil, err
		}
	}
	return written, nil
}
