package main

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// posting is one side of a journal: what it is for, and in which account it goes unless
// --account says otherwise. of is a credit where it is positive.
type posting struct {
	key, account string
	of           func(*sluicev1.BooksRow) int64
}

var postings = []posting{
	{"mining", "Mining revenue", booksRow.GetMiningRevenue},
	{"training", "Compute revenue", booksRow.GetTrainingRevenue},
	{"grid", "Grid revenue", booksRow.GetGridRevenue},
	{"energy", "Electricity", func(r booksRow) int64 { return -r.GetEnergy() }},
	{"peaks", "Demand charges", func(r booksRow) int64 { return -r.GetPeakCharges() }},
	{"clearing", "Operations clearing", nil}, // takes the other side of all of them
}

// journalLine is one line of a journal, in hundredths; positive is a debit.
type journalLine struct {
	number, date, site, account, text string
	amount                            int64
}

// journalForms are the files that accounting programs import, with the heads that they
// ask for. xeroLines is how many lines Xero takes of one file.
var journalForms = map[string]struct {
	heads []string
	row   func(journalLine) []string
	most  int
}{
	"quickbooks": {heads: []string{"JournalNo", "JournalDate", "AccountName", "Description", "Debits", "Credits"}, row: func(e journalLine) []string {
		return []string{journalNo(e.number), dated(e.date, "01/02/2006"), e.account, e.text, hundredths(max(e.amount, 0)), hundredths(max(-e.amount, 0))}
	}},
	"xero": {heads: []string{"Narration", "Date", "Description", "AccountCode", "TaxRate", "Amount", "TrackingName1", "TrackingOption1"}, row: func(e journalLine) []string {
		return []string{"sluice " + e.number, dated(e.date, "02 Jan 2006"), e.text, e.account, "Tax Exempt", workload.Decimal(e.amount*10_000, 2), "Site", e.site}
	}, most: xeroLines},
}

const xeroLines = 300

// longestNo is how much QuickBooks takes of the number of a journal.
const longestNo = 21

// journalNo shortens a number, and keeps those of sites apart whose names begin alike.
func journalNo(number string) string {
	if len(number) <= longestNo {
		return number
	}
	sum := fnv.New32a()
	sum.Write([]byte(number))
	return fmt.Sprintf("%.*s-%04x", longestNo-5, number, sum.Sum32()&0xffff)
}

// dated writes a day in the form that a program wants.
func dated(day, form string) string {
	t, err := time.Parse(time.DateOnly, day)
	if err != nil { // as the server has it
		return day
	}
	return t.Format(form)
}

func hundredths(v int64) string {
	if v == 0 {
		return ""
	}
	return workload.Decimal(v*10_000, 2)
}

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
			"--account KEY=ACCOUNT says where amounts go. Keys: " + strings.Join(postingKeys(), ", ") + ".\n" +
			"Xero wants the codes of your accounts, so there each that has an amount has to be named.",
		Args: arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			f, known := journalForms[form]
			if !known {
				return usagef("--for %q is not one of quickbooks, xero", form)
			}
			for key := range accounts {
				if !slices.Contains(postingKeys(), key) {
					return usagef("--account %s is not one of %s", key, strings.Join(postingKeys(), ", "))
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
			entries, err := journal(m, accounts, form == "xero")
			if err != nil {
				return err
			}
			if f.most > 0 && len(entries) > f.most {
				return usagef("%d lines are more than the %d that Xero takes of one file", len(entries), f.most).Hint("write fewer months at once: --from, --to")
			}
			rows := make([][]sheetCell, 1, len(entries)+1)
			for _, h := range f.heads {
				rows[0] = append(rows[0], sheetCell{text: h})
			}
			for _, e := range entries {
				var row []sheetCell
				for _, text := range f.row(e) {
					row = append(row, sheetCell{text: text, number: isNumber(text) && text != e.account && text != e.site})
				}
				rows = append(rows, row)
			}
			if err := writeCSV(a.out, rows); err != nil {
				return err
			}
			a.aboutJournal(m, len(entries))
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

func postingKeys() []string {
	var out []string
	for _, p := range postings {
		out = append(out, p.key)
	}
	return out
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

// journal makes the entries of each month and site.
func journal(m *sluicev1.Books, accounts map[string]string, codes bool) ([]journalLine, error) {
	var out []journalLine
	sums := make([]inTurn, len(postings)) // so that each account comes to what the reports say
	for _, r := range m.GetRows() {
		month, site := r.GetKeys()["month"], r.GetKeys()["site"]
		begin, err := time.Parse("2006-01", month)
		if err != nil {
			return nil, fmt.Errorf("the server's month %q: %w", month, err)
		}
		last := min(begin.AddDate(0, 1, -1).Format(time.DateOnly), m.GetTo())
		balance := int64(0)
		for i, p := range postings {
			amount := -balance
			if p.of != nil {
				amount = -sums[i].next(p.of(r), microUnits, 100)
			}
			balance += amount
			if amount == 0 {
				continue
			}
			account := accounts[p.key]
			if account == "" && codes {
				return nil, usagef("which account takes %s?", p.key).Hint("--account %s=CODE", p.key)
			}
			out = append(out, journalLine{number: month + " " + site, date: last, site: site, account: first(account, p.account),
				text: p.account + " of " + site + ", " + month, amount: amount})
		}
	}
	return out, nil
}
