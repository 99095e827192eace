package export

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
)

func TestOnlyAnOpenMonthsMissingPriceStopsAJournal(t *testing.T) {
	row := func(month, corrects string, unpricedWh int64) booksRow {
		return &sluicev1.BooksRow{Keys: map[string]string{"month": month, "site": "a", "corrects": corrects}, UnpricedWh: unpricedWh}
	}
	closed, latePrice, open := row("2026-11", "", 500), row("2026-12", "2026-11", -500), row("2026-12", "", 500)
	for name, c := range map[string]struct {
		rows     []booksRow
		warnings int
		refused  bool
	}{
		"a closed month":                    {rows: []booksRow{closed}, warnings: 1},
		"its late price":                    {rows: []booksRow{latePrice}},
		"an open month":                     {rows: []booksRow{open}, refused: true},
		"an open month beside a late price": {rows: []booksRow{open, latePrice}, refused: true},
	} {
		warnings, err := CheckPriced(&sluicev1.Books{Rows: c.rows}, func(month string) (bool, error) { return month == "2026-11", nil })
		expect.Equal(t, name+": warnings", len(warnings), c.warnings)
		expect.Equal(t, name+": refused", err != nil, c.refused)
	}
}

func TestUnpricedMiningAloneMakesAMonthUnpriced(t *testing.T) {
	books := new(sluicev1.Books)
	var want []string
	for month := range 12 {
		want = append(want, fmt.Sprintf("2026-%02d", month+1))
		books.Rows = append(books.Rows, &sluicev1.BooksRow{Keys: map[string]string{"month": want[month]}, UnpricedMiningMs: 1})
	}
	expect.Equal(t, "the months", unpricedMonths(books), want)
}
