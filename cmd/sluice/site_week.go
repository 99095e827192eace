package main

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

func siteWeek(a *app) *cobra.Command {
	req := &sluicev1.GetObligationsRequest{}
	cmd := &cobra.Command{
		Use:   "week [SITE]",
		Short: "List the obligations of the coming days, their cost, and the quotas and calls left",
		Long: "List the caps, floors, bans, offers, orders and targets of the coming days, each\n" +
			"in its site's time zone. A document's cost is the net income of those days without\n" +
			"it minus the net income with it.",
		Args: func(cmd *cobra.Command, args []string) error {
			return arguments([]string{"SITE"}[:min(len(args), 1)]...)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			a.allow(cmd, playTimeout)
			c, err := a.connect()
			if err != nil {
				return err
			}
			req.Site = strings.Join(args, "")
			w, err := c.GetObligations(cmd.Context(), req)
			if err != nil {
				return err
			}
			if !a.forPeople() && a.view.format != "csv" && a.view.format != "name" {
				return showOne(a, w, (*sluicev1.Obligations).GetCurrency, nil)
			}
			if err := a.obligationList().show(a, w.GetObligations()); err != nil || !a.forPeople() {
				return err
			}
			a.showWeek(w)
			return nil
		},
	}
	cmd.Flags().Int64Var(&req.Days, "days", 7, "how many, from now on; at most 31")
	cmd.Flags().BoolVar(&req.WithoutCost, "without-cost", false, "answer at once, without deciding the days")
	a.addListFlags(cmd)
	return cmd
}

// atSite shows an instant by a site's clock, or of --utc.
func (a *app) atSite(ms int64, zone string) string {
	if a.view.utc {
		zone = "UTC"
	}
	return time.UnixMilli(ms).In(config.Zone(zone)).Format("Mon 01-02 15:04 MST")
}

func (a *app) obligationList() list[*sluicev1.Obligation] {
	type duty = *sluicev1.Obligation
	return list[duty]{noun: "obligations", name: duty.GetDocument, columns: []column[duty]{
		{name: "site", head: "SITE", cell: func(d duty) string { return first(d.GetSite(), "all") }, raw: duty.GetSite},
		{name: "from", head: "FROM", cell: func(d duty) string { return a.atSite(d.GetFromMs(), d.GetZone()) }, raw: func(d duty) string { return stamp(d.GetFromMs()) }},
		{name: "until", head: "UNTIL", raw: func(d duty) string { return stamp(d.GetUntilMs()) }, cell: func(d duty) string {
			if d.GetUntilMs() == 0 {
				return "later"
			}
			return a.atSite(d.GetUntilMs(), d.GetZone())
		}},
		{name: "document", head: "DOCUMENT", cell: duty.GetDocument},
		{name: "duty", head: "DUTY", cell: duty.GetText},
		{name: "reference", head: "REFERENCE", wide: true, cell: duty.GetReference},
	}}
}

func (a *app) showWeek(w *sluicev1.Obligations) {
	l := &lines{a: a}
	for _, c := range w.GetCosts() {
		switch {
		case !c.GetKnown():
			l.add("cost", "%s  not known: energy has no price in some hours", c.GetDocument())
		case c.GetCost() < 0:
			l.add("cost", "%s  gains %s %s", c.GetDocument(), cents(-c.GetCost()), w.GetCurrency())
		default:
			l.add("cost", "%s  costs %s %s", c.GetDocument(), cents(c.GetCost()), w.GetCurrency())
		}
	}
	for _, q := range w.GetQuotas() {
		l.add("quota", "%s", a.quotaWords(q, w.GetCurrency()))
	}
	for _, n := range w.GetAllowances() {
		l.add("calls", "%s  %s  %s", n.GetSite(), n.GetDocument(), allowanceWords(n))
	}
	if len(w.GetCosts())+len(w.GetQuotas())+len(w.GetAllowances()) > 0 {
		fmt.Fprintln(a.out)
		l.print()
	}
	a.showNotes(w.GetNotes())
}

// quotaWords says how much of a quota is left, and whether that lasts.
func (a *app) quotaWords(q *sluicev1.EnergyQuota, cur string) string {
	kWh := func(wh int64) string { return workload.Decimal(workload.MulDiv(wh, 1000, 1, workload.Down), 1) }
	text := fmt.Sprintf("%s  %s of %s kWh used, %s left until %s; ", q.GetSite(), kWh(q.GetUsedWh()), kWh(q.GetAmountWh()), kWh(q.GetLeftWh()), a.atSite(q.GetUntilMs(), q.GetZone()))
	switch {
	case q.GetLeftWh() == 0:
		return text + "devices rest until then"
	case q.GetRunsOutAtMs() != 0:
		text += "the present draw would use it up by " + a.atSite(q.GetRunsOutAtMs(), q.GetZone()) + ", so work will rest in some hours"
	default:
		text += "it lasts at the present draw"
	}
	if q.GetMicroPerKwh() > 0 {
		text += "; work has to earn " + perKWh(q.GetMicroPerKwh(), cur) + " beyond the tariff"
	}
	return text
}

// allowanceWords says how many calls and hours a contract's year has had, and has left.
func allowanceWords(n *sluicev1.CallAllowance) string {
	hours := func(ms int64) string { return strconv.FormatFloat(float64(ms/36_000)/100, 'f', -1, 64) + " h" }
	left := func(rest int64, words func(int64) string) string {
		if rest < 0 {
			return ", " + words(-rest) + " too many"
		}
		return ", " + words(rest) + " left"
	}
	calls := func(n int64) string { return count(n, "call") }
	text := calls(n.GetCalls()) + " of " + hours(n.GetCalledMs())
	if n.GetMostCalls() > 0 {
		text += left(n.GetMostCalls()-n.GetCalls(), calls)
	}
	if n.GetMostMs() > 0 {
		text += left(n.GetMostMs()-n.GetCalledMs(), hours)
	}
	return text + " in the year to " + string(config.DateOf(workload.Instant(n.GetUntilMs())-1, config.Zone(n.GetZone())))
}
