package export

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

func TestInternalChargesHaveTheirOwnLine(t *testing.T) {
	m := &sluicev1.Books{To: "2026-11-30", Rows: []*sluicev1.BooksRow{{Keys: map[string]string{"month": "2026-11", "site": "a"}, TrainingRevenue: 5_000_000, InternalRevenue: 2_000_000}}}
	for own, account := range map[string]string{"": "400", "490": "490"} {
		lines, err := journal(m, map[string]string{"training": "400", "internal": own, "clearing": "100"}, true)
		var got []string
		for _, l := range lines {
			got = append(got, fmt.Sprint(l.account, " ", l.amount))
		}
		if want := []string{"400 -300", account + " -200", "100 500"}; err != nil || !slices.Equal(got, want) {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}
