package state

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestServersAndTheirEtcdAreKnownUntilARestore(t *testing.T) {
	c := founded(t)
	server := ServerAnnounced{ID: "s1", GRPC: "s1:7000"}
	c.replans(Command{Server: &server})
	c.do(Command{Etcd: &EtcdFounded{Server: "s1"}})
	expect.Equal(t, "server", c.s.Servers["s1"], server)
	expect.Equal(t, "generation", c.s.EtcdGeneration, c.s.Index)
	c.s.Revive(c.at, 0)
	expect.Equal(t, "generation after a restore", c.s.EtcdGeneration, 0)
}

func TestARefusalNamesItsFieldFromVersion12(t *testing.T) {
	for version, want := range map[int]string{Version11: "", Version12: "gang.gpus"} {
		spec := plainSpec()
		spec.Gang.GPUs = 7
		r := upgraded(t, version).try(Command{Submit: &JobSubmitted{Spec: spec}})
		expect.Equal(t, "field", r.Field, want)
		expect.Equal(t, "counts the fleet in "+r.Error, strings.Contains(r.Error, "(of 6)"), true)
	}
}

func TestOffersPromisesAndTheBaselineReachTheBook(t *testing.T) {
	c := founded(t)
	offer, base := ledger.OfferStep{MicroPerKWh: 5, Baseline: 1000}, ledger.Baseline{AllMining: 7}
	c.replans(Command{Quotes: &QuotesObserved{
		Observations: []market.Observation{hashprice(1e6, c.at)},
		Offers:       map[workload.SiteName][]ledger.OfferStep{"north": {offer}},
		Promises:     map[workload.SiteName]workload.Rate{"north": 3},
		Baseline:     &base,
	}})
	expect.Equal(t, "offer", c.s.Book.Offers["north"].Now, offer)
	expect.Equal(t, "promise", c.s.Book.Promises["north"].Rate, 3)
	expect.Equal(t, "baseline", c.s.Book.Base, base)
}

func TestAQuoteInAFormerCurrencyIsReplacedOrDropped(t *testing.T) {
	jump := QuotesObserved{Observations: []market.Observation{hashprice(9e6, epochOfTests+1)}}
	gone := QuotesObserved{Gone: []string{"kas"}}
	for name, tc := range map[string]struct {
		version  int
		currency string
		news     QuotesObserved
		want     int64
	}{
		"no gate compares with it":   {Version10, "EUR", jump, 9e6},
		"version 4 still compares":   {Version4, "EUR", jump, 1e6},
		"the same currency is gated": {Version10, "", jump, 1e6},
		"dropped":                    {Version10, "EUR", gone, 0},
		"read again meanwhile":       {Version10, "", gone, 1e6},
	} {
		t.Run(name, func(t *testing.T) {
			c := upgraded(t, tc.version)
			old := hashprice(1e6, c.at)
			old.FX.Currency = tc.currency
			c.do(Command{Quotes: &QuotesObserved{Observations: []market.Observation{old}}})
			c.pass(1)
			c.do(Command{Quotes: &tc.news})
			expect.Equal(t, "quote", c.s.Quotes["kas"].Value, tc.want)
		})
	}
}

func TestACoinThatLosesItsFeedEarnsNothingAtOnce(t *testing.T) {
	c, _ := busyNode(t, SchemaVersion)
	c.setPolicy(`{kind: Coin, name: KAS, algorithm: kheavyhash, hashprice: {feed: other}}`)
	expect.Equal(t, "yield", c.s.Book.Yields["KAS"].Now.MicroPerHour, 0)
}

func TestADeviceRemembersItsCoinOnlyWhileParked(t *testing.T) {
	c := miningCluster(t)
	c.park("n1/0")
	expect.Equal(t, "parked", c.device("n1/0").Left, "KAS")
	c.startMiner("n1/0")
	expect.Equal(t, "mining again", c.device("n1/0").Left, "")
}

func TestAnOfflineDeviceStaysSoUntilItsNodeListsIt(t *testing.T) {
	c := founded(t)
	c.register("a", 1)
	c.startMiner("a/1")
	c.use("a/1", workload.Offline)
}

func TestTheBookMarksDevicesThatMayDisobey(t *testing.T) {
	for version, want := range map[int]bool{Version4: false, Version10: true, Version12: true} {
		t.Run(fmt.Sprint(version), func(t *testing.T) {
			c := upgraded(t, version)
			c.startMiner("a/0")
			c.park("a/0")
			c.startMiner("b/0")
			c.describe("a/1", func(d *Device) { d.Defies.Cause = workload.ReadOnly })
			expect.Equal(t, "a miner that stops", c.s.Book.Open.Of("a/0").Defies, false)
			c.silence("a", "b")
			expect.Equal(t, "an unconfirmed stop", c.s.Book.Open.Of("a/0").Defies, want)
			expect.Equal(t, "a device without control", c.s.Book.Open.Of("a/1").Defies, want)
			expect.Equal(t, "a silent miner", c.s.Book.Open.Of("b/0").Defies, false)
			expect.Equal(t, "a silent parked device", c.s.Book.Open.Of("b/1").Defies, false)
		})
	}
}
