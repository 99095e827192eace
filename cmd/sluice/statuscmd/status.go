// Package statuscmd implements `sluice status`, `incident` and `explain`, which say what the
// cluster does and why.
package statuscmd

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/cmd/sluice/policycmd"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/doctor"
	"github.com/sluice-project/sluice/workload/display"
)

// Command returns the command `sluice status`.
func Command(a *command.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the cluster: servers, devices, power, money, the current plan",
		Args:  command.Arguments(),
		RunE:  func(cmd *cobra.Command, _ []string) error { return runStatus(cmd.Context(), a) },
	}
	a.AddWatchFlag(cmd)
	return a.WithClientFlags(cmd)
}

func runStatus(ctx context.Context, a *command.App) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	name := func(s *sluicev1.Status) string { return s.GetCluster() }
	get := func() (*sluicev1.Status, error) {
		return c.GetStatus(ctx, &sluicev1.GetStatusRequest{})
	}
	if !a.View.Watch {
		s, err := get()
		if err != nil {
			return err
		}
		return output.ShowOne(&a.Printer, s, name, func(s *sluicev1.Status) { showStatus(a, s) })
	}
	if a.View.Format == "json" {
		a.View.Format = "jsonl"
	}
	var last []byte
	return c.Repeat(ctx, func() error {
		s, err := get()
		if err != nil {
			return err
		}
		if a.View.Format != "jsonl" {
			return a.Redraw(func() error {
				return output.ShowOne(&a.Printer, s, name, func(s *sluicev1.Status) { showStatus(a, s) })
			})
		}
		raw := wire.JSON(s)
		if bytes.Equal(raw, last) {
			return nil
		}
		last = bytes.Clone(raw)
		return a.ShowJSON(raw)
	})
}

func showStatus(a *command.App, s *sluicev1.Status) {
	cur := s.GetCurrency()
	l := &output.Lines{Printer: &a.Printer}
	leader := "no leader"
	if s.GetLeader() != "" {
		leader = fmt.Sprintf("leader %s in term %d", s.GetLeader(), s.GetTerm())
	}
	l.Add("cluster", "%s  %s  %s  log %d", display.OrUnknown(s.GetCluster()), s.GetVersion(), leader, s.GetLogIndex())
	if len(s.GetTenants()) > 0 { // A tenant sees no power, prices or money; those are for the operator.
		l.Add("tenant", "%s", strings.Join(s.GetTenants(), ", "))
		l.Add("devices", "%d on %s", s.GetDevices().GetTotal(), display.Count(s.GetNodes(), "node"))
		for _, b := range s.GetBudgets() {
			l.Add("budget", "%s", doctor.DescribeBudget(b, cur))
		}
		l.Print()
		return
	}
	for _, srv := range s.GetServers() {
		voter := ""
		if !srv.GetVoter() {
			voter = "  does not vote"
		}
		l.Add("server", "%s  %s  %s%s", srv.GetId(), srv.GetAddress(), srv.GetState(), voter)
	}
	l.Add("policy", "revision %d  %s", s.GetConfigRevision(), describePolicyState(s))
	d := s.GetDevices()
	l.Add("devices", "%d on %s: %d training, %d mining, %d parked, %d other%s", d.GetTotal(), display.Count(s.GetNodes(), "node"),
		d.GetTraining(), d.GetMining(), d.GetParked(), d.GetOther(), output.SimulatedNote(s.GetSim()))
	l.Add("AI share", "%s of %d that can train", display.Percent(s.GetAiSharePpm()), d.GetTrainable())
	for _, t := range s.GetTargets() {
		l.Add("target", "%s", policycmd.DescribeTarget(t, cur))
	}
	l.Add("power", "%s", display.DrawOfCap(s.GetPowerW().GetNow(), s.GetPowerW().GetCap()))
	for _, site := range s.GetSites() {
		price := "energy price not known"
		if site.GetEnergyKnown() {
			price = display.PerKWh(site.GetEnergyMicroPerKwh(), cur)
		} else if assumed := site.GetEnergyAssumedMicroPerKwh(); assumed > 0 {
			price += ", decided at " + display.PerKWh(assumed, cur)
		}
		l.Add("site", "%s  %s  %s  %s", site.GetName(), site.GetZone(), display.DrawOfCap(site.GetNowW(), site.GetCapW()), price)
		addSiteObligations(a, l, site, cur)
	}
	for _, b := range s.GetBudgets() {
		l.Add("budget", "%s", doctor.DescribeBudget(b, cur))
	}
	m := s.GetMoneyPerHour()
	l.Add("net", "%s = revenue %s - energy %s%s%s", display.PerHour(m.GetNet(), cur), display.PerHour(m.GetRevenue(), cur), display.PerHour(m.GetEnergy(), cur), describeUnpriced(m), output.SimulatedNote(s.GetSim()))
	assumed := ""
	if m.GetUnpricedW() > 0 {
		assumed = ", with energy at the price that is decided at"
	}
	if s.GainMicroPerHour != nil {
		l.Add("gain", "%s over the hall without Sluice, where ASICs mine while it pays and GPUs run jobs or idle%s", display.PerHour(s.GetGainMicroPerHour(), cur), assumed)
	}
	if s.GetAllMining() != nil && s.GetAllParked() != nil {
		l.Add("instead", "all mining %s, all parked %s%s", display.PerHour(s.GetAllMining().GetNet(), cur), display.PerHour(s.GetAllParked().GetNet(), cur), assumed)
	}
	if p := s.GetPlan(); p.GetId() != 0 {
		l.Add("plan", "%d  %s  gap %s (%s) proven, %s in %s, %s ago", p.GetId(), p.GetStage(), display.Percent(p.GetGapPpm()), display.PerHour(p.GetGapMicroPerHour(), cur),
			display.Count(p.GetMoves(), "move"), display.Duration(p.GetMilliseconds()), display.Duration(max(0, s.GetMarketMs()-p.GetAtMs())))
	} else {
		l.Add("plan", "none yet")
	}
	j := s.GetJobs()
	l.Add("jobs", "%d queued, %d active, %d done", j.GetQueued(), j.GetActive(), j.GetDone())
	addHashprices(l, s.GetHashprices())
	for _, q := range s.GetQuotes() {
		l.Add("price", "%s", describeQuote(q, s.GetCurrency()))
	}
	for _, f := range doctor.GroupFaults(s.GetFeedsFailing()) {
		l.Add("feed", "%s", doctor.DescribeFault(f...))
	}
	speed := ""
	if s.GetMarketSpeed() > 1 {
		speed = fmt.Sprintf("  runs %d times as fast as real time", s.GetMarketSpeed())
	}
	l.Add("market", "%s%s", a.Time(s.GetMarketMs()), speed)
	l.Print()
}

// describeUnpriced names the energy and mining that the hourly net income omits because their price is unknown.
func describeUnpriced(m *sluicev1.MoneyPerHour) string {
	mining := ""
	if n := m.GetUnpricedDevices(); n > 0 {
		mining = "the mining of " + display.Count(n, "device") + " at an unknown price"
	}
	return output.DescribeUnpriced(m.GetUnpricedW(), mining)
}

func describePolicyState(s *sluicev1.Status) string {
	state := display.OrUnknown(s.GetConfigState())
	if s.GetConfigAgeMs() > 0 {
		state += ", read " + display.Duration(s.GetConfigAgeMs()) + " ago"
	}
	return state
}
