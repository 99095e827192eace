package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/books/export"
	"github.com/sluice-project/sluice/scheduler/books/sheet"
	"github.com/sluice-project/sluice/workload"
)

func reportJournal(a *app) *cobra.Command {
	req := &sluicev1.GetBooksRequest{By: []string{"month", "site"}}
	var form string
	accounts := map[string]string{}
	cmd := &cobra.Command{
		Use:   "journal",
		Short: "Write the months as a journal that accounting programs import",
		Long: "Write the months as a journal that accounting programs import: one entry for each month\n" +
			"and site, whose debits and credits are equal. Simulated devices are left out,\n" +
			"unless --where kind=simulated asks for them alone, to try it.\n\n" +
			"--account KEY=ACCOUNT says where amounts go. Keys: " + strings.Join(export.AccountKeys(), ", ") + ".\n" +
			"Xero wants the codes of your accounts, so there each that has an amount has to be named.",
		Args: arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			f, known := export.Journals[form]
			if !known {
				return usagef("--for %q is not one of quickbooks, xero", form)
			}
			for key := range accounts {
				if !slices.Contains(export.AccountKeys(), key) {
					return usagef("--account %s is not one of %s", key, strings.Join(export.AccountKeys(), ", "))
				}
			}
			c, err := a.connect()
			if err != nil {
				return err
			}
			req.Where = realUnless(req.Where)
			m, err := c.GetBooks(cmd.Context(), req)
			if err != nil {
				return err
			}
			if err := priced(m); err != nil {
				return err
			}
			rows, err := f.Rows(m, accounts)
			if err != nil {
				return asUsage(err)
			}
			if err := sheet.WriteCSV(a.out, rows); err != nil {
				return err
			}
			a.aboutJournal(m, len(rows)-1)
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&form, "for", "quickbooks", "the program that imports it: quickbooks or xero")
	f.StringVar(&req.From, "from", "", "first month or year: 2026-11 or 2026; default this month")
	f.StringVar(&req.To, "to", "", "last month or year; default the period that --from names")
	f.StringArrayVar(&req.Where, "where", nil, "only rows with this value, such as entity=NAME; repeat for more")
	f.StringToStringVar(&accounts, "account", nil, "account of an amount, such as energy=6100; repeat for more")
	return cmd
}

// realUnless leaves out what no device really did, unless that is asked for.
func realUnless(where []string) []string {
	if slices.ContainsFunc(where, func(w string) bool { return strings.HasPrefix(w, "kind=") }) {
		return where
	}
	return append([]string{"kind=real"}, where...)
}

// priced refuses to write books that are not complete yet: a journal is typed in once.
func priced(m *sluicev1.Books) error {
	t := m.GetTotal()
	if t.GetUnpricedWh() == 0 && t.GetUnpricedMiningMs() == 0 {
		return nil
	}
	return workload.Errorf(workload.Conflict, "a price is still missing for %s", strings.TrimPrefix(withoutWords(t.GetUnpricedWh(), unearned(t.GetUnpricedMiningMs(), m.GetUnpricedCoins())), ", without ")).
		Hint("`sluice doctor` names the feed; take other months meanwhile")
}

// aboutJournal says on standard error what would surprise who imports the file.
func (a *app) aboutJournal(m *sluicev1.Books, entries int) {
	if entries == 0 {
		fmt.Fprintln(a.err, "no amounts in these months; simulated devices are left out")
		return
	}
	if until := time.UnixMilli(m.GetUntilMs()).UTC(); m.GetTo() >= until.Format(time.DateOnly) {
		fmt.Fprintf(a.err, "the last month is not over: booked until %s UTC; write it again then, in place of this one\n", until.Format("2006-01-02 15:04"))
	}
}
