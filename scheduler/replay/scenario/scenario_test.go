package scenario

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/config/configtest"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/store/history"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func file(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "in.csv")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// quick is two days of ten ASICs that gross 0.2 and then 0.4 USD/h, at 0.05 and then 0.02 USD/kWh.
func quick(t *testing.T) Inputs {
	return Inputs{Fleet: file(t, "Our hall\n\nModel;Count;Hashrate;Power\nOwn make;10;100TH/s;3kW\n"),
		Power:     file(t, "date,EUR/MWh\n2024-03-01,50\n2024-03-02,20\n"),
		Hashprice: file(t, "date,eur_per_th_day\n2020-01-01,0.048\n2020-01-02,0.096\n2020-01-03,0.5\n")}
}

func netOf(t *testing.T, in Inputs) (*Scenario, workload.Money) {
	t.Helper()
	s, err := Load(in)
	if err != nil {
		t.Fatal(err)
	}
	o, err := replay.Play(s.Scene, replay.Sluice, func() error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	return s, o.Net()
}

func TestSeriesOfOtherYearsArePlayedFromTheirStart(t *testing.T) {
	s, net := netOf(t, quick(t))
	const want = 240*50_000 + 240*340_000 - 10*10_000 // less one warm-up of three minutes
	if net != want || s.Policy.Cluster().Currency != "EUR" || !strings.Contains(strings.Join(s.Notes, "\n"), "own start: 2020-01-01 00:00 UTC stands for 2024-03-01") {
		t.Errorf("net %d, want %d; %q", net, want, s.Notes)
	}
}

func TestBadInputIsToldWithItsPlace(t *testing.T) {
	for want, spoil := range map[string]func(*Inputs){
		`in.csv:3: count "1,5"`:               func(in *Inputs) { in.Fleet = file(t, "model;count\nS9;1\nS9;1,5\n") },
		"has no column model":                 func(in *Inputs) { in.Fleet = file(t, "a,b\n1,2\n") },
		`no profile describes the model "X9"`: func(in *Inputs) { in.Fleet = file(t, "model,kind\nX9,asic\n") },
		`describes the model "M59"`:           func(in *Inputs) { in.Fleet = file(t, "model,count\nM59,4\n") },
		"more than 100000 devices":            func(in *Inputs) { in.Fleet = file(t, "model,count\nS9,1\nS9,100000\n") },
		`in.csv:2: duration_s "-5"`:           func(in *Inputs) { in.Jobs = file(t, "submit_s,duration_s,gpus\n0,-5,1\n") },
		"GPU count and duration":              func(in *Inputs) { in.Jobs = file(t, "arrival_s,steps,gpus\n0,5,1\n") },
		"--quota \"0.7\"":                     func(in *Inputs) { in.Quota = "0.7" },
		"a price per kW in EUR":               func(in *Inputs) { in.DemandCharge = "10 USD/kW" },
		"--to 2024-04-01 is after":            func(in *Inputs) { in.To = "2024-04-01" },
		"no full hour":                        func(in *Inputs) { in.From, in.To = "2024-03-02", "2024-03-01" },
		"has no energy price":                 func(in *Inputs) { in.Power, in.Hashprice = "", "" },
		"holds no history":                    func(in *Inputs) { in.History = t.TempDir() },
	} {
		in := quick(t)
		spoil(&in)
		if _, err := Load(in); workload.KindOf(err) != workload.Invalid || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

func TestAnASICIsRatedByItsReadings(t *testing.T) {
	in := quick(t)
	in.Fleet = file(t, "model,kind,use,watts,hashrate_milli_per_s\nM50,asic,parked,30,\nM50,asic,mining,3300,118000000000000000\n"+
		"M50,asic,mining,2100,70000000000000000\nM50,asic,mining,3310,119000000000000000\n")
	s, err := Load(in)
	if err != nil || !slices.Contains(s.Notes, "M50 has no DeviceProfile: 118.00 TH/s at 3300 W") {
		t.Fatal(err, s)
	}
}

func TestTheListOfAClusterIsAFleet(t *testing.T) {
	in := quick(t)
	in.Fleet = file(t, "id,model,use,watts,node,kind,site,hall,hashrate_milli_per_s\nn1/0,RTX 3080,mining,279,n1,gpu,a,air,5\nn1/1,RTX 3080,parked,22,n1,gpu,a,air,\nn2/0,S19j Pro,mining,3050,n2,asic,b,,\n")
	in.Jobs, in.Slack = file(t, "name,num_gpu,creation_time,deletion_time,scheduled_time\np,0,0,9,0\nq,2,100,7400,200\n"), time.Hour
	s, err := Load(in)
	if err != nil {
		t.Fatal(err)
	}
	if d := s.Start.Devices.At("n2/0"); s.Start.Devices.Len() != 3 || d.Kind != workload.ASIC || d.Site != "b" || s.Start.Devices.At("n1/1").Hall != "air" {
		t.Errorf("%+v", d)
	}
	if j := s.Jobs[0]; len(s.Jobs) != 1 || j.At != s.From || j.Work != 2*time.Hour || j.Spec.Value.Deadline != s.From.Add(3*time.Hour) || j.Spec.Value.Bid != DefaultBid {
		t.Errorf("%+v", s.Jobs)
	}
}

// The history tells an ASIC, a tariff of 0.05 USD/kWh, and a gross of 0.2 USD/h that doubles after an hour.
func TestAHistoryIsPlayedAgain(t *testing.T) {
	dir, at := t.TempDir(), workload.InstantOf(time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC))
	log, err := history.Open(filepath.Join(dir, "history"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	docs, _ := config.Parse("policy", []byte(configtest.Market+"---\nkind: Site\nname: north\nzone: UTC\npower: {cap: 1MW}\ntariff: flat\n"))
	btc := func(hour workload.Instant, value string) state.Command {
		o, _ := market.ConvertQuote("btc", value, "USD/TH/day", "USD", at+hour*workload.HourMillis, "")
		return state.Command{At: o.At, Quotes: &state.QuotesObserved{Observations: []market.Observation{o}}}
	}
	for i, c := range []state.Command{
		{At: at, Policy: &state.PolicyChanged{Revision: 1, Documents: config.NewSet(docs...)}},
		{Node: &state.NodeRegistered{Node: "n1", Site: "north", Devices: []workload.Device{{ID: "n1/0", Kind: workload.ASIC, Model: "a1", Sim: true, Health: workload.Healthy}}}},
		btc(0, "0.048"), btc(1, "0.096"), btc(3, "0.096"),
	} {
		raw, _ := state.Encode(c)
		if err := log.Append(history.Entry{Index: uint64(i + 1), Term: 1, Command: raw}); err != nil {
			t.Fatal(err)
		}
	}
	if err := log.Sync(); err != nil {
		t.Fatal(err)
	}
	if s, net := netOf(t, Inputs{History: dir}); net != 50_000+2*250_000 || s.Recorded == nil {
		t.Errorf("net %d", net)
	}
	dearer, _ := config.Parse("policy", []byte("kind: Tariff\nname: flat\ncurrency: USD\nbands: [{price: 0.1 USD/kWh}]"))
	if _, net := netOf(t, Inputs{History: dir, Policy: dearer}); net != -2000+2*100_000 {
		t.Errorf("under another tariff: net %d", net)
	}

	// A correction says that the second hour paid no more than the first.
	right := btc(1, "0.048").Quotes.Observations
	raw, _ := state.Encode(state.Command{Earned: &state.CoinPriced{Coin: "BTC", Anew: true, Hours: []state.EarnedHour{{At: right[0].At, From: right}}}})
	if err := errors.Join(log.Append(history.Entry{Index: 6, Term: 1, Command: raw}), log.Sync()); err != nil {
		t.Fatal(err)
	}
	if _, net := netOf(t, Inputs{History: dir}); net != 2*50_000+250_000 {
		t.Errorf("with a corrected hour: net %d, want 350000", net)
	}
}

func FuzzTables(f *testing.F) {
	f.Add("model,count,kind,power,hashrate,node\nS9,2,asic,1kW,13TH/s,n1\n")
	f.Add("submit_s;duration_s;gpus;bid;deadline_s\n0;60;1;0.5;600\n")
	f.Add(sacct)
	f.Add("Model  Qty\n----- ----\nH100     8\n")
	f.Fuzz(func(t *testing.T, text string) {
		in, fx := tabular.Text{Body: text}, exchange{ours: "USD"}
		if table, err := parseList("in", in, "", modelNames); err == nil {
			if fleet, err := (&loader{Inputs: Inputs{Depreciation: true}, policy: config.NewSet(), fx: fx, life: 48}).fleetOf(table); err == nil && len(fleet.nodes) < 100 {
				if _, err := replay.Fleet(fleet.nodes, 1); err != nil {
					t.Fatalf("the state refuses the fleet: %v", err)
				}
			}
		}
		if table, err := parseList("in", in, "", submitNames); err == nil {
			trace, _ := traceOf(table, fx, "", "UTC")
			for _, j := range trace.jobs {
				if problems := j.Spec.Default().Validate(); len(problems) > 0 || j.At < 0 || j.Work <= 0 {
					t.Fatalf("%+v: %v", j, problems)
				}
			}
		}
	})
}

func TestATargetOfThePolicyFileGetsTheTotalThatAClusterWouldWrite(t *testing.T) {
	in, _ := host(t, flatTariff, "{kind: Target, name: t, use: mining, measure: devices, min: 50%}")
	s, err := Load(in)
	expect.NoError(t, err)
	d, _ := s.Policy.Get(config.Key{Kind: config.KindTarget, Name: "t"})
	expect.Equal(t, "total", d.Target.Total, config.TotalMiners)
}
