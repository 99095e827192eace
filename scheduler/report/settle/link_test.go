package settle

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// payment is a report of BTC at an hour, from a file of its own.
func payment(hour int, kind string, nano int64, pool workload.PoolName, tx string) Entry {
	key := fmt.Sprint(hour, kind, nano, pool)
	return Entry{Key: key, Payment: ledger.Payment{At: workload.Instant(hour) * workload.HourMillis, Coin: "BTC", Kind: kind, Nano: nano, Pool: pool, Tx: tx, Import: key}}
}

func TestEachCoinIsIncomeOnce(t *testing.T) {
	hashA, hashB := strings.Repeat("a", 64), strings.Repeat("b", 64)
	credit := payment(1, ledger.Credited, 1000, "p", "")
	withdrawal := func(tx string) Entry { return payment(50, ledger.Withdrawn, 1000, "p", tx) }
	arrival := func(hour int, nano int64, tx string) Entry { return payment(hour, ledger.Paid, nano, "", tx) }
	sent := func(tx string) Entry { return payment(50, ledger.Sent, 1000, "", tx) }
	once := Figures{Credited: 1000, PaidOut: 1000, Income: 1000}
	twice := Figures{Credited: 1000, PaidOut: 2000, Uncredited: 1000, Income: 2000}
	uncredited := Figures{PaidOut: 1000, Uncredited: 1000, Income: 1000}
	sameFile := arrival(51, 1000, "")
	sameFile.Import = withdrawal("").Import
	oldCredit := payment(1, ledger.Paid, 1000, "p", "")
	oldCredit.Fee = 20
	for name, c := range map[string]struct {
		reports []Entry
		want    Figures
	}{
		"a payout alone":                         {[]Entry{arrival(2, 1000, "")}, uncredited},
		"a payout of a credit":                   {[]Entry{credit, arrival(2, 1000, "")}, once},
		"a payout with only a date":              {[]Entry{credit, arrival(0, 1000, "")}, once},
		"a payout of another pool":               {[]Entry{credit, payment(2, ledger.Paid, 1000, "q", "")}, Figures{Credited: 1000, PaidOut: 1000, Uncredited: 1000, Income: 2000}},
		"an arrival a day early":                 {[]Entry{credit, withdrawal(""), arrival(26, 1000, "")}, once},
		"an arrival after 14 days":               {[]Entry{credit, withdrawal(""), arrival(386, 1000, "")}, once},
		"an arrival too late":                    {[]Entry{credit, withdrawal(""), arrival(387, 1000, "")}, twice},
		"a late arrival of the same transaction": {[]Entry{credit, withdrawal(hashA), arrival(999, 1000, hashA)}, once},
		"another transaction":                    {[]Entry{credit, withdrawal(hashA), arrival(51, 1000, hashB)}, twice},
		"only the pool names a transaction":      {[]Entry{credit, withdrawal(hashA), arrival(51, 1000, "")}, once},
		"only the wallet names a transaction":    {[]Entry{credit, withdrawal(""), arrival(51, 1000, hashA)}, once},
		"an arrival from the same pool":          {[]Entry{credit, withdrawal(""), payment(51, ledger.Paid, 1000, "p", "")}, once},
		"an arrival from another pool":           {[]Entry{credit, withdrawal(""), payment(51, ledger.Paid, 1000, "q", "")}, twice},
		"two rows of one file":                   {[]Entry{credit, withdrawal(""), sameFile}, twice},
		"two arrivals for one withdrawal":        {[]Entry{credit, withdrawal(""), arrival(51, 1000, ""), arrival(52, 1000, "")}, twice},
		"an arrival less its fee":                {[]Entry{credit, withdrawal(""), arrival(51, 990, "")}, Figures{Credited: 1000, PaidOut: 990, Fees: 10, Income: 1000}},
		"a withdrawal without credits":           {[]Entry{withdrawal(""), arrival(51, 1000, "")}, uncredited},
		"two withdrawals in one output":          {[]Entry{credit, payment(50, ledger.Withdrawn, 400, "p", hashA), payment(50, ledger.Withdrawn, 600, "p", hashA), arrival(51, 1000, hashA)}, once},
		"the nearest output":                     {[]Entry{credit, withdrawal(hashA), arrival(51, 300, hashA), arrival(52, 1000, hashA), arrival(53, 700, hashA)}, twice},
		"a transfer between wallets":             {[]Entry{sent(""), arrival(56, 990, "")}, Figures{}},
		"a transfer with change":                 {[]Entry{sent(hashA), arrival(99, 600, hashA), arrival(99, 400, hashA)}, Figures{}},
		"a payout long after a transfer":         {[]Entry{sent(""), arrival(57, 1000, "")}, uncredited},
		"a bonus is no mining":                   {[]Entry{payment(1, ledger.Other, 1000, "p", ""), arrival(2, 1000, "")}, Figures{Other: 1000, PaidOut: 1000}},
		"a charge":                               {[]Entry{credit, payment(2, ledger.Charged, 10, "p", "")}, Figures{Credited: 1000, Fees: 10, Income: 1000}},
		"a credit of an older release":           {[]Entry{oldCredit}, Figures{Credited: 1000, Income: 1000, PoolFee: 20}},
	} {
		var got Figures
		for _, e := range Settle(c.reports) {
			got.add(e.Change)
		}
		expect.Equal(t, name, got, c.want)
	}
}

func TestAnArrivalTakesThePoolOfItsBestMatch(t *testing.T) {
	entries := Settle([]Entry{payment(1, ledger.Withdrawn, 1010, "p", ""), payment(2, ledger.Withdrawn, 1000, "q", ""), payment(3, ledger.Paid, 1000, "", "")})
	expect.Equal(t, "pool", entries[2].Pool, "q")
	expect.Equal(t, "the other withdrawal's fee", entries[0].Change.Fees, 0)
	entries = Settle([]Entry{payment(1, ledger.Credited, 1000, "p", ""), payment(3, ledger.Paid, 700, "", "")})
	expect.Equal(t, "a payout that fits no credits", entries[1].Doubt, UnknownPool)
}

func TestTwoReportsOfAPaymentCompleteEachOther(t *testing.T) {
	first, second := payment(1, ledger.Paid, 5, "", ""), payment(1, ledger.Credited, 5, "p", "tx")
	second.Key, second.Import = first.Key, first.Import
	expect.Equal(t, "merged", Merge([]Entry{first, second}), []Entry{second})
}

func TestBalancesOfAPeriod(t *testing.T) {
	entries := Settle([]Entry{
		payment(1, ledger.Credited, 7, "q", ""), payment(1, ledger.Credited, 9, "settled", ""), payment(2, ledger.Paid, 9, "settled", ""),
		payment(3, ledger.Credited, 100, "p", ""), payment(10, ledger.Paid, 100, "p", ""), payment(20, ledger.Credited, 50, "p", ""),
	})
	expect.Equal(t, "hours 10 to 20", Balances(entries, 10*workload.HourMillis, 20*workload.HourMillis), []Balance{
		{Pool: "p", Coin: "BTC", Opening: 100, Figures: Figures{PaidOut: 100}},
		{Pool: "q", Coin: "BTC", Opening: 7, Closing: 7},
	})
}

func TestTheReceiptMostLikeALostWithdrawalIsInDoubt(t *testing.T) {
	for name, c := range map[string]struct {
		hour    int
		nanos   []int64
		doubted []int64
	}{
		"a fifth is missing":     {51, []int64{800}, []int64{800}},
		"the nearer of two":      {51, []int64{800, 900}, []int64{900}},
		"too little or too much": {51, []int64{799, 1001}, nil},
		"too early":              {25, []int64{900}, nil},
		"it has arrived":         {51, []int64{900, 1000}, nil},
	} {
		reports := []Entry{payment(50, ledger.Withdrawn, 1000, "p", "")}
		for _, nano := range c.nanos {
			reports = append(reports, payment(c.hour, ledger.Paid, nano, "", ""))
		}
		var got []int64
		for _, e := range Settle(reports) {
			if e.Doubt == NearbyDeparture {
				got = append(got, e.Nano)
			}
		}
		expect.Equal(t, name, got, c.doubted)
	}
}
