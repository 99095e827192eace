package replay

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// machine is a model as its data sheet describes it. Its hashrate is in TH/s of SHA-256.
type machine struct {
	model           workload.ModelName
	count           int
	terahash, watts float64
	idle, jobWatts  float64
	warmupMinutes   float64
	kind            workload.DeviceKind
}

var machines = []machine{
	{model: "new", count: 5, terahash: 140, watts: 3010, idle: 25, warmupMinutes: 3, kind: workload.ASIC},
	{model: "old", count: 4, terahash: 88, watts: 3344, idle: 25, warmupMinutes: 3, kind: workload.ASIC},
	{model: "card", count: 8, terahash: 10, watts: 400, idle: 50, jobWatts: 700, warmupMinutes: 1, kind: workload.GPU},
}

const hashprice = 0.06 // USD/TH/day

// mixedHall has all the machines, and one price of energy for each hour, in USD/kWh.
func mixedHall(t *testing.T, prices []float64, more ...string) Scene {
	t.Helper()
	var nodes []state.NodeRegistered
	for _, m := range machines {
		profile := fmt.Sprintf("kind: DeviceProfile\nmodel: %s\nmodes: [{algorithm: sha256d, hashrate: %gTH/s, power: %gW}]\nidle: %gW\nswitch: {warmup: %gm}\n",
			m.model, m.terahash, m.watts, m.idle, m.warmupMinutes)
		if m.kind == workload.GPU {
			profile += fmt.Sprintf("training: {speed: 1, power: %gW}\n", m.jobWatts)
		}
		more = append(more, profile)
		node := state.NodeRegistered{Node: workload.NodeID(m.model), Site: "north"}
		for i := range m.count {
			node.Devices = append(node.Devices, workload.Device{ID: workload.NewDeviceID(node.Node, i), Model: m.model, Kind: m.kind, Sim: true, Health: workload.Healthy})
		}
		nodes = append(nodes, node)
	}
	s := hall(t, "a1", len(prices)/24, more...)
	power := market.Curve{From: begin}
	for _, p := range prices {
		power.Micro = append(power.Micro, int64(math.Round(p*1e6)))
	}
	btc, err := market.ConvertQuote("btc", fmt.Sprint(hashprice), "USD/TH/day", "USD", 0, "")
	if err != nil {
		t.Fatal(err)
	}
	s.Prices = Prices{Energy: map[string]market.Curve{"power": power}, Others: map[string][]market.Observation{"btc": {btc}}}
	if s.Start, err = Fleet(nodes, begin); err != nil {
		t.Fatal(err)
	}
	return s
}

// drawPrices draws days of different levels, each with an evening peak above every break-even price.
func drawPrices(seed uint64, days int) (prices []float64) {
	rng := rand.New(rand.NewPCG(seed, 1))
	for range days {
		level := 0.02 + 0.03*rng.Float64()
		for h := range 24 {
			price := level + 0.03*float64(h)/23 + 0.004*rng.Float64()
			if h == 18 || h == 19 {
				price += 0.1
			}
			prices = append(prices, math.Round(price*1e6)/1e6)
		}
	}
	return prices
}

func job(at workload.Instant, gpus int, work time.Duration, bid workload.Rate) Job {
	return Job{At: at, Work: work, Spec: workload.Spec{Name: "j", Gang: workload.Gang{GPUs: gpus}, Run: workload.Run{Command: []string{"true"}},
		Value: workload.Value{Bid: bid}, Limits: workload.Limits{Time: work}}}
}

// spreadsheet is the net of the hall without Sluice in USD, by arithmetic that shares nothing with the planner. busy
// lists the GPUs with a job in each hour, and each pays the bid.
func spreadsheet(prices []float64, busy []float64, bid, quotaKWh float64) (net float64) {
	type run struct {
		hour, kind, unit int
		kW, margin       float64
	}
	mined := map[[3]int]bool{}
	days := len(prices) / 24
	for d := range days {
		var runs []run
		budget := quotaKWh / float64(days-d)
		spend := func(hour int, kW float64) {
			net -= kW * prices[hour]
			budget -= kW
			quotaKWh -= kW
		}
		for h := 24 * d; h < 24*(d+1); h++ {
			for k, m := range machines {
				spend(h, float64(m.count)*m.idle/1000)
				if m.kind == workload.GPU {
					spend(h, busy[h]*(m.jobWatts-m.idle)/1000)
					net += busy[h] * bid
					continue
				}
				kW := (m.watts - m.idle) / 1000
				for unit := range m.count {
					runs = append(runs, run{h, k, unit, kW, m.terahash*hashprice/24/kW - prices[h]})
				}
			}
		}
		slices.SortStableFunc(runs, func(a, b run) int { return cmp.Compare(b.margin, a.margin) })
		for _, r := range runs {
			if r.margin > 0 && r.kW <= budget {
				spend(r.hour, r.kW)
				net += machines[r.kind].terahash * hashprice / 24
				mined[[3]int{r.hour, r.kind, r.unit}] = true
			}
		}
	}
	for at := range mined {
		if m := machines[at[1]]; !mined[[3]int{at[0] - 1, at[1], at[2]}] {
			net -= m.terahash * hashprice / 24 * m.warmupMinutes / 60
		}
	}
	return net
}

func TestTheHallWithoutSluiceAgreesWithASpreadsheet(t *testing.T) {
	const days = 4
	for seed, tt := range []struct {
		name          string
		quotaKWh, bid float64 // The quota is for the days played; the ASICs could draw 2,730 kWh.
	}{
		{name: "ASICs alone"},
		{name: "jobs", bid: 0.5},
		{name: "jobs that do not pay for their energy", bid: 0.01},
		{name: "a quota", quotaKWh: 1500},
		{name: "a tight quota", quotaKWh: 800},
		{name: "a quota and jobs", quotaKWh: 1500, bid: 0.1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			prices, busy := drawPrices(uint64(seed), days), make([]float64, 24*days)
			var docs []string
			if tt.quotaKWh > 0 { // February has 28 days.
				docs = append(docs, fmt.Sprintf("%senergyQuota: {amount: %gkWh, per: month}", site, tt.quotaKWh*28/days))
			}
			s := mixedHall(t, prices, docs...)
			for d := 0; d < days && tt.bid > 0; d++ {
				s.Jobs = append(s.Jobs, job(begin+workload.Instant(d)*day, 4, 20*time.Hour, workload.Rate(tt.bid*1e6)))
				for h := range 20 {
					busy[24*d+h] = 4
				}
			}
			want := spreadsheet(prices, busy, tt.bid, cmp.Or(tt.quotaKWh, math.Inf(1)))
			o := played(t, s, WithoutSluice)
			t.Logf("%+.3f %% from the spreadsheet", 100*(float64(o.Net())/1e6/want-1))
			wantNet(t, "the hall without Sluice", o.Net(), want, 0.005*want)
			if o.Jobs.Done != int64(len(s.Jobs)) || o.Waits.Max != 0 {
				t.Errorf("got jobs %+v with waits %+v, want all done without a wait", o.Jobs, o.Waits)
			}
		})
	}
}

// gains plays the steps of a scene, and checks that they lead from the hall without Sluice to Sluice.
func gains(t *testing.T, s Scene) map[Source]workload.Money {
	t.Helper()
	out := map[Source]workload.Money{}
	at, net := WithoutSluice, played(t, s, WithoutSluice).Net()
	steps := s.Steps()
	if last := len(steps) - 1; steps[last].Source == SourceSharedPower {
		steps = slices.Concat(steps[last:], steps[:last])
	}
	for _, step := range steps {
		if step.Before != at {
			t.Fatalf("%s begins at %s, want %s", step.Source, step.Before, at)
		}
		if step.After != at {
			after := played(t, s, step.After).Net()
			out[step.Source] = after - net
			at, net = step.After, after
		}
	}
	if at != Sluice {
		t.Fatalf("the steps end at %s, want %s", at, Sluice)
	}
	return out
}

// Each scene has one source of gain, worked out by hand from the prices in hall.
func TestAGainGoesToItsSource(t *testing.T) {
	waiting := hall(t, "g1", 1)
	waiting.Jobs = []Job{job(begin, 1, 4*time.Hour, 500_000)}
	waiting.Jobs[0].Spec.Value.Deadline = begin + day

	// The quota carries one day of mining. The daily budget gives half to the dear day, at 0.03 more for each kWh.
	quota := hall(t, "a1", 2, site+"energyQuota: {amount: 10147.2kWh, per: month}")
	quota.Prices.Published = quota.Until
	quota.Prices.Energy["power"] = market.Curve{From: begin, Micro: append(slices.Repeat([]int64{50_000}, 24), slices.Repeat([]int64{20_000}, 24)...)}

	// The hashprice doubles an hour after the operator has unplugged the miners.
	rising := withRisingHashprice(hall(t, "a1", 1, charged("{price: 28 USD/kW}")))

	for _, tt := range []struct {
		source      Source
		scene       Scene
		usd, within float64
	}{
		// Ten cards gross 0.25 USD an hour for 0.18 kW each above rest, which costs 0.04 on average.
		{SourceGPUMining, withKaspa(t, hall(t, "g1", 1)), 24 * 10 * (0.025 - 0.18*0.04), 0.01},
		{SourceDearHours, waiting, 4 * 0.28 * 0.04, 0.001},
		{SourceQuota, quota, 12 * 29.8 * 0.03, 0.1},
		// From 01:00 ten miners gross 2 USD an hour more. They add 29.8 kW to the peak, at 1 USD each.
		{SourcePeaks, rising, 23*4 - 29.8*(11*0.06+12*0.02) - 29.8, 0.1},
		// One more miner fits while the GPUs idle, in the cheap half of the day.
		{SourceSharedPower, withGPUs(t, hall(t, "a1", 1, cappedSite("cap: 30.2kW")), 12*time.Hour), 12 * 0.1404, 0.001},
		// For two dear hours the grid pays 0.5 for each of 29.8 kW, and ten miners give up 0.0212 each.
		{SourceGridPay, hall(t, "a1", 1, "kind: Calendar\nname: call\noffer: {baseline: 30kW, pay: 0.5 USD/kWh}\nwindow: {hours: \"02:00-04:00\"}"), 2 * (14.9 - 0.212), 0.01},
	} {
		t.Run(string(tt.source), func(t *testing.T) {
			got := gains(t, tt.scene)
			wantNet(t, string(tt.source), got[tt.source], tt.usd, tt.within)
			delete(got, tt.source)
			for source, gain := range got {
				wantNet(t, string(source), gain, 0, tt.within)
			}
		})
	}
}

func withKaspa(t *testing.T, s Scene) Scene {
	t.Helper()
	kas, err := market.ConvertQuote("kas", "0.6", "USD/GH/day", "USD", 0, "")
	if err != nil {
		t.Fatal(err)
	}
	s.Prices.Others["kas"] = []market.Observation{kas}
	return s
}

// Jobs of ten hours follow each other on the two GPUs that the split leaves them. The fourth never gets its turn.
func TestAFixedSplitMakesJobsWait(t *testing.T) {
	s := withKaspa(t, hall(t, "g1", 1))
	s.Jobs = slices.Repeat([]Job{job(begin, 2, 10*time.Hour, 500_000)}, 4)
	o, err := PlaySplit(s, s.SplitAt(workload.One/5), func() error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	if want := (JobCounts{Submitted: 4, Done: 2, Running: 1, Queued: 1}); o.Jobs != want {
		t.Errorf("got jobs %+v, want %+v", o.Jobs, want)
	}
	const hour = workload.HourMillis
	if want := (Waits{Mean: 54 * hour / 4, Median: 10 * hour, P95: 24 * hour, Max: 24 * hour}); o.Waits != want {
		t.Errorf("got waits %+v, want %+v", o.Waits, want)
	}
	if o.Preemptions != 0 {
		t.Errorf("got %d preemptions, want none", o.Preemptions)
	}
	if got := o.Hours[5].Mining / hour; got != 8 {
		t.Errorf("%d GPUs mine, want 8", got)
	}
}

func TestTheDefaultSplitHoldsTheJobs(t *testing.T) {
	for _, tt := range []struct {
		jobs   []Job
		mining int
	}{
		{nil, 10},
		{[]Job{job(begin, 2, 24*time.Hour, 1)}, 6},                               // Twice the mean demand is four GPUs.
		{[]Job{job(begin, 7, time.Hour, 1)}, 3},                                  // The widest job needs seven.
		{[]Job{job(begin, 8, 24*time.Hour, 1), job(begin, 99, time.Hour, 1)}, 0}, // The demand exceeds the fleet.
	} {
		s := hall(t, "g1", 1)
		s.Jobs = tt.jobs
		if got := len(s.DefaultSplit()); got != tt.mining {
			t.Errorf("with %d jobs %d GPUs mine, want %d", len(tt.jobs), got, tt.mining)
		}
	}
}

// A cap stops the job from 02:00 to 04:00.
func TestAWaitIncludesTheTimeAfterAPreemption(t *testing.T) {
	s := hall(t, "g1", 1, "kind: Calendar\nname: call\nreduce: {to: 200W}\nwindow: {hours: \"02:00-04:00\"}")
	s.Jobs = []Job{job(begin, 2, 5*time.Hour, 500_000)}
	for _, strategy := range []Strategy{Sluice, WithoutSluice} {
		if got := played(t, s, strategy).Waits.Max; got != 2*workload.HourMillis {
			t.Errorf("%s: the job waited %d ms, want two hours", strategy, got)
		}
	}
}

func TestEveryHourHasItsPrices(t *testing.T) {
	for _, h := range played(t, hall(t, "a1", 1), WithoutSluice).Hours {
		if len(h.Prices) != 2 || h.Prices[0].Coin != "BTC" || h.Prices[1].Site != "north" {
			t.Errorf("at %s: got %+v, want the prices of north and of BTC", h.At.Time(), h.Prices)
		}
	}
}
