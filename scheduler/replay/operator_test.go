package replay

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func charged(charges string) string {
	return "{kind: Tariff, name: flat, currency: USD, feed: power, charges: [" + charges + "]}"
}

func cappedSite(power string) string {
	return "{kind: Site, name: north, zone: UTC, tariff: flat, power: {cooling: {pue: 1}, " + power + "}}"
}

// withGPUs adds ten GPUs that rest at 20 W, and a job that takes them to 300 W. All devices stand in rack r of hall h.
func withGPUs(t *testing.T, s Scene, work time.Duration) Scene {
	t.Helper()
	gpus := state.NodeRegistered{Node: "n2", Site: "north"}
	for i := range 10 {
		gpus.Devices = append(gpus.Devices, workload.Device{ID: workload.NewDeviceID("n2", i), Model: "g1", Kind: workload.GPU, Sim: true, Health: workload.Healthy})
	}
	nodes := append(NodesOf(s.Start), gpus)
	for i := range nodes {
		nodes[i].Hall, nodes[i].Rack = "h", "r"
	}
	var err error
	if s.Start, err = Fleet(nodes, begin); err != nil {
		t.Fatal(err)
	}
	if work > 0 {
		s.Jobs = []Job{job(begin, 10, work, 500_000)}
	}
	return s
}

func minersAt(o *Outcome, hours ...int) (counts []float64) {
	for _, h := range hours {
		counts = append(counts, float64(o.Hours[h].Mining)/workload.HourMillis)
	}
	return counts
}

func TestTheOperatorLeavesGPUsTheirFullPower(t *testing.T) {
	for _, tt := range []struct {
		name, power string
		work        time.Duration
		miners      float64
		hasSource   bool
	}{
		{"a site's cap", "cap: 30.2kW", 12 * time.Hour, 9, true},
		{"a hall's cap", "halls: [{name: h, cap: 30.2kW}]", 12 * time.Hour, 9, true},
		{"a rack's cap", "halls: [{name: h, racks: [{name: r, cap: 30.2kW}]}]", 12 * time.Hour, 9, true},
		{"room for all", "cap: 49.5kW, halls: [{name: h, cooling: {pue: 1.5}}]", 12 * time.Hour, 10, false},
		{"a watt too little", "cap: 49499W, halls: [{name: h, cooling: {pue: 1.5}}]", 12 * time.Hour, 9, true},
		{"no jobs", "cap: 30.2kW", 0, 10, false},
		{"jobs that earn less than a miner", "cap: 30.2kW", time.Minute, 10, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := withGPUs(t, hall(t, "a1", 1, cappedSite(tt.power)), tt.work)
			expect.Equal(t, "miners beside idle GPUs", minersAt(played(t, s, WithoutSluice), 20), []float64{tt.miners})
			var got []Source
			for _, step := range s.Steps() {
				got = append(got, step.Source)
			}
			want := []Source{SourceGPUMining, SourceDearHours, SourceQuota, SourcePeaks, SourceGridPay}
			if tt.hasSource {
				want = append(want, SourceSharedPower)
			}
			expect.Equal(t, "sources", got, want)
		})
	}
}

// At 0.04 USD/kWh a kW of the five new miners nets 0.0773 an hour, and one of the four old miners 0.0263. That is 51.9
// and 17.7 USD in February, and 10.8 and 3.7 in its evenings.
func TestTheOperatorRunsTheModelsThatEarnTheirCharge(t *testing.T) {
	const evening = " USD/kW, hours: '16:00-21:00'}"
	for _, tt := range []struct {
		charges, quota string
		noon, evening  float64
	}{
		{"{price: 17 USD/kW}", "", 9, 9},
		{"{price: 18 USD/kW}", "", 5, 5},
		{"{price: 53 USD/kW}", "", 0, 0},
		{"{price: 53 USD/kW, minimum: 7kW}", "", 2, 2},
		{"{price: 0.6 USD/kW, per: day}", "", 9, 9},
		{"{price: 3.5" + evening, "", 9, 9},
		{"{price: 4" + evening, "", 9, 5},
		{"{price: 11" + evening, "", 9, 0},
		// Without their evenings the old miners earn only 14 USD.
		{"{price: 15 USD/kW}, {price: 11" + evening, "", 5, 0},
		{"{price: 1 USD/kW}, {price: 0.2 USD/kW, per: day, hours: '16:00-21:00'}", "", 9, 5},
		// The quota carries the idle 625 W, and four new miners for 19 hours a day.
		{"{price: 3.5" + evening, "energyQuota: {amount: 6780kWh, per: month}", 4, 0},
	} {
		t.Run(tt.charges+tt.quota, func(t *testing.T) {
			s := mixedHall(t, slices.Repeat([]float64{0.04}, 48), charged(tt.charges), site+tt.quota)
			got := minersAt(played(t, s, WithoutSluice), 12, 15, 16, 20, 21, 24+16)
			expect.Equal(t, "miners", got, []float64{tt.noon, tt.noon, tt.evening, tt.evening, tt.noon, tt.evening})
		})
	}
}

func TestMiningGPUsFollowTheTimer(t *testing.T) {
	s := mixedHall(t, slices.Repeat([]float64{0.04}, 24), charged("{price: 11 USD/kW, hours: '16:00-21:00'}"))
	for _, strategy := range []Strategy{FixedSplit, withGPUMining, withDearHours} {
		expect.Equal(t, string(strategy), minersAt(played(t, s, strategy), 15, 16), []float64{17, 0})
	}
}

// A kW earns 0.65 USD a day, and 2.26 once the hashprice has doubled at 01:00.
func TestTheOperatorChoosesOnceForEachPeriod(t *testing.T) {
	s := withRisingHashprice(hall(t, "a1", 2, charged("{price: 1 USD/kW, per: day}")))
	expect.Equal(t, "miners", minersAt(played(t, s, WithoutSluice), 23, 24), []float64{0, 10})
}

func withRisingHashprice(s Scene) Scene {
	doubled := s.Prices.Others["btc"][0]
	doubled.At = begin + workload.HourMillis
	doubled.Value *= 2
	s.Prices.Others["btc"] = append(s.Prices.Others["btc"], doubled)
	return s
}
