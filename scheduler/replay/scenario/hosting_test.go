package scenario

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/replay/conversion"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const (
	hostingSite = "{kind: Site, name: main, zone: UTC, tariff: grid, power: {halls: [{name: a}, {name: b}]}}"
	flatTariff  = "{kind: Tariff, name: grid, currency: USD, charges: [{name: energy, price: 0.045 USD/kWh}]}"
	// eveningTariff costs 0.145 USD/kWh for six hours a day.
	eveningTariff = "{kind: Tariff, name: grid, currency: USD, charges: [{name: energy, price: 0.045 USD/kWh}, " +
		"{name: evening, price: 0.1 USD/kWh, hours: '16:00-22:00'}]}"
	acmesPool = "{kind: Wallet, name: acme, coin: BTC, address: acme}\n---\n" +
		"{kind: Pool, name: acme, coin: BTC, endpoints: ['stratum+tcp://pool.example:3333'], scheme: FPPS, wallet: acme, scope: {tenant: acme}}"
)

func customer(name, hall, prices string) string {
	return fmt.Sprintf("{kind: Tenant, name: %s, machines: [{site: main, hall: %s}], prices: [%s]}", name, hall, prices)
}

// host has four S21s in hall a and two in hall b, which fill the connection. Its forecast lasts from 2027 to 2029.
func host(t *testing.T, policy ...string) (Inputs, Offer) {
	in := Inputs{Fleet: file(t, "Model,Quantity,Hall\nAntminer S21,4,a\nAntminer S21,2,b\n"), Hashprice: "48 USD/PH/day",
		From: "2027-01-01", To: "2027-01-01", Policy: documents(t, strings.Join(append(policy, hostingSite), "\n---\n")), Life: "3y"}
	return in, Offer{Connection: "21kW", Lease: "100 USD/kW/month for 3y", Stress: "25%", Year: 2027,
		Terms: Terms{Start: "2027-01", Works: "0", Halving: "none", HashpriceTrend: "0%"}}
}

// hostedHour is the host's own arithmetic for one hour, in USD.
type hostedHour struct {
	at    time.Time
	price float64 // a kWh
}

// energy returns what so many machines net at a price for their kWh. Above stop they rest at 25 W.
func (h hostedHour) energy(machines, fee, stop float64) float64 {
	if h.price > stop {
		return machines * 0.025 * (fee - h.price)
	}
	return machines * 3.5 * (fee - h.price)
}

func (h hostedHour) monthly(fee float64) float64 {
	return fee / 24 / float64(time.Date(h.at.Year(), h.at.Month()+1, 0, 0, 0, 0, 0, time.UTC).Day())
}

func (h hostedHour) own(machines float64) float64 {
	return machines * max(0.2*48/24-3.5*h.price, -0.025*h.price)
}

func (h hostedHour) since(date string, before, after float64) float64 {
	if h.at.Format(time.DateOnly) >= date {
		return after
	}
	return before
}

func TestAHostedHallNetsWhatItsContractsSay(t *testing.T) {
	const never = 1000
	const energy, margin = "{energy: 0.075 USD/kWh}", "{margin: 0.02 USD/kWh}"
	acme := func(prices string) string {
		return "{kind: Tenant, name: acme, machines: [{site: main}], prices: [" + prices + "]}"
	}
	var worst float64
	for _, c := range []struct {
		name, tariff string
		policy       []string
		trend        float64 // of the power price
		short        bool
		net          func(hostedHour) float64
	}{
		{name: "energy", policy: []string{acme(energy)}, net: func(h hostedHour) float64 { return h.energy(6, 0.075, never) }},
		{name: "energy with a Pool, up to a loss", policy: []string{acme(energy), acmesPool}, trend: 0.4,
			net: func(h hostedHour) float64 { return h.energy(6, 0.075, never) }},
		{name: "a margin", tariff: eveningTariff, policy: []string{acme(margin)}, trend: 0.2, short: true,
			net: func(h hostedHour) float64 { return h.energy(6, h.price+0.02, never) }},
		{name: "a margin at falling prices", policy: []string{acme(margin)}, trend: -0.3,
			net: func(h hostedHour) float64 { return h.energy(6, h.price+0.02, never) }},
		{name: "machines that come and go", short: true, policy: []string{"{kind: Tenant, name: acme, prices: [" + energy + "], " +
			"schedule: [{from: 2027-07-01, machines: [{site: main}]}, {from: 2029-04-01, noMachines: true}]}"},
			net: func(h hostedHour) float64 {
				return h.since("2027-07-01", h.own(6), h.since("2029-04-01", h.energy(6, 0.075, never), h.own(6)))
			}},
		{name: "a fee alone", policy: []string{acme("{machine: 140 USD/month}")}, trend: 0.02, short: true,
			net: func(h hostedHour) float64 { return h.energy(6, 0, never) + h.monthly(6*140) }},
		{name: "a stop in the evening", tariff: eveningTariff, policy: []string{acme("{energy: 0.075 USD/kWh, stopAbove: 0.1 USD/kWh}")},
			trend: -0.2, short: true, net: func(h hostedHour) float64 { return h.energy(6, 0.075, 0.1) }},
		{name: "a stop that the trend reaches", policy: []string{acme("{margin: 0.02 USD/kWh, machine: 5 USD/month, stopAbove: 0.06 USD/kWh}")},
			trend: 0.2, net: func(h hostedHour) float64 { return h.energy(6, h.price+0.02, 0.06) + h.monthly(6*5) }},
		{name: "dated prices", policy: []string{acme(energy + ", {from: 2028-03-11, energy: 0.095 USD/kWh}, {from: 2029-07-01, margin: 0.01 USD/kWh}")},
			trend: 0.05, short: true, net: func(h hostedHour) float64 {
				return h.energy(6, h.since("2029-07-01", h.since("2028-03-11", 0.075, 0.095), h.price+0.01), never)
			}},
		{name: "two customers", policy: []string{customer("acme", "a", energy), customer("bolt", "b", margin), acmesPool}, trend: 0.1,
			net: func(h hostedHour) float64 { return h.energy(4, 0.075, never) + h.energy(2, h.price+0.02, never) }},
		{name: "own miners beside", tariff: eveningTariff, policy: []string{customer("acme", "a", margin)}, trend: 0.1,
			net: func(h hostedHour) float64 { return h.energy(4, h.price+0.02, never) + h.own(2) }},
		{name: "own miners beside a stop", tariff: eveningTariff, trend: 0.1, short: true,
			policy: []string{customer("acme", "a", "{energy: 0.2 USD/kWh, stopAbove: 0.16 USD/kWh}"), acmesPool},
			net:    func(h hostedHour) float64 { return h.energy(4, 0.2, 0.16) + h.own(2) }},
		{name: "a guarantee", short: true,
			policy: []string{"{kind: Tenant, name: lab, guarantee: 2 GPU, prices: [{guaranteed: 1 USD/GPU-h}, {from: 2028-07-01, guaranteed: 2 USD/GPU-h}]}"},
			net:    func(h hostedHour) float64 { return h.own(6) + 2*h.since("2028-07-01", 1, 2) }},
		{name: "an internal owner", policy: []string{"{kind: Tenant, name: acme, billing: internal, machines: [{site: main}], prices: [" + energy + "]}"},
			net: func(h hostedHour) float64 { return h.own(6) }},
		{name: "no prices", policy: []string{"{kind: Tenant, name: acme, machines: [{site: main}]}"},
			net: func(h hostedHour) float64 { return h.energy(6, 0, never) }},
	} {
		if testing.Short() && !c.short {
			continue
		}
		in, offer := host(t, append(c.policy, cmp.Or(c.tariff, flatTariff))...)
		offer.PowerTrend = fmt.Sprintf("%.0f%%", 100*c.trend)
		got := resultOf(t, loadStudy(t, in, offer)).Mining.YearlyCash
		want := make([]float64, 3)
		for at := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC); at.Year() < 2030; at = at.Add(time.Hour) {
			h, year := hostedHour{at, 0.045}, at.Year()-2027
			if c.tariff == eveningTariff && at.Hour() >= 16 && at.Hour() < 22 {
				h.price += 0.1
			}
			h.price *= math.Pow(1+c.trend, float64(year)+(float64(at.Month())-0.5)/12)
			want[year] += c.net(h)
		}
		for year := range want {
			within1Percent(t, fmt.Sprint(c.name, " in ", 2027+year), got[year], want[year])
			worst = max(worst, math.Abs(float64(got[year])/1e6/want[year]-1))
		}
	}
	t.Logf("the worst year is off by %.3f %%", 100*worst)
}

// buyingHost is a host with an offer for one server of 7 kW, which takes the power of two miners.
func buyingHost(t *testing.T, policy ...string) (Inputs, Offer) {
	in, offer := host(t, append(policy, flatTariff)...)
	in.Demand = "8 GPUs at 2 fixed"
	offer.Server, offer.ServerPrice, offer.ServerPower, offer.Shares = "8 x H100", "200000 USD", "7kW, idle 2kW", []string{"34%"}
	offer.LeasePower, offer.Resale = "7kW", "0%"
	return in, offer
}

func TestAConversionCountsTheFeesThatItDisplaces(t *testing.T) {
	in, offer := buyingHost(t, "{kind: Tenant, name: acme, machines: [{site: main}], prices: [{energy: 0.075 USD/kWh, machine: 5 USD/month}]}")
	kept := resultOf(t, loadStudy(t, in, offer)).Purchase
	expect.Equal(t, "the occupancy beside the machines", kept.Occupancy, 0)
	expect.Equal(t, "the removed machines", kept.Displaces.Machines(), 0)
	within1Percent(t, "the fees that an idle server takes", kept.Displaces.LostFees, 8760*3.475*0.075)

	offer.RemoveASICs = true
	r := resultOf(t, loadStudy(t, in, offer))
	const lost = 2 * (8760*3.5*0.075 + 12*5)
	for _, d := range []conversion.Displacement{r.Purchase.Displaces, r.Lease.Displaces} {
		expect.Equal(t, "the removed machines", d.Removed, map[workload.TenantName]int64{"acme": 2})
		within1Percent(t, "the lost fees", d.LostFees, lost)
	}
	within1Percent(t, "the servers' added cash in 2029", r.Purchase.YearlyCash[2], 8760*8*2-lost)
	within1Percent(t, "the lease's added cash in 2029", r.Lease.YearlyCash[2], 7*100*12-lost+8760*7*0.045)
	expect.Equal(t, "the grid pay", r.Options[0].Years[0].Grid, 0)
}

func TestTheMinersThatNetLeastMakeRoom(t *testing.T) {
	for prices, want := range map[string]int64{ // The host's own miners net 0.069 USD/kWh.
		"{energy: 0.075 USD/kWh}":                                            2,
		"{margin: 0.03 USD/kWh, machine: 120 USD/month}":                     0,
		"{energy: 0.075 USD/kWh}, {from: 2028-01-01, energy: 0.150 USD/kWh}": 0,
	} {
		in, offer := host(t, flatTariff, customer("acme", "a", prices))
		offer.LeasePower = "7kW"
		expect.Equal(t, "removed at "+prices, resultOf(t, loadStudy(t, in, offer)).Lease.Displaces.Machines(), want)
	}
}

func TestHostedMachinesRunAsInTheirHall(t *testing.T) {
	const byRack = "{kind: Tenant, name: acme, machines: [{site: main, hall: a, rack: r2}, {macs: ['02:00:0a:00:03:11']}], prices: [{energy: 0.075 USD/kWh}]}"
	for name, c := range map[string]struct {
		tenant, fleet string
		machines      float64
	}{
		"by hall":     {customer("acme", "a", "{energy: 0.075 USD/kWh}"), "Model,Quantity,Hall\nAntminer S21,4,a\nAntminer S21,2,b\n", 4},
		"on one node": {byRack, "Model,Node,Hall,Rack,MAC\nAntminer S21,n,a,r1,\nAntminer S21,n,a,r2,\nAntminer S21,n,a,r1,02-00-0A-00-03-11\n", 2},
	} {
		in, _ := host(t, flatTariff, c.tenant)
		in.Fleet, in.Hashprice = file(t, c.fleet), "" // A host needs no hashprice.
		s, err := Load(in)
		expect.NoError(t, err)
		for _, strategy := range append(replay.Baselines, replay.Sluice) {
			out, err := replay.Play(s.Scene, strategy, func() error { return nil })
			expect.NoError(t, err)
			within1Percent(t, fmt.Sprint(name, ", an hour of ", strategy), out.Hours[5].Earned.Hosting(), c.machines*3.5*0.075)
		}
	}
}

func TestACustomerWhoseMachinesComeWithALaterStepGetsAPoolAndNoWarning(t *testing.T) {
	in, _ := host(t, flatTariff,
		"{kind: Tenant, name: acme, prices: [{energy: 0.08 USD/kWh}], schedule: [{from: 2027-01-02, machines: [{site: main, hall: b}]}]}")
	in.To = "2027-01-03"
	s, err := Load(in)
	expect.NoError(t, err)
	isAcmes := func(d config.Document) bool { return d.Pool.Scope != nil && d.Pool.Scope.Tenant == "acme" }
	expect.Equal(t, "it has a pool", slices.ContainsFunc(slices.Collect(s.Policy.OfKind(config.KindPool)), isAcmes), true)
	expect.Equal(t, "a warning", strings.Contains(strings.Join(s.Notes, "\n"), "owns no device"), false)
}
