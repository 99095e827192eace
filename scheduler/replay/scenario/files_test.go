package scenario

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/format/sheet"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
)

// flat is one day of flat prices.
func flat(t *testing.T, fleet string) Inputs {
	return Inputs{Fleet: file(t, fleet), Power: "0.05", Hashprice: "48 USD/PH/day", From: "2025-06-01", To: "2025-06-01"}
}

const oneMiner = "model\nS19j Pro\n"

func workbook(t *testing.T, sheets ...sheet.Sheet) string {
	var b bytes.Buffer
	if err := sheet.WriteSheets(&b, sheets...); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestAssetListsAreReadAsPeopleKeepThem(t *testing.T) {
	cover := sheet.Sheet{Name: "Cover", Rows: [][]sheet.Cell{sheet.Row("Assets", "2025")}}
	assets := sheet.Sheet{Name: "Hall", Rows: [][]sheet.Cell{sheet.Row("Our hall"), sheet.Row("Qty", "Model"), {{Text: "3", Number: true}, {Text: "S21"}}}}
	for _, c := range []struct {
		text    string
		devices int
		notes   []string
	}{
		{"Model,Quantity,Bought\nS19 XP,12,2022\nTotal,12,\n", 12, []string{"not used: Bought", "line 3 is left out"}},
		{"#;Modell;Anzahl;Leistung [kW];TH/s\n1;Own;2 Stk;3,25;110,5\nStand: Juni\n", 2, []string{"110.50 TH/s at 3250 W"}},
		{"Model,Qty,Hash rate (TH/s),Rated power (W)\nS21,1,188,3290\nS21,2,200,3500\n", 3, []string{"188.00 TH/s at 3290 W", "200.00 TH/s at 3500 W"}},
		{"Description,Category,Qty,GPUs per node\nDGX H200,Server,2,8\nCore switch,Network,4,\n", 16, []string{"a GPU of 700 W", "neither a GPU nor an ASIC"}},
		{"GPU,Count,Revenue per day (USD)\nRTX 3080,2,$0.40\nH100,1,0\n", 3, []string{"mines 0.40 USD a day", "does not mine"}},
		{"Model,Power,Hashrate\n,kW,TH/s\nOwn,3.1,100\nS9,,\n", 2, []string{"100.00 TH/s at 3100 W", "in.csv:4 lacks are the usual ones"}},
		{workbook(t, cover, assets), 3, []string{"200.00 TH/s at 3500 W"}},
	} {
		s, err := Load(flat(t, c.text))
		if err != nil {
			t.Errorf("%.60q: %v", c.text, err)
			continue
		}
		notes := strings.Join(s.Notes, "\n")
		if got := s.Start.Devices.Len(); got != c.devices || slices.ContainsFunc(c.notes, func(n string) bool { return !strings.Contains(notes, n) }) {
			t.Errorf("%.60q: got %d devices and %q, want %d and %q", c.text, got, s.Notes, c.devices, c.notes)
		}
	}
}

func TestAnotherCoinEarnsItsRevenue(t *testing.T) {
	_, net := netOf(t, flat(t, "model,power,hashrate,revenue per day\nAntminer L7,3kW,9.5GH/s,24\n"))
	if want := workload.Money(24_000_000 - 3_600_000 - 50_000); net > want || net < want-100 { // The last part is the warm-up. Each hour is rounded down.
		t.Errorf("net %d, want %d", net, want)
	}
}

func TestADoubtfulFigureIsAskedAbout(t *testing.T) {
	fleet := func(text string) func(*Inputs) { return func(in *Inputs) { in.Fleet = file(t, text) } }
	for _, c := range []struct {
		spoil func(*Inputs)
		hint  string
	}{
		{fleet("model,hashrate,power\nRTX 3070,60MH/s,130W\n"), "revenue per day"},
		{fleet("model,hashrate,power\nAntminer KS5,20TH/s,3000W\n"), "revenue per day"},
		{fleet("model,count\nUnheard-of 9,2\n"), "columns power"},
		{fleet("model,power\nS9,1.3\n"), "Power (kW)"},
		{fleet("model,count\n8x H100,2\n"), "GPUs per node"},
		{fleet("model;count\nS9;1,000\n"), "--decimal comma"},
		{func(in *Inputs) { in.Hashprice = file(t, "date,hashprice\n2025-06-01,55\n2025-06-02,52\n") }, "--hashprice-unit USD/PH/day"},
		{func(in *Inputs) { in.Power = file(t, "date,price\n2025-06-01,0.03\n2025-06-02,0.06\n") }, "--power-unit USD/kWh"},
		{func(in *Inputs) {
			in.Power, in.Region = file(t, "date,hub,USD/MWh\n2025-06-01,A,30\n2025-06-01,B,40\n"), "C9"
		}, "are A, B"},
		{func(in *Inputs) { in.Power = file(t, "date,USD/MWh\n2025-06-01,30\n2025-06-02,90000\n2025-06-03,30\n") }, "give --trust-prices"},
		{func(in *Inputs) { in.Power = "45 USD/kWh" }, "--trust-prices"},
		{func(in *Inputs) { in.Power = "0.1 EUR/kWh" }, "--fx '1 EUR = RATE USD'"},
		{func(in *Inputs) { in.Power = file(t, "date,USD/MWh\n01/06/2025,30\n02/06/2025,60\n") }, "give --dates day-first"},
		{func(in *Inputs) { in.Jobs = file(t, "JobID|Elapsed|State\n1|01:00:00|COMPLETED\n") }, sacctCommand},
		{func(in *Inputs) { in.Jobs = file(t, "submit_s,duration,gpus\n0,8,1\n") }, "Duration (h)"},
	} {
		in := flat(t, oneMiner)
		c.spoil(&in)
		if _, err := Load(in); workload.KindOf(err) != workload.Invalid || !strings.Contains(workload.NextOf(err), c.hint) {
			t.Errorf("got %v (%s), want the hint %q", err, workload.NextOf(err), c.hint)
		}
	}
}

// Each way of writing it means 50 USD/MWh and 0.048 USD/TH/day.
func TestPricesMeanTheSameInEveryForm(t *testing.T) {
	_, want := netOf(t, flat(t, oneMiner))
	hubs := "Date,Hub,USD/MWh\n2025-06-01,EAST,90\n2025-06-01,WEST,50\n2025-06-02,EAST,90\n2025-06-02,WEST,50\n"
	for name, change := range map[string]func(*Inputs){
		"cents":  func(in *Inputs) { in.Power = "5 ¢/kWh" },
		"region": func(in *Inputs) { in.Power, in.Region = file(t, hubs), "west" },
		"column": func(in *Inputs) {
			in.Power, in.Region = file(t, "date,east,west\n2025-06-01,90,50\n2025-06-02,90,50\n"), "west"
		},
		"where": func(in *Inputs) { in.Power, in.Where = file(t, hubs), map[string]string{"Hub": "WEST"} },
		"units": func(in *Inputs) {
			in.Power, in.PowerUnit, in.Dates = file(t, "date;price\n01/06/2025;0,05\n02/06/2025;0,05\n"), "USD/kWh", "day-first"
			in.Hashprice, in.HashpriceUnit = file(t, "date,hashprice\n2025-06-01,48\n2025-06-02,48\n"), "USD/PH/day"
		},
		"fixed rate":  func(in *Inputs) { in.Power, in.FX, in.Currency = "40 EUR/MWh", "1.25", "USD" },
		"upside down": func(in *Inputs) { in.Power, in.FX, in.Currency = "500 SEK/MWh", "10", "USD" },
		"file of rates": func(in *Inputs) {
			in.Power, in.FX, in.Currency = "40 EUR/MWh", file(t, "Date,USD,JPY\n2025-06-02,1.25,160\n2025-05-30,1.25,161\n"), "USD"
		},
	} {
		in := flat(t, oneMiner)
		change(&in)
		if _, got := netOf(t, in); got != want {
			t.Errorf("%s: net %d, want %d", name, got, want)
		}
	}
	in := flat(t, oneMiner)
	in.Power, in.FX = "40 EUR/MWh", "1 EUR = 1.25 USD"
	if s, got := netOf(t, in); got != want*4/5 || s.Policy.Cluster().Currency != "EUR" {
		t.Errorf("net %d %s, want %d EUR", got, s.Policy.Cluster().Currency, want*4/5)
	}
}

const sacct = `JobID|JobName|Account|Submit|Start|Elapsed|AllocTRES
7|"odd|lab|2025-06-01T08:00:00|2025-06-01T08:10:00|1-02:00:00|cpu=8,gres/gpu:a100=2,gres/gpu=2,gres/gpumem=80G
7.batch|batch|lab|2025-06-01T08:10:00|2025-06-01T08:10:00|1-02:00:00|cpu=8,gres/gpu=2
8|cpu|lab|2025-06-01T09:00:00|2025-06-01T09:00:00|01:00:00|cpu=8,mem=1G
9|cancelled|lab|2025-06-01T09:00:00|None|00:00:00|
10_1|typed|lab|2025-06-01T07:00:00|2025-06-01T09:00:00|00:30:00|gres/gpu:a100=1,gres/gpu:v100=2
`

func TestSlurmsHistoryKeepsItsDates(t *testing.T) {
	aligned := "JobID                     Submit    Elapsed  AllocTRES \n------------ ------------------- ---------- ---------- \n" +
		"7            2025-06-01T08:00:00 1-02:00:00 gres/gpu=2 \n10_1         2025-06-01T07:00:00   00:30:00 gres/gpu=3 \n"
	for _, text := range []string{sacct, aligned} {
		in := flat(t, "model,count\nA100,8\n")
		in.Jobs, in.Zone, in.From, in.To = file(t, text), "Europe/Berlin", "", ""
		s, err := Load(in)
		if err != nil {
			t.Fatal(err)
		}
		got := []string{clock(s.From), clock(s.Until)}
		for _, j := range s.Jobs {
			got = append(got, fmt.Sprint(clock(j.At), " ", j.Work, " ", j.Spec.Gang.GPUs))
		}
		want := []string{"2025-05-31 22:00 UTC", "2025-06-02 22:00 UTC", "2025-06-01 05:00 UTC 30m0s 3", "2025-06-01 06:00 UTC 26h0m0s 2"}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAJobStartsWhenTheOneBeforeEnds(t *testing.T) {
	in := flat(t, "model,count\nH100,2\n")
	in.Jobs = file(t, "submit_s,duration_s,gpus,bid\n"+strings.Repeat("0,150,2,2\n", 30))
	s, err := Load(in)
	if err != nil {
		t.Fatal(err)
	}
	s.Until = s.From.Add(2 * time.Hour)
	o, err := replay.Play(s.Scene, replay.Sluice, func() error { return nil })
	if err != nil || o.Jobs.Done != 30 {
		t.Errorf("got %+v, %v; want 30 jobs done", o, err)
	}
}
