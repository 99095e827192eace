package statuscmd

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/cmd/sluice/policycmd"
	"github.com/sluice-project/sluice/cmd/sluice/servicecmd"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// ExplainCommand returns the command `sluice explain`.
func ExplainCommand(a *command.App) *cobra.Command {
	gpu := &cobra.Command{
		Use:     "gpu DEVICE",
		Aliases: []string{"device"},
		Short:   "Explain a device's use, and show its alternatives",
		Args:    command.Arguments("DEVICE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			site, id := splitSiteAndDeviceID(args[0])
			c, err := a.Connect()
			if err != nil {
				return err
			}
			e, err := c.ExplainGpu(cmd.Context(), &sluicev1.ExplainGpuRequest{Id: id})
			if err != nil {
				return err
			}
			if at := e.GetGpu().GetSite(); site != "" && at != site {
				return workload.Errorf(workload.NotFound, "device %s is at site %s, not %s", id, display.OrUnknown(at), site)
			}
			return output.ShowOne(&a.Printer, e, func(e *sluicev1.GpuExplanation) string { return e.GetGpu().GetId() }, func(e *sluicev1.GpuExplanation) { showGpuExplanation(a, e) })
		},
	}
	job := &cobra.Command{
		Use:   "job JOB",
		Short: "Explain why a job waits or runs, and how to change that",
		Args:  command.Arguments("JOB"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			e, err := c.ExplainJob(cmd.Context(), &sluicev1.ExplainJobRequest{Id: args[0]})
			if err != nil {
				return err
			}
			return output.ShowOne(&a.Printer, e, func(e *sluicev1.JobExplanation) string { return e.GetJob().GetId() }, func(e *sluicev1.JobExplanation) { showJobExplanation(a, e) })
		},
	}
	return a.WithClientFlags(command.Noun("explain", "Explain the decision about a device, job, service or target", gpu, job, servicecmd.ExplainCommand(a), policycmd.ExplainTargetCommand(a)))
}

// splitSiteAndDeviceID splits "site/node/slot", which people copy from the dashboard, into the site and the device
// ID "node/slot". Any other text is the ID itself. The ID suffices, since node names are unique in a cluster.
func splitSiteAndDeviceID(s string) (site, id string) {
	if strings.Count(s, "/") == 2 {
		site, id, _ = strings.Cut(s, "/")
		return site, id
	}
	return "", s
}

func showGpuExplanation(a *command.App, e *sluicev1.GpuExplanation) {
	g, cur := e.GetGpu(), e.GetCurrency()
	p := a.Painter(a.OutTTY)
	head := fmt.Sprintf("%s  %s  %s", cli.Clean(g.GetId()), cli.Clean(g.GetModel()), p.Paint(output.UseColour(g.GetUse()), cli.Clean(output.WithObserved(describeUse(g.GetUse(), cmp.Or(g.GetOption(), g.GetCoin()), g.GetJob()), g.GetSeen()))))
	if g.GetSinceMs() != 0 {
		head += fmt.Sprintf(" since %s (%s)", a.ShortTime(g.GetSinceMs(), e.GetMarketMs()), display.Duration(max(0, e.GetMarketMs()-g.GetSinceMs())))
	}
	if g.GetSim() {
		head += "  sim"
	}
	prices := "no price needed"
	if e.GetQuoteAgeMs() >= 0 {
		prices = "prices " + display.Duration(e.GetQuoteAgeMs()) + " old"
	}
	fmt.Fprintf(a.Out, "%s          %s, %s\n", head, output.DescribePlan(e.GetPlan()), prices)

	l := &output.Lines{Printer: &a.Printer, Indent: "  "}
	addMiningFailureLines(a, l, g.GetFailure())
	if g.GetHealth() == string(workload.Degraded) {
		l.Add("health", "degraded: %s", cli.Clean(cmp.Or(g.GetNote(), g.GetHealthCode())))
	}
	if f := g.GetFailure(); f != nil && f.GetAgainMs() == 0 {
		// The line "failed" already gives the reason.
	} else if e.GetVerdict() != "" {
		l.Add("why", "%s  %s", e.GetVerdict(), g.GetReason())
	} else {
		l.Add("why", "%s", output.DescribeReason(&sluicev1.Reason{Code: g.GetReason(), Text: g.GetReasonText(), Figures: g.GetReasonFigures()}))
	}
	if g.GetAssigned() != "" && g.GetAssigned() != g.GetUse() {
		l.Add("goes to", "%s", g.GetAssigned())
	}
	if now := e.GetNow(); now != nil {
		label := "earns"
		if f := g.GetFailure(); f != nil && f.GetAgainMs() == 0 {
			label = "would earn"
		}
		l.Add(label, "%s   %s", display.PerHour(now.GetNet(), cur), describeBreakdown(now, cur))
		if figures := describeHashrateAndPower(now); figures != "" && !g.GetSim() {
			l.Add("figures", "%s", figures)
		}
		if booked := g.GetMoneyPerHour().GetNet(); g.GetSeen() != "" && booked != now.GetNet() {
			l.Add("booked", "%s now", display.PerHour(booked, cur))
		}
	}
	for _, t := range e.GetTargets() {
		l.Add("target", "%s", policycmd.DescribeStake(t, cur))
	}
	if e.GetEnergyAssumed() {
		l.Add("energy", "price not known: %s is assumed, the highest of the last day; running work goes on for a day", display.PerKWh(e.GetNow().GetEnergyMicroPerKwh(), cur))
	}
	addHashprices(l, e.GetHashprices())
	for _, q := range e.GetQuotes() {
		l.Add("price", "%s", describeQuote(q, cur))
	}
	next := false
	for _, alt := range e.GetAlternatives() {
		if isCurrentUse(g, alt) {
			continue // The line "earns" already shows it.
		}
		label := alt.GetUse()
		switch {
		case alt.GetJob() != "":
			label = "job " + alt.GetJob()
		case alt.GetUse() == string(workload.Mining) && !next:
			label, next = "next", true
		}
		l.Add(label, "%s", describeAlternative(label, alt, cur))
	}
	if parks := describeParkingThresholds(e); parks != "" {
		l.Add("parks", "%s", parks)
	}
	for _, iv := range lastIntervals(e.GetHistory(), 3) {
		l.Add("was", "%s - %s  %s, revenue %s, energy %s  %s", a.ShortTime(iv.GetFromMs(), e.GetMarketMs()), a.ShortTime(iv.GetToMs(), e.GetMarketMs()),
			describeUse(iv.GetUse(), iv.GetOption(), iv.GetJob()), workload.Decimal(iv.GetRevenue(), 4), workload.Decimal(iv.GetEnergy(), 4), iv.GetReason().GetCode())
	}
	l.Add("record", "sluice explain gpu %s -o json", g.GetId())
	l.Print()
}

func describeUse(use, option, job string) string {
	switch {
	case use == string(workload.Mining) && option != "":
		return use + " " + option
	case use == string(workload.Training) && job != "":
		return use + " job " + job
	}
	return use
}

// describeBreakdown formats a device's hourly net income as gross minus risk minus energy. The energy cost
// is shown as the device's watts times the site's power usage effectiveness (PUE) times the price.
func describeBreakdown(b *sluicev1.Breakdown, cur string) string {
	s := fmt.Sprintf("gross %s - risk %s - energy %s", workload.Decimal(b.GetGross(), 4), workload.Decimal(b.GetRisk(), 4), workload.Decimal(b.GetEnergy(), 4))
	if b.GetBoardWatts() > 0 {
		s += fmt.Sprintf(" (%s x PUE %s x %s)", display.Watts(b.GetBoardWatts()), workload.Decimal(b.GetPuePpm(), 2), display.PerKWh(b.GetEnergyMicroPerKwh(), cur))
	}
	return s
}

// describeHashrateAndPower formats a device's hashrate and power draw, each marked as measured or assumed.
func describeHashrateAndPower(b *sluicev1.Breakdown) string {
	source := map[bool]string{true: " measured", false: " assumed"}
	var parts []string
	if b.GetHashrate() > 0 {
		parts = append(parts, workload.FormatHashrate(b.GetHashrate())+source[b.GetHashrateMeasured()])
	}
	if b.GetBoardWatts() > 0 {
		parts = append(parts, display.Watts(b.GetBoardWatts())+source[b.GetWattsMeasured()])
	}
	return strings.Join(parts, ", ")
}

// isCurrentUse reports whether an alternative is the device's current use.
func isCurrentUse(g *sluicev1.Gpu, alt *sluicev1.Alternative) bool {
	return alt.GetVsNow() == 0 && alt.GetUse() == cmp.Or(g.GetAssigned(), g.GetUse()) && alt.GetJob() == g.GetJob() && alt.GetOption() == g.GetOption()
}

// describeAlternative says what another use would earn, and why it is not chosen. It leaves out
// the use if the line's label names it.
func describeAlternative(label string, alt *sluicev1.Alternative, cur string) string {
	var what []string
	if alt.GetJob() == "" && alt.GetUse() != label {
		what = append(what, describeUse(alt.GetUse(), alt.GetOption(), ""))
	} else if alt.GetOption() != "" {
		what = append(what, alt.GetOption())
	}
	if text := output.Sentence(alt.GetReason(), cur); text != "" {
		what = append(what, text)
	}
	if alt.GetWouldWinAt() != "" {
		what = append(what, "would win at "+alt.GetWouldWinAt())
	}
	s := strings.Join(what, "; ")
	if alt.GetMoney() != nil {
		rate := display.PerHour(alt.GetMoney().GetNet(), cur)
		if v := alt.GetVsNow(); v > 0 {
			rate += " (+" + workload.Decimal(v, 4) + ")"
		} else if v < 0 {
			rate += " (" + workload.Decimal(v, 4) + ")"
		}
		s = rate + "   " + s
	}
	if alt.GetReason().GetCode() != "" {
		s += "      " + alt.GetReason().GetCode()
	}
	return s
}

// describeParkingThresholds names the revenue below which, and the energy price above which, a device is made idle.
func describeParkingThresholds(e *sluicev1.GpuExplanation) string {
	var parts []string
	if v := e.GetParksBelowGrossMicroPerHour(); v >= 0 {
		parts = append(parts, "below "+display.PerHour(v, e.GetCurrency())+" gross")
	}
	if v := e.GetParksAboveEnergyMicroPerKwh(); v >= 0 {
		parts = append(parts, "above "+display.PerKWh(v, e.GetCurrency()))
	}
	return strings.Join(parts, ", or ")
}

// lastIntervals returns the newest n closed intervals, newest first.
func lastIntervals(all []*sluicev1.Interval, n int) []*sluicev1.Interval {
	var got []*sluicev1.Interval
	for i := len(all) - 1; i >= 0 && len(got) < n; i-- {
		if all[i].GetToMs() != 0 {
			got = append(got, all[i])
		}
	}
	return got
}

func showJobExplanation(a *command.App, e *sluicev1.JobExplanation) {
	j, cur := e.GetJob(), e.GetCurrency()
	p := a.Painter(a.OutTTY)
	reason := j.GetReason()
	text := cmp.Or(e.GetVerdict(), output.Sentence(reason, cur))
	fmt.Fprintf(a.Out, "%s %s  %s  %s  %s          %s\n", cli.Clean(j.GetId()), cli.Clean(j.GetName()), p.Paint(output.UseColour(j.GetPhase()), cli.Clean(strings.ToUpper(j.GetPhase()))),
		display.OrUnknown(cli.Clean(reason.GetCode())), cli.Clean(text), output.DescribePlan(e.GetPlan()))
	l := &output.Lines{Printer: &a.Printer, Indent: "  "}
	for _, r := range e.GetReasons() {
		l.Add("why", "%s  %s", output.Sentence(r, cur), r.GetCode())
	}
	if v := e.GetBreakEvenBid(); e.GetBidUnknown() {
		l.Add("bid", "unknown: Sluice has not tried which bid would start it (bids %s %s/GPU-h)", workload.Decimal(j.GetBidMicroPerHour(), 4), cur)
	} else if v >= 0 {
		l.Add("bid", "would start now at %s %s/GPU-h (bids %s)", workload.Decimal(v, 4), cur, workload.Decimal(j.GetBidMicroPerHour(), 4))
	} else if j.GetPhase() == string(workload.Queued) && !j.GetWithheld() {
		l.Add("bid", "no bid would start it now (bids %s %s/GPU-h)", workload.Decimal(j.GetBidMicroPerHour(), 4), cur)
	}
	for _, t := range e.GetTargets() {
		l.Add("target", "%s", policycmd.DescribeStake(t, cur))
	}
	for _, way := range e.GetWays() {
		l.Add("or", "%s", way)
	}
	l.Print()
}
