package export

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/format/sheet"
	"github.com/sluice-project/sluice/workload"
)

// QuickBooks refuses numbers of more than 21 characters, and takes lines of one number for one
// entry.
func TestJournalNumbersFitAndDiffer(t *testing.T) {
	if got := journalNo("2026-11 bratsk-1"); got != "2026-11 bratsk-1" {
		t.Error(got)
	}
	one, other := journalNo("2026-11 north-hall-of-bratsk-1"), journalNo("2026-11 north-hall-of-bratsk-2")
	if len(one) != maxJournalNo || len(other) != maxJournalNo || one == other {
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
	rows, err := Journals["quickbooks"].Rows(books, Names{Accounts: map[string]string{"energy": "6100"}})
	want := `JournalNo,JournalDate,AccountName,Description,Debits,Credits
2026-11 a,11/30/2026,Mining revenue,"Mining revenue of a, 2026-11",,3.01
2026-11 a,11/30/2026,6100,"Electricity of a, 2026-11",1.00,
2026-11 a,11/30/2026,Operations clearing,"Operations clearing of a, 2026-11",2.01,
`
	if got := csvOf(t, rows); err != nil || got != want {
		t.Errorf("%v\n%s", err, got)
	}
	if _, err := Journals["xero"].Rows(books, Names{}); workload.KindOf(err) != workload.Invalid {
		t.Errorf("Xero without codes: %v", err)
	}
}

var corrected = &sluicev1.Books{From: "2026-12-01", To: "2026-12-31", Currency: "EUR", Rows: []*sluicev1.BooksRow{
	{Keys: map[string]string{"month": "2026-12", "site": "a"}, MiningRevenue: 1_234_560_000},
	{Keys: map[string]string{"month": "2026-12", "site": "a", "corrects": "2026-11"}, Energy: -17_530_000},
}}

var codes = map[string]string{"mining": "8200", "energy": "4240", "clearing": "1590"}

func TestXeroGetsTheReceiversNames(t *testing.T) {
	rows, err := Journals["xero"].Rows(corrected, Names{Accounts: codes, TaxRate: "No VAT"})
	if want := `sluice 2026-12 a 2026-11,31 Dec 2026,"Electricity of a, correction of 2026-11",4240,No VAT,-17.53,,` + "\n"; err != nil || !strings.Contains(csvOf(t, rows), want) {
		t.Errorf("%v\n%s", err, csvOf(t, rows))
	}
}

func TestDatev(t *testing.T) {
	d := &sluicev1.Datev{Consultant: 29098, Client: 55003, Accounts: codes, FirstMonth: 7}
	file, err := Datev(corrected, d, time.Date(2027, 1, 2, 3, 4, 5, 0, time.UTC))
	lines := strings.Split(string(file), "\r\n")
	if err != nil || len(lines) != 5 {
		t.Fatalf("%v\n%s", err, file)
	}
	for i, want := range []string{
		`"EXTF";700;21;"Buchungsstapel";13;20270102030405000;;"RE";"Sluice";"";29098;55003;20260701;4;20261201;20261231;`,
		"Umsatz (ohne Soll/Haben-Kz);Soll/Haben-Kennzeichen;WKZ Umsatz;Kurs;Basis-Umsatz;WKZ Basis-Umsatz;Konto;Gegenkonto (ohne BU-Schl\xfcssel);",
		`1234,56;"H";"EUR";;;;8200;1590;;3112;"2026-12-a";;;"Mining revenue of a, 2026-12";`,
		`17,53;"H";"EUR";;;;4240;1590;;3112;"2026-12-a-2026-11";;;"Electricity of a, correction of 2026-11";`,
	} {
		if fields := []int{31, 125, 125, 125}[i]; !strings.HasPrefix(lines[i], want) || strings.Count(lines[i], ";") != fields-1 {
			t.Errorf("line %d has %d fields: %s", i+1, strings.Count(lines[i], ";")+1, lines[i])
		}
	}
	for flag, m := range map[string]*sluicev1.Books{"--rate": {From: "2026-12-01", To: "2026-12-31", Currency: "USD"}, "--to 2026-12-31": {From: "2026-12-01", To: "2027-01-31", Currency: "EUR"}} {
		if _, err := Datev(m, d, time.Time{}); !strings.Contains(workload.NextOf(err), flag) {
			t.Errorf("%v, want %s", err, flag)
		}
	}
}
