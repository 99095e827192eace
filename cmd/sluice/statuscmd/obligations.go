package statuscmd

import (
	"fmt"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/cmd/sluice/sitecmd"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// addSiteObligations adds status lines for a site's peak-power charge, the power reductions promised to the
// grid operator, the pay from the grid, the site's minimum draws and its energy quota.
func addSiteObligations(a *command.App, l *output.Lines, site *sluicev1.SiteStatus, cur string) {
	charges := site.GetDemandCharges()
	if charges == nil && site.GetHighest() != nil { // An older server reports one.
		charges = append(charges, site.GetHighest())
	}
	for _, p := range charges {
		name := ""
		if len(charges) > 1 && p.GetName() != "" {
			name = " (" + p.GetName() + ")"
		}
		l.Add("highest", "%s  %s so far%s, which costs %s %s; above it a kWh costs %s more until %s", site.GetName(), display.Watts(p.GetWatts()), name,
			workload.Decimal(p.GetCost(), 2), cur, display.PerKWh(p.GetAboveMicroPerKwh(), cur), a.Time(p.GetUntilMs()))
	}
	for _, p := range site.GetPromises() {
		next := ""
		if p.GetFromMs() != 0 {
			next = fmt.Sprintf("; from %s to %s", a.Time(p.GetFromMs()), a.Time(p.GetUntilMs()))
		}
		l.Add("promised", "%s  %s less in a curtailment (%s), for %s%s", site.GetName(), display.Watts(p.GetWatts()), p.GetCalendar(), display.PerHour(p.GetEarnsMicroPerHour(), cur), next)
	}
	if pay := site.GetGridMicroPerHour(); pay > 0 {
		l.Add("grid", "%s  pays %s, which is part of the revenue", site.GetName(), display.PerHour(pay, cur))
	}
	for _, f := range site.GetFloors() {
		kept := "kept"
		if f.GetNowW() < f.GetLeastW() {
			kept = "NOT kept"
		}
		l.Add("floor", "%s  %s of at least %s (%s): %s", sitecmd.Location{Site: site.GetName(), Hall: f.GetHall()}, display.Watts(f.GetNowW()), display.Watts(f.GetLeastW()), f.GetCalendar(), kept)
	}
	if q := site.GetQuota(); q != nil {
		l.Add("quota", "%s", sitecmd.DescribeQuota(a, q, cur))
	}
}
