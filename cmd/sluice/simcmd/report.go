package simcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"runtime"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/replay/scenario"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// reportFlags say what the report compares, and where it goes.
type reportFlags struct {
	plots string
	alone bool
}

func (r *reportFlags) add(a *command.App, run *cobra.Command) {
	f := run.Flags()
	f.StringVar(&r.plots, "plots", "sim-plots", "`FOLDER` for the plots of power, use and money; '' writes none")
	f.BoolVar(&r.alone, "no-baselines", false, "play Sluice alone, in a sixth of the time")
	a.AddViewFlags(run)
}

func (r *reportFlags) check(a *command.App) error {
	if err := a.CheckView(); err != nil {
		return err
	}
	if f := a.View.Format; f == "csv" || f == "name" {
		return cli.Usagef("-o %s is for lists", f).Hint("-o json has every figure")
	}
	return nil
}

func simRun(ctx context.Context, a *command.App, s *scenario.Scenario, flags reportFlags) error {
	plots := flags.plots
	strategies := []replay.Strategy{replay.Sluice}
	if !flags.alone {
		strategies = append(strategies, replay.Baselines...)
	}
	if err := plotFolder(plots); err != nil { // The folder is checked before the long run.
		return err
	}
	bar := &progressBar{a: a, all: int64(s.Until-s.From) / workload.HourMillis * int64(len(strategies))}
	outcomes := make([]*replay.Outcome, len(strategies))
	plays, ctx := errgroup.WithContext(ctx)
	plays.SetLimit(runtime.GOMAXPROCS(0))
	for i, strategy := range strategies {
		plays.Go(func() (err error) {
			outcomes[i], err = replay.Play(s.Scene, strategy, func() error { bar.step(); return ctx.Err() })
			return err
		})
	}
	err := plays.Wait()
	bar.end()
	if err != nil {
		return err
	}
	report := simReport{simResult: resultOf(outcomes[0]), Baselines: map[replay.Strategy]simResult{}, Currency: s.Policy.Cluster().Currency,
		FromMs: s.From, ToMs: s.Until, Devices: s.Start.Devices.Len(), RecordedNet: s.Recorded, Notes: s.Notes}
	for i, o := range outcomes[1:] {
		report.Baselines[strategies[i+1]] = resultOf(o)
	}
	if n := report.Jobs.Refused; n > 0 {
		report.Notes = append(report.Notes, display.Count(n, "job")+" asked for more than the fleet has, and did not run")
	}
	if n := replay.Total(outcomes[0].Hours).Unpriced; n > 0 {
		report.Notes = append(report.Notes, "energy had no price in "+display.Count(n, "hour")+", and the net is without it")
	}
	if report.Plots, err = writePlots(a, plots, s, strategies, outcomes); err != nil {
		return err
	}
	if a.HumanReadable() {
		showSim(a, report, strategies[1:])
		return nil
	}
	raw, err := json.Marshal(report)
	if err != nil {
		return err
	}
	return a.ShowJSON(raw)
}

// simResult is one strategy's figures. Money is in micro-units.
type simResult struct {
	Net         workload.Money   `json:"net"`
	Violations  int64            `json:"violations"`
	Moves       int64            `json:"moves"`
	Preemptions int64            `json:"preemptions"`
	Revenue     workload.Money   `json:"revenue"` // Warm-ups are deducted.
	Energy      workload.Money   `json:"energy"`
	Charges     workload.Money   `json:"charges"`
	WattHours   int64            `json:"watt_hours"`
	Jobs        replay.JobCounts `json:"jobs"`
	Broken      replay.Broken    `json:"broken"`
}

type simReport struct {
	simResult
	Baselines   map[replay.Strategy]simResult `json:"baselines"`
	RecordedNet *workload.Money               `json:"recorded_net,omitempty"`
	Currency    string                        `json:"currency"`
	FromMs      workload.Instant              `json:"from_ms"`
	ToMs        workload.Instant              `json:"to_ms"`
	Devices     int                           `json:"devices"`
	Notes       []string                      `json:"notes"`
	Plots       []string                      `json:"plots"`
}

func resultOf(o *replay.Outcome) simResult {
	t := replay.Total(o.Hours)
	return simResult{Net: t.Net(), Violations: o.Broken.Sum(), Moves: o.Moves, Preemptions: o.Preemptions, Revenue: t.Revenue(),
		Energy: t.Energy, Charges: t.Peaks, WattHours: t.WattHours, Jobs: o.Jobs, Broken: o.Broken}
}

func describeStrategy(s replay.Strategy) string {
	return strings.NewReplacer("all_ai", "all AI", "_", " ", "threshold", "5 % threshold", "sluice", "Sluice").Replace(string(s))
}

func showSim(a *command.App, r simReport, baselines []replay.Strategy) {
	const form = "2006-01-02 15:04"
	fmt.Fprintf(a.Out, "%s and %s from %s to %s UTC\n\n", display.Count(int64(r.Devices), "device"), display.Count(r.Jobs.Submitted, "job"), r.FromMs.Time().Format(form), r.ToMs.Time().Format(form))
	gain := func(net workload.Money) string {
		if net <= 0 {
			return display.Unknown
		}
		return fmt.Sprintf("%+.2f %%", 100*float64(r.Net-net)/float64(net))
	}
	rows := [][]output.Cell{output.NumberRow(output.Bold, "RULE", "NET "+r.Currency, "SLUICE GAINS", "REVENUE", "ENERGY", "CHARGES", "MWh", "JOBS DONE", "MOVES", "PREEMPTIONS", "VIOLATIONS")}
	add := func(s replay.Strategy, o simResult, gain string) {
		rows = append(rows, output.NumberRow(output.Plain, describeStrategy(s), display.Cents(o.Net), gain, display.Cents(o.Revenue), display.Cents(o.Energy), display.Cents(o.Charges), workload.Decimal(o.WattHours, 1),
			fmt.Sprint(o.Jobs.Done), fmt.Sprint(o.Moves), fmt.Sprint(o.Preemptions), fmt.Sprint(o.Violations)))
	}
	add(replay.Sluice, r.simResult, "")
	for _, s := range baselines {
		add(s, r.Baselines[s], gain(r.Baselines[s].Net))
	}
	if r.RecordedNet != nil {
		rows = append(rows, output.NumberRow(output.Plain, "as recorded", display.Cents(*r.RecordedNet), gain(*r.RecordedNet)))
	}
	a.Table(rows)
	fmt.Fprintln(a.Out)
	l := &output.Lines{Printer: &a.Printer}
	if b := r.Broken; r.Violations > 0 {
		l.Add("broken", "caps %d, quotas %d, bans %d, dwell times %d, deadlines %d", b.Caps, b.Quotas, b.Bans, b.Dwells, b.Deadlines)
	}
	for _, n := range r.Notes {
		l.Add("note", "%s", n)
	}
	if len(r.Plots) > 0 {
		l.Add("plots", "%s", strings.Join(r.Plots, " "))
	}
	l.Print()
}

// progressBar shows progress only on a terminal, so that scripts get nothing but the answer.
type progressBar struct {
	a         *command.App
	mu        sync.Mutex
	done, all int64
}

func (b *progressBar) step() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.done++
	if percent := b.done * 100 / b.all; b.a.ErrTTY && (b.done == 1 || percent != (b.done-1)*100/b.all) {
		fmt.Fprintf(b.a.Err, "\r[%-25s] %3d %%", strings.Repeat("#", int(percent/4)), percent)
	}
}

func (b *progressBar) end() {
	if b.a.ErrTTY {
		fmt.Fprintf(b.a.Err, "\r%34s\r", "")
	}
}
