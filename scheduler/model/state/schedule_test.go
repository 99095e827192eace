package state

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/revenue"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

const (
	trainingProfile = "{kind: DeviceProfile, model: g1, idle: 20W, training: {speed: 1, power: 300W}}"
	contractPrices  = "prices: [{gpu: 2 USD/GPU-h, guaranteed: 1.5 USD/GPU-h, energy: 0.07 USD/kWh, machine: 30 USD/month}]"
)

// dayAfter returns the date some days after the cluster's present one, and the instant at which it begins.
func (c *cluster) dayAfter(days int) (config.Date, workload.Instant) {
	zone := c.s.Policy.Zone()
	day := config.DateOf(workload.InstantOf(c.at.Time().In(zone).AddDate(0, 0, days)), zone)
	begins, _ := day.Begins(zone)
	return day, begins
}

func (c *cluster) waitUntil(at workload.Instant) {
	c.at = at
	c.wait(0)
}

func (c *cluster) reload() {
	var saved bytes.Buffer
	expect.NoError(c.t, c.s.Save(&saved))
	loaded, err := Load(&saved)
	expect.NoError(c.t, err)
	c.s = loaded
}

func TestAQuarterEnteredAheadIsBilledLikeOneEnteredOnEachDay(t *testing.T) {
	for seed := range testenv.Size[uint64](3, 20) {
		random := rand.New(rand.NewPCG(seed, 2))
		site := "{kind: Site, name: north, zone: " + []string{"UTC", "America/Chicago", "Europe/Berlin"}[seed%3] + ", power: {cap: 1MW}}"
		apply := func(c *cluster, keys string) {
			c.setPolicy(site, trainingProfile, "{kind: Tenant, name: acme, "+contractPrices+", "+keys+"}")
		}
		ahead, daily := founded(t), founded(t)
		for _, c := range []*cluster{ahead, daily} {
			apply(c, "guarantee: 1 GPU")
			c.do(Command{Node: hostedNode()})
		}

		var steps []string
		changes, midnights := map[workload.Instant]string{}, []workload.Instant{}
		for n := 1; n <= 90; n++ {
			day, begins := ahead.dayAfter(n)
			midnights = append(midnights, begins)
			if random.IntN(12) > 0 {
				continue
			}
			changes[begins] = fmt.Sprintf("guarantee: %d GPU", random.IntN(6))
			machines := ", noMachines: true"
			if random.IntN(2) == 0 {
				changes[begins] += ", machines: [{node: n1}]"
				machines = ""
			}
			steps = append(steps, fmt.Sprintf("{from: %s, %s%s}", day, changes[begins], machines))
		}
		apply(ahead, "guarantee: 1 GPU, schedule: ["+strings.Join(steps, ", ")+"]")

		for _, midnight := range midnights {
			daily.waitUntil(midnight)
			if keys, changed := changes[midnight]; changed {
				apply(daily, keys)
			}
			if random.IntN(3) == 0 {
				continue // A step must also be exact if no command comes on its day.
			}
			later := midnight + workload.Instant(random.IntN(20*3_600_000))
			ahead.waitUntil(later)
			daily.waitUntil(later)
			if random.IntN(10) == 0 {
				ahead.reload()
			}
			terms := func(c *cluster) string {
				return fmt.Sprint(c.s.Policy.Tenant("acme").Guarantee, c.s.Devices.Ref("n1/0").Owner())
			}
			expect.Equal(t, fmt.Sprint("seed ", seed, ": terms at ", later.Time()), terms(ahead), terms(daily))
		}
		for _, c := range []*cluster{ahead, daily} {
			c.waitUntil(midnights[len(midnights)-1] + 24*workload.HourMillis)
		}
		expect.Equal(t, fmt.Sprint("seed ", seed, ": statements"), ahead.s.Statements, daily.s.Statements)
		if acmesTotal(ahead.s) == 0 {
			t.Errorf("seed %d: got no bill, want one", seed)
		}
	}
}

// guaranteePay sums the pay for guarantees in the ledger's hours, by site and model.
func (c *cluster) guaranteePay() map[string]workload.Money {
	pay := map[string]workload.Money{}
	for h := range c.s.Book.Ended(workload.Window{Until: c.at}) {
		for _, l := range h.Lines {
			if l.Use == revenue.UseGuarantee {
				pay[fmt.Sprint(l.Site, " ", l.Model)] += l.Revenue
			}
		}
	}
	return pay
}

func TestAGuaranteeEarnsWhereItsGPUsAre(t *testing.T) {
	const abilene = "{kind: Site, name: abilene, zone: UTC, power: {cap: 1MW}}"
	const texas = "{kind: Site, name: texas, zone: UTC, power: {cap: 1MW}}"
	const miningOnly = "{kind: DeviceProfile, model: old, idle: 20W, modes: [{algorithm: kheavyhash, hashrate: 1 GH/s, power: 200W}]}"
	gpus := func(node string, site workload.SiteName, model workload.ModelName) Command {
		registered := registration(node, 2)
		registered.Site = site
		for i := range registered.Devices {
			registered.Devices[i].Model = model
		}
		return Command{Node: registered}
	}
	c := founded(t, abilene, texas, trainingProfile, miningOnly)
	c.do(gpus("t", "texas", "g1"))
	c.do(gpus("m", "abilene", "old"))
	c.awaitFullHour()
	c.setPolicy(abilene, texas, trainingProfile, miningOnly, "{kind: Tenant, name: acme, guarantee: 4 GPU, "+contractPrices+"}")
	c.wait(10)
	expect.Equal(t, "the pay", c.guaranteePay(), map[string]workload.Money{"north g1": 45e6, "texas g1": 15e6})
	charges := c.s.Statements[november]["acme"].Charges
	expect.Equal(t, "lines of the statement", len(charges), 1)
	expect.Equal(t, "its figures", charges[0].ChargeSum, ChargeSum{Quantity: 40 * workload.HourMillis, Amount: 60e6})
}

func TestAPastDateChangesTheLedgerOnlyThroughACorrection(t *testing.T) {
	c := founded(t, trainingProfile)
	first, begins := c.dayAfter(1)
	second, _ := c.dayAfter(2)
	c.waitUntil(begins + 48*workload.HourMillis)
	apply := func(keys string) {
		c.setPolicy(trainingProfile, "{kind: Tenant, name: acme, "+contractPrices+", "+keys+"}")
	}
	reprice := func() Repriced {
		span := Backdate{Of: config.Key{Kind: config.KindTenant, Name: "acme"}, From: begins, Until: c.at}
		return c.do(Command{Backdated: &TermsBackdated{Spans: []Backdate{span}, Because: "entered late"}}).Repriced[0]
	}

	apply("guarantee: 2 GPU")
	expect.Equal(t, "late GPUs of an undated guarantee", reprice().LateGPUs, 2)
	apply("schedule: [{guarantee: 0 GPU}, {from: " + string(first) + ", guarantee: 2 GPU}]")
	expect.Equal(t, "the bill before the correction", acmesTotal(c.s), 0)
	expect.Equal(t, "two days of two GPUs", reprice().Amount, 144e6)
	expect.Equal(t, "a second correction", reprice().Changed, false)

	apply("schedule: [{guarantee: 0 GPU}, {from: " + string(second) + ", guarantee: 1 GPU}]")
	reprice()
	expect.Equal(t, "one day of one GPU", acmesTotal(c.s), 36e6)
	expect.Equal(t, "the ledger", c.guaranteePay(), map[string]workload.Money{"north g1": 36e6})
}

func TestACorrectionLeavesTheDaysBeforeTheFirstDatedGuaranteeAlone(t *testing.T) {
	c := founded(t, trainingProfile)
	_, begins := c.dayAfter(1)
	second, _ := c.dayAfter(2)
	c.waitUntil(begins + 48*workload.HourMillis)
	c.setPolicy(trainingProfile, "{kind: Tenant, name: acme, "+contractPrices+", guarantee: 3 GPU, schedule: [{from: "+string(second)+", guarantee: 1 GPU}]}")
	span := Backdate{Of: config.Key{Kind: config.KindTenant, Name: "acme"}, From: begins, Until: c.at}
	c.do(Command{Backdated: &TermsBackdated{Spans: []Backdate{span}, Because: "entered late"}})
	expect.Equal(t, "one day of one GPU", acmesTotal(c.s), 36e6)
}
