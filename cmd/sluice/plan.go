package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

func planVerb(a *app) *cobra.Command {
	return a.operator(noun("plan", "Look ahead: the next hours, a second policy, the price of a job or of a GPU", planShowVerb(a), planShadowVerb(a), planJobVerb(a), planRentVerb(a)))
}

// local shows an instant by the clock of the site, or of --utc.
func (a *app) local(ms int64, zone string) string {
	if a.view.utc {
		zone = "UTC"
	}
	return time.UnixMilli(ms).In(config.Zone(zone)).Format("Mon 15:04 MST")
}

// estimated marks a figure that rests on prices that are not published.
func estimated(text string, published bool) string {
	if published {
		return text
	}
	return "~" + text
}

func (a *app) showNotes(notes []string) {
	for _, n := range notes {
		fmt.Fprintf(a.out, "note: %s\n", clean(n))
	}
}

func planShowVerb(a *app) *cobra.Command {
	var hours int64
	cmd := &cobra.Command{
		Use:   "show",
		Short: "Show the expected power, use and money of the next hours, with the reason for each change",
		Args:  arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			a.allow(cmd, playTimeout)
			c, err := a.connect()
			if err != nil {
				return err
			}
			p, err := c.GetPlanAhead(cmd.Context(), &sluicev1.GetPlanAheadRequest{Hours: hours})
			if err != nil {
				return err
			}
			if !a.forPeople() && a.view.format != "csv" {
				return showOne(a, p, (*sluicev1.PlanAhead).GetZone, nil)
			}
			if err := a.plannedHours(p).show(a, p.GetHours()); err != nil || !a.forPeople() {
				return err
			}
			fmt.Fprintf(a.out, "\n%s: %s kWh, net %s %s\n", count(int64(len(p.GetHours())), "hour"), workload.Decimal(p.GetWattHours()*1000, 1), cents(p.GetNet()), clean(p.GetCurrency()))
			a.showNotes(p.GetNotes())
			return nil
		},
	}
	cmd.Flags().Int64Var(&hours, "hours", 24, "how many, from the next full hour on; at most 168")
	a.addListFlags(cmd)
	return cmd
}

func (a *app) plannedHours(p *sluicev1.PlanAhead) list[*sluicev1.PlannedHour] {
	type hour = *sluicev1.PlannedHour
	priced := func(h hour, micro int64) string {
		if !h.GetPriced() {
			return unknown
		}
		return estimated(workload.Decimal(micro, 4), h.GetPublished())
	}
	return list[hour]{
		noun:     "hours",
		currency: &p.Currency,
		name:     func(h hour) string { return stamp(h.GetAtMs()) },
		columns: []column[hour]{
			{name: "hour", head: "HOUR", cell: func(h hour) string { return a.local(h.GetAtMs(), p.GetZone()) }, raw: func(h hour) string { return stamp(h.GetAtMs()) }},
			{name: "price", head: "CUR/kWh", csv: "micro_per_kwh", num: hour.GetMicroPerKwh, cell: func(h hour) string { return priced(h, h.GetMicroPerKwh()) }},
			{name: "watts", head: "POWER W", num: hour.GetWatts},
			{name: "mining", head: "MINING", num: hour.GetMining},
			{name: "training", head: "TRAINING", num: hour.GetTraining},
			{name: "parked", head: "PARKED", num: hour.GetParked},
			{name: "net", head: "NET CUR", csv: "net_micro", num: hour.GetNet, cell: func(h hour) string { return priced(h, h.GetNet()) }},
			{name: "turns", head: "TURNS", cell: func(h hour) string {
				var turns []string
				for _, t := range h.GetTurns() {
					why := t.GetWhy()
					if a.view.format == "table" { // its figures would fill the line
						why, _, _ = strings.Cut(why, ": ")
					}
					turns = append(turns, fmt.Sprintf("%d %s %s -> %s (%s)", t.GetDevices(), t.GetModel(), t.GetFrom(), t.GetTo(), why))
				}
				return strings.Join(turns, "; ")
			}},
		},
	}
}

func planShadowVerb(a *app) *cobra.Command {
	var days int64
	cmd := &cobra.Command{
		Use:   "shadow",
		Short: "Show the money that the second policy would have earned",
		Long: "While a Shadow document is in force, the leader decides every hour under its policy too, and\n" +
			"changes nothing. This shows both policies day by day. sluice policy apply starts a Shadow, and\n" +
			"sluice policy delete ends it.",
		Args: arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if days <= 0 {
				return usagef("--days must be at least 1")
			}
			return a.compare(cmd, &sluicev1.ComparePoliciesRequest{Shadow: true, Days: days}, nil)
		},
	}
	cmd.Flags().Int64Var(&days, "days", 30, "how many of the newest; at most 366")
	return cmd
}

var termWords = map[string]string{"first": "at the first chance", "cheapest": "in the cheapest hours", "pausing": "if it may pause", "reserved": "for its reserved window"}

func planJobVerb(a *app) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "job -f FILE",
		Short: "Show a job's start and cost before you submit it",
		Long: "Show when a job would start at its bid, and its minimum price: the cost of its\n" +
			"energy and of the mining that it displaces. The job needs limits.time. The command\n" +
			"considers starts up to the job's deadline, or for a day. A job with reserve gets\n" +
			"the price of its window.",
		Args: onlyFiles,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := needed(cmd, "file", file); err != nil {
				return err
			}
			text, err := a.readDocument(file)
			if err != nil {
				return err
			}
			c, err := a.connect()
			if err != nil {
				return err
			}
			p, err := c.PriceJob(cmd.Context(), &sluicev1.PriceJobRequest{Document: string(text), File: named(file)})
			if err != nil {
				return err
			}
			return showOne(a, p, (*sluicev1.JobPrice).GetModel, a.showJobPrice)
		},
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", "`FILE` with the job, - for standard input")
	return cmd
}

func (a *app) showJobPrice(p *sluicev1.JobPrice) {
	l := &lines{a: a}
	l.add("runs", "%s on %d %s", span(p.GetRunMs()), p.GetDevices(), p.GetModel())
	switch {
	case len(p.GetOffers()) > 0 && p.GetOffers()[0].GetTerms() == "reserved":
		l.add("starts", "at %s; the GPUs can be reserved", a.at(p.GetStartsByMs()))
	case p.GetWaits() == "":
		l.add("starts", "at once")
	case p.GetStartsByMs() != 0:
		l.add("starts", "by %s; %s", a.at(p.GetStartsByMs()), p.GetWaits())
	default:
		l.add("starts", "at no known time; %s", p.GetWaits())
	}
	l.add("pays", "%s %s at its bid", cents(p.GetPays()), p.GetCurrency())
	for _, o := range p.GetOffers() {
		l.add("least price", "%s %s %s: from %s to %s", estimated(cents(o.GetPrice()), o.GetPublished()), p.GetCurrency(), first(termWords[o.GetTerms()], o.GetTerms()), a.at(o.GetStartMs()), a.at(o.GetEndMs()))
	}
	l.print()
}

func planRentVerb(a *app) *cobra.Command {
	var hours int64
	cmd := &cobra.Command{
		Use:   "rent",
		Short: "List the hourly price above which renting out a GPU beats its best use here",
		Args:  arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			r, err := c.PriceRent(cmd.Context(), &sluicev1.PriceRentRequest{Hours: hours})
			if err != nil {
				return err
			}
			type price = *sluicev1.RentPrice
			return list[price]{noun: "GPUs that could run a job at a known price of energy", currency: &r.Currency, name: price.GetModel, columns: []column[price]{
				{name: "site", head: "SITE", cell: price.GetSite},
				{name: "hall", head: "HALL", cell: func(p price) string { return dash(p.GetHall()) }, raw: price.GetHall},
				{name: "model", head: "MODEL", cell: price.GetModel},
				{name: "devices", head: "DEVICES", num: price.GetDevices},
				{name: "price", head: "AT LEAST CUR/h", csv: "micro_per_hour", num: price.GetMicroPerHour, cell: func(p price) string { return estimated(workload.Decimal(p.GetMicroPerHour(), 4), p.GetPublished()) }},
				{name: "energy", head: "OF IT ENERGY", csv: "energy_micro_per_hour", num: price.GetEnergyMicroPerHour, cell: func(p price) string { return workload.Decimal(p.GetEnergyMicroPerHour(), 4) }},
				{name: "instead", head: "INSTEAD OF", cell: price.GetInstead},
			}}.show(a, r.GetPrices())
		},
	}
	cmd.Flags().Int64Var(&hours, "hours", 24, "for how long from now; at most 168")
	a.addListFlags(cmd)
	return cmd
}
