package payouts

import (
	"testing"
)

func TestAPendingPaymentCountsOnce(t *testing.T) {
	const (
		header  = "txid,refid,time,type,asset,amount,balance\n"
		pending = ",R1,2026-11-02 08:01,deposit,BTC,0.02,\n"
		settled = "L1,R1,2026-11-02 08:40,deposit,BTC,0.02,0.02\n"
	)
	for text, want := range map[string]int{
		header + pending + settled:                                                                                                      1,
		header + settled + pending:                                                                                                      1,
		header + settled + ",R2,2026-11-03 08:01,deposit,BTC,0.02,\n":                                                                   1,
		header + settled + "L2,R2,2026-11-03 08:01,deposit,BTC,0.02,0.04\n":                                                             2,
		"time,reference,txid,amount\n2026-11-02 08:01,R1,,0.02\n2026-11-02 08:40,R1,L1,0.02\n":                                          1,
		"time,txid,amount,status\n2026-11-02 08:01,L1,0.02,pending\n2026-11-02 08:40,L1,0.02,settled\n":                                 1,
		"time,txid,amount\n2026-11-02 08:01,,0.02\n2026-11-02 08:40,L1,0.02\n":                                                          2,
		"time,reference,txid,amount,balance,status\n2026-11-02 08:01,R1,,0.02,,completed\n2026-11-03 08:40,R2,L2,0.02,0.04,completed\n": 2,
	} {
		got, _, err := Read("export.csv", []byte(text), ReadOptions{Coin: "BTC", Zone: "UTC"})
		if err != nil || len(got) != want {
			t.Errorf("%sgot %d payments and the error %v, want %d", text, len(got), err, want)
		}
	}
}
