package ledger

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyBillsOfOneUseAndSpanAreJoined(t *testing.T) {
	want := Bills{{Peaked, 0, 9, 2}, {Tiered, 0, 9, 2}, {Peaked, 1, 9, 2}, {Peaked, 0, 8, 2}}
	var got Bills
	for _, b := range slices.Concat(want, want) {
		got = got.Add(b.Use, workload.Window{From: b.From, Until: b.Until}, 1)
	}
	expect.Equal(t, "bills", got, want)
}

func TestADemandChargeIsSharedEvenlyUpToTheBilledInstant(t *testing.T) {
	b := New(noon)
	b.Advance(noon + 3*halfHour)
	s := Statement{From: noon, Until: noon + 4*oneHour, Bills: Bills{{Peaked, noon, noon + 4*oneHour, 400}}}
	for _, site := range []workload.SiteName{"a", "b"} {
		do := Doing{Site: site, Use: workload.Use{Kind: Peaked}}
		expect.Equal(t, string(site), b.Restate(site, s, b.At, false), []Recovered{
			{Hour: noon, Doing: do, Booked: Booked{Energy: 100}},
			{Hour: noon + oneHour, Doing: do, Booked: Booked{Energy: 50}},
		})
	}
	b.Set("n/0", Doing{Site: "a", Sim: true})
	s.Bills = nil
	b.Restate("a", s, b.At, false)
	expect.Equal(t, "a correction keeps to the booked line", b.Hours[0].Lines[0], Line{Site: "a", Use: Peaked})
}
