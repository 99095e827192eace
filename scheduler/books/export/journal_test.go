package export

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/books/sheet"
	"github.com/sluice-project/sluice/workload"
)

// QuickBooks refuses numbers of more than 21 characters, and takes lines of one number for one
// entry.
func TestJournalNumbersFitAndDiffer(t *testing.T) {
	if got := journalNo("2026-11 bratsk-1"); got != "2026-11 bratsk-1" {
		t.Error(got)
	}
	one, other := journalNo("2026-11 north-hall-of-bratsk-1"), journalNo("2026-11 north-hall-of-bratsk-2")
	if len(one) != longestNo || len(other) != longestNo || one == other {
		t.Errorf("%q, %q", one, other)
	}
}

func csvOf(t *testing.T, rows [][]sheet.Cell) string {
	t.Helper()
	var b strings.Builder
	if err := sheet.WriteCSV(&b, rows); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestJournalBalances(t *testing.T) {
	books := &sluicev1.Books{To: "2026-11-30", Rows: []*sluicev1.BooksRow{
		{Keys: map[string]string{"month": "2026-11", "site": "a"}, MiningRevenue: 3_005_000, Energy: 1_004_000},
	}}
	rows, err := Journals["quickbooks"].Rows(books, map[string]string{"energy": "6100"})
	want := `JournalNo,JournalDate,AccountName,Description,Debits,Credits
2026-11 a,11/30/2026,Mining revenue,"Mining revenue of a, 2026-11",,3.01
2026-11 a,11/30/2026,6100,"Electricity of a, 2026-11",1.00,
2026-11 a,11/30/2026,Operations clearing,"Operations clearing of a, 2026-11",2.01,
`
	if got := csvOf(t, rows); err != nil || got != want {
		t.Errorf("%v\n%s", err, got)
	}
	if _, err := Journals["xero"].Rows(books, nil); workload.KindOf(err) != workload.Invalid {
		t.Errorf("Xero without codes: %v", err)
	}
}
