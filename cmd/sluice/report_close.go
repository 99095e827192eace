package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

func reportMonths(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "months",
		Short: "List the months, and which are closed",
		Args:  arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			m, err := c.ListMonths(cmd.Context(), &sluicev1.ListMonthsRequest{})
			if err != nil {
				return err
			}
			if err := a.monthList(m.GetCurrency()).show(a, m.GetMonths()); err != nil {
				return err
			}
			for _, month := range m.GetMonths() {
				if month.GetClosed() && !month.GetAgrees() {
					return &cli.Exit{Code: cli.ExitFailed, Err: fmt.Errorf("the books of %s differ from the signed books", month.GetMonth())}
				}
			}
			return nil
		},
	}
	a.addListFlags(cmd)
	return cmd
}

func (a *app) monthList(currency string) list[*sluicev1.Month] {
	type month = *sluicev1.Month
	amount := func(name, head string, of func(booksRow) int64) column[month] {
		return column[month]{name: name, head: head, csv: name + "_micro", num: func(m month) int64 { return of(m.GetTotal()) },
			cell: func(m month) string { return workload.Decimal(of(m.GetTotal()), 2) }}
	}
	return list[month]{noun: "months in the books", currency: &currency, name: month.GetMonth, columns: []column[month]{
		{name: "month", head: "MONTH", cell: month.GetMonth},
		amount("revenue", "REVENUE CUR", booksRow.GetRevenue),
		amount("energy", "ENERGY CUR", booksRow.GetEnergy),
		amount("net", "NET CUR", booksRow.GetNet),
		{name: "state", head: "STATE", cell: func(m month) string {
			switch {
			case m.GetProposedBy() != "":
				return "waits for another person"
			case !m.GetClosed():
				return "open"
			case !m.GetAgrees():
				return "CHANGED"
			}
			return "closed"
		}},
		{name: "by", head: "BY", cell: func(m month) string { return dash(first(m.GetBy(), m.GetProposedBy())) }, raw: func(m month) string { return first(m.GetBy(), m.GetProposedBy()) }},
		{name: "at", head: "AT", cell: func(m month) string { return a.at(m.GetAtMs()) }, raw: func(m month) string { return stamp(m.GetAtMs()) }},
		{name: "note", head: "NOTE", wide: true, cell: func(m month) string { return dash(m.GetNote()) }, raw: month.GetNote},
		{name: "digest", head: "DIGEST", wide: true, cell: func(m month) string { return dash(m.GetDigest()) }, raw: month.GetDigest},
		{name: "known", head: "KNOWN NOW CUR", csv: "net_known_micro", wide: true, num: func(m month) int64 { return m.GetKnown().GetNet() },
			cell: func(m month) string { return workload.Decimal(m.GetKnown().GetNet(), 2) }},
	}}
}

func reportClose(a *app) *cobra.Command {
	req := &sluicev1.CloseMonthRequest{}
	cmd := &cobra.Command{
		Use:   "close MONTH",
		Short: "Close a month: its books become final, and later facts are booked as corrections",
		Long: "Close a month. Its books never change again, and the log records their digest. A\n" +
			"fact that arrives later, such as a price, is booked as a correction on the day of\n" +
			"its arrival: sluice report pnl --by month,corrects.",
		Args: arguments("MONTH"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			req.Month = args[0]
			m, err := c.CloseMonth(cmd.Context(), req)
			if err != nil {
				return err
			}
			return showOne(a, m, (*sluicev1.Month).GetMonth, func(m *sluicev1.Month) {
				if !m.GetClosed() {
					fmt.Fprintf(a.out, "%s waits for another person, who runs the same command: net %s, digest %s\n", clean(m.GetMonth()), workload.Decimal(m.GetTotal().GetNet(), 2), clean(m.GetDigest()))
					return
				}
				fmt.Fprintf(a.out, "%s is closed: net %s, digest %s\n", clean(m.GetMonth()), workload.Decimal(m.GetTotal().GetNet(), 2), clean(m.GetDigest()))
			})
		},
	}
	cmd.Flags().StringVar(&req.Note, "note", "", "note for the record")
	cmd.Flags().BoolVar(&req.Unpriced, "unpriced", false, "close it though a price is missing")
	return cmd
}
