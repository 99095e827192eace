package ledger

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestOnlyCreditsAndPayoutsAreReceipts(t *testing.T) {
	for kind, want := range map[string]bool{Credited: true, Paid: true, Sent: false, Other: false, Withdrawn: false, Charged: false} {
		expect.Equal(t, kind, Payment{Kind: kind}.IsReceipt(), want)
	}
}
