package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

func targetVerb(a *app) *cobra.Command {
	ls := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List targets with their goal, progress and cost",
		Args:    arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			var currency string
			return watchList(cmd.Context(), a, c, targetList(&currency), func() ([]*sluicev1.TargetStatus, error) {
				resp, err := c.ListTargets(cmd.Context(), &sluicev1.ListTargetsRequest{})
				currency = resp.GetCurrency()
				return resp.GetTargets(), err
			})
		},
	}
	a.addListFlags(ls)
	a.addWatchFlag(ls)
	return a.operator(noun("target", "Show whether targets are met, and their cost", ls, targetHistoryVerb(a)))
}

func targetHistoryVerb(a *app) *cobra.Command {
	var days int64
	cmd := &cobra.Command{
		Use:   "history TARGET",
		Short: "Show a target's goal, result and cost by day",
		Args:  arguments("TARGET"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			h, err := c.GetTargetHistory(cmd.Context(), &sluicev1.GetTargetHistoryRequest{Name: args[0], Days: days})
			if err != nil {
				return err
			}
			return targetDays(h.GetCurrency()).show(a, h.GetDays())
		},
	}
	cmd.Flags().Int64Var(&days, "days", 0, "how many, up to today; 30 if not given")
	a.addListFlags(cmd)
	return cmd
}

// bound shows a share that a target wants; -1 is none.
func bound(ppm int64) string {
	if ppm < 0 {
		return unknown
	}
	return share(ppm)
}

func targetList(currency *string) list[*sluicev1.TargetStatus] {
	type target = *sluicev1.TargetStatus
	return list[target]{
		noun:     "targets",
		currency: currency,
		name:     target.GetName,
		columns: []column[target]{
			{name: "name", head: "NAME", cell: target.GetName},
			{name: "use", head: "USE", cell: target.GetUse},
			{name: "measure", head: "OF", cell: target.GetMeasure},
			{name: "scope", head: "SCOPE", wide: true, cell: func(t target) string { return dash(t.GetScope()) }, raw: target.GetScope},
			{name: "min", head: "MIN", csv: "min_ppm", num: target.GetMinPpm, cell: func(t target) string { return bound(t.GetMinPpm()) }},
			{name: "max", head: "MAX", csv: "max_ppm", num: target.GetMaxPpm, cell: func(t target) string { return bound(t.GetMaxPpm()) }},
			{name: "reached", head: "REACHED", csv: "reached_ppm", num: target.GetActualPpm, cell: func(t target) string {
				if t.GetMinPpm() < 0 && t.GetMaxPpm() < 0 {
					return unknown // it does not count now
				}
				return share(t.GetActualPpm())
			}},
			{name: "cost", head: "COST NOW CUR/h", csv: "cost_micro_per_hour", num: target.GetCostMicroPerHour, cell: func(t target) string {
				if !t.GetCostKnown() {
					return unknown
				}
				return workload.Decimal(t.GetCostMicroPerHour(), 4)
			}},
			{name: "code", head: "STATE", cell: target.GetCode},
			{name: "tier", head: "TIER", wide: true, num: func(t target) int64 { return int64(t.GetTier()) }},
			{name: "why", head: "WHY", wide: true, cell: target.GetText},
		},
	}
}

func targetDays(currency string) list[*sluicev1.TargetDay] {
	type day = *sluicev1.TargetDay
	return list[day]{
		noun:     "days on record",
		currency: &currency,
		name:     day.GetDate,
		columns: []column[day]{
			{name: "date", head: "DAY", cell: day.GetDate},
			{name: "min", head: "MIN", csv: "min_ppm", num: day.GetMinPpm, cell: func(d day) string { return bound(d.GetMinPpm()) }},
			{name: "max", head: "MAX", csv: "max_ppm", num: day.GetMaxPpm, cell: func(d day) string { return bound(d.GetMaxPpm()) }},
			{name: "reached", head: "REACHED", csv: "reached_ppm", num: day.GetReachedPpm, cell: func(d day) string { return share(d.GetReachedPpm()) }},
			{name: "cost", head: "COST CUR", csv: "cost_micro", num: day.GetCost, cell: func(d day) string {
				if d.GetCostMillis() == 0 {
					return unknown
				}
				return workload.Decimal(d.GetCost(), 2)
			}},
			{name: "recorded", head: "RECORDED", csv: "recorded_ms", num: day.GetMillis, cell: func(d day) string { return span(d.GetMillis()) }},
			{name: "priced", head: "PRICED", csv: "priced_ms", wide: true, num: day.GetCostMillis, cell: func(d day) string { return span(d.GetCostMillis()) }},
			{name: "why", head: "WHY MISSED", cell: func(d day) string { return dash(d.GetText()) }, raw: day.GetText},
		},
	}
}

func explainTargetVerb(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "target TARGET",
		Short: "Explain a target's effect on each place, and its cost",
		Args:  arguments("TARGET"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			e, err := c.ExplainTarget(cmd.Context(), &sluicev1.ExplainTargetRequest{Name: args[0]})
			if err != nil {
				return err
			}
			return showOne(a, e, func(e *sluicev1.TargetExplanation) string { return e.GetTarget().GetName() }, a.showTargetExplanation)
		},
	}
}

func (a *app) showTargetExplanation(e *sluicev1.TargetExplanation) {
	t := e.GetTarget()
	fmt.Fprintf(a.out, "%s  %s of %s  %s\n", clean(t.GetName()), clean(t.GetUse()), clean(t.GetMeasure()), clean(t.GetCode()))
	l := &lines{a: a, indent: "  "}
	l.add("why", "%s", e.GetVerdict())
	for _, s := range e.GetStakes() {
		l.add("decides", "%s", stakeWords(s, e.GetCurrency()))
	}
	for _, d := range e.GetDates() {
		l.add("from "+d.GetDate(), "%s", d.GetText())
	}
	for _, way := range e.GetWays() {
		l.add("or", "%s", way)
	}
	l.print()
}

// stakeWords says what a target has devices do, and at what price.
func stakeWords(s *sluicev1.TargetStake, cur string) string {
	model := ""
	if s.GetModel() != "" {
		model = " (" + s.GetModel() + ")"
	}
	verb, cost := "costs", s.GetCostMicroPerHour()
	if cost < 0 {
		verb, cost = "gains", -cost
	}
	return fmt.Sprintf("%s  %s%s: %s instead of %s, which %s %s", s.GetTarget(), count(s.GetDevices(), "device"), model, s.GetUse(), s.GetInstead(), verb, perHour(cost, cur))
}
