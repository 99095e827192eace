package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

const partialRecord = "the older record is still being read from the history, or was lost with it in a restore"

func reportCalls(a *app) *cobra.Command {
	req := &sluicev1.ListCallsRequest{}
	cmd := &cobra.Command{
		Use:   "calls",
		Short: "List the calls, bans, least draws, shares, caps, ramps and quotas that held on some days",
		Long: "List the calls, bans, least draws, shares, caps, ramps and quotas that held on some days, the oldest first.\n" +
			"A cap, ramp or share has a row for each month, a quota one for each period. \"sluice report call ID\"\n" +
			"proves one of them.",
		Example: "  sluice report calls --from 2026-11 --site north",
		Args:    arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			m, err := c.ListCalls(cmd.Context(), req)
			if err != nil {
				return err
			}
			if m.GetPartial() {
				fmt.Fprintln(a.err, partialRecord)
			}
			return callList(a).show(a, m.GetCalls())
		},
	}
	periodFlags(cmd.Flags(), &req.From, &req.To)
	cmd.Flags().StringVar(&req.Site, "site", "", "those of one site alone")
	a.addListFlags(cmd)
	return cmd
}

func callList(a *app) list[*sluicev1.GridCall] {
	type call = *sluicev1.GridCall
	instant := func(name string, of func(call) int64) column[call] {
		shown := func(c call, as func(int64) string) string {
			if of(c) == 0 {
				return ""
			}
			return as(of(c))
		}
		return column[call]{name: name, head: strings.ToUpper(name), cell: func(c call) string { return dash(shown(c, a.at)) }, raw: func(c call) string { return shown(c, stamp) }}
	}
	return list[call]{noun: "calls on these days", name: call.GetId, columns: []column[call]{
		{name: "id", head: "ID", cell: call.GetId},
		{name: "kind", head: "KIND", cell: call.GetKind},
		{name: "place", head: "PLACE", cell: func(c call) string { return place{c.GetSite(), c.GetHall()}.String() }},
		{name: "document", head: "DOCUMENT", cell: call.GetDocument},
		instant("from", call.GetFromMs),
		instant("until", call.GetUntilMs),
		thousands("bound_kw", "BOUND kW", call.GetBoundW),
		thousands("quota_kwh", "QUOTA kWh", call.GetBoundWh),
		{name: "by", head: "BY", cell: func(c call) string { return dash(c.GetActor()) }, raw: call.GetActor},
		{name: "reason", head: "REASON", cell: func(c call) string { return dash(short(c.GetReason())) }, raw: call.GetReason},
	}}
}

// thousands is a column of watts as kW, or of ms as seconds. A negative figure is none.
func thousands[T any](name, head string, of func(T) int64) column[T] {
	raw := func(row T) string {
		if of(row) < 0 {
			return ""
		}
		return workload.Decimal(of(row)*1000, 3)
	}
	return column[T]{name: name, head: head, num: of, raw: raw, cell: func(row T) string { return dash(raw(row)) }}
}

func reportCall(a *app) *cobra.Command {
	var every time.Duration
	cmd := &cobra.Command{
		Use:   "call ID",
		Short: "Write the signed proof of a call, ban, least draw, share, cap, ramp or quota",
		Long: "Write the signed proof of a call, ban, least draw, share, cap, ramp or quota: the order and its source, the\n" +
			"baseline, the draw against the bound, the time until the draw was down, the energy left undrawn\n" +
			"and the pay. The file is CSV, and openssl checks its signature: see grid.md.\n\n" +
			"ID is one of \"sluice report calls\", or the name of a document for its newest call.",
		Example: "  sluice report call curtail-north --every 5m > proof.csv",
		Args:    arguments("ID"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if every%time.Minute != 0 || !slices.Contains([]time.Duration{1, 5, 15, 30, 60}, every/time.Minute) {
				return usagef("--every: a row lasts 1m, 5m, 15m, 30m or 1h")
			}
			if a.view.format == "xlsx" {
				return usagef("a proof is CSV, since its signature is over these bytes").Hint("leave -o out; spreadsheets open the file")
			}
			c, err := a.connect()
			if err != nil {
				return err
			}
			m, err := c.GetProof(cmd.Context(), &sluicev1.GetProofRequest{Id: args[0], Minutes: int64(every / time.Minute)})
			if err != nil {
				return err
			}
			if a.view.format == "json" || a.view.format == "yaml" {
				return showOne(a, m, (*sluicev1.Proof).GetName, nil)
			}
			if _, err := a.out.Write(m.GetData()); err != nil {
				return err
			}
			fmt.Fprintln(a.err, clean(m.GetVerdict()))
			return nil
		},
	}
	spanVar(cmd.Flags(), &every, "every", 15*time.Minute, "the length of a row: 1m, 5m, 15m, 30m or 1h")
	return cmd
}

// showQuarters answers "report energy --by quarter". The books go by the hour, so it reads the
// record of power, which knows sites and halls and no money.
func (a *app) showQuarters(ctx context.Context, asked *sluicev1.GetBooksRequest) error {
	const hint = "the books have all other keys, and the money, by the hour"
	req := &sluicev1.GetQuartersRequest{From: asked.GetFrom(), To: asked.GetTo(), Halls: slices.Contains(asked.GetBy(), "hall")}
	for _, key := range asked.GetBy() {
		if !slices.Contains([]string{"quarter", "site", "hall"}, key) {
			return usagef("--by: quarters are kept by site and hall, not by %.40q", key).Hint(hint)
		}
	}
	for _, where := range asked.GetWhere() {
		key, value, _ := strings.Cut(where, "=")
		field := map[string]*string{"site": &req.Site, "hall": &req.Hall}[key]
		if field == nil || value == "" || *field != "" {
			return usagef("--where: quarters are chosen by one site=NAME and one hall=NAME, not by %.80q", where).Hint(hint)
		}
		*field = value
	}
	if a.view.format == "focus" {
		return usagef("-o focus needs money, which quarters do not have").Hint(hint)
	}
	c, err := a.connect()
	if err != nil {
		return err
	}
	m, err := c.GetQuarters(ctx, req)
	if err != nil {
		return err
	}
	if m.GetPartial() {
		fmt.Fprintln(a.err, partialRecord)
	}
	type quarter = *sluicev1.Quarter
	l := list[quarter]{noun: "quarters on record for these days", name: func(q quarter) string { return place{q.GetSite(), q.GetHall()}.String() + "/" + q.GetLocal() },
		columns: []column[quarter]{
			{name: "site", head: "SITE", cell: quarter.GetSite},
			{name: "hall", head: "HALL", wide: !req.Halls, cell: func(q quarter) string { return dash(q.GetHall()) }, raw: quarter.GetHall},
			{name: "quarter", head: "QUARTER", cell: quarter.GetLocal},
			{name: "utc", head: "UTC", wide: true, cell: func(q quarter) string { return stamp(q.GetFromMs()) }},
			thousands("kwh", "kWh", quarter.GetWh),
			thousands("highest_kw", "HIGHEST kW", quarter.GetHighestW),
			thousands("bound_kw", "BOUND kW", quarter.GetBoundW),
			thousands("estimated_kwh", "ESTIMATED kWh", quarter.GetEstimatedWh),
			thousands("unknown_s", "UNKNOWN s", quarter.GetUnknownMs),
		}}
	return l.show(a, m.GetQuarters())
}
