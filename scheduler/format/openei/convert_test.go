package openei_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/format/openei"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func convert(file string) (string, []openei.Note, error) {
	rates, err := openei.Read([]byte(file))
	if err != nil {
		return "", nil, err
	}
	document, notes, err := rates[0].Convert("grid", "USD")
	return string(document), notes, err
}

// plainRate returns a rate that needs no note, with some keys replaced.
func plainRate(changes keys) string {
	rate := keys{"energyratestructure": structure("0.07"), "flatdemandstructure": structure("10"), "demandwindow": 30}
	maps.Copy(rate, changes)
	return rate.String()
}

const (
	apiRate = `{"label": "a1", "name": "GS", "utility": "Valley", "startdate": 1704067200,
		"energyratestructure": [[{"rate": 0.07, "max": 500, "unit": "kWh"}, {"rate": 0.05}]],
		"flatdemandstructure": [[{"rate": 9}]], "fixedchargefirstmeter": 12, "fixedchargeunits": "$/month"}`
	bulkRate = `{"_id": {"$oid": "a1"}, "rateName": "GS", "utilityName": "Valley",
		"effectiveDate": {"$date": {"$numberLong": "1704067200000"}}, "flatDemandUnits": "kW",
		"energyRateStrux": [{"energyRateTiers": [{"rate": 0.07, "max": {"$numberInt": "500"}}, {"rate": 0.05}]}],
		"flatDemandStrux": [{"flatDemandTiers": [{"rate": 9}]}], "fixedChargeFirstMeter": 12, "fixedChargeUnits": "$/month"}`
)

var forms = map[string]string{
	"API":           `{"items": [` + apiRate + `]}`,
	"REopt.jl":      `{"Site": {"latitude": 1}, "ElectricTariff": {"urdb_response": ` + apiRate + `}}`,
	"REopt API":     `{"Scenario": {"Site": {"ElectricTariff": {"urdb_response": ` + apiRate + `}}}}`,
	"quoted rate":   keys{"urdb_response": apiRate}.String(),
	"bulk list":     `[` + bulkRate + `]`,
	"bulk lines":    bulkRate + "\n" + bulkRate,
	"version 3":     strings.Replace(apiRate, "fixedchargefirstmeter", "fixedmonthlycharge", 1),
	"quoted number": strings.Replace(apiRate, "0.07", `"0.07"`, 1),
	"noisy float":   strings.Replace(apiRate, "0.07", "0.06999999999999999", 1),
	"huge bound":    strings.Replace(apiRate, "0.05", `0.05, "max": 1e38, "sell": 0, "adj": null`, 1),
	"ISO date":      strings.Replace(apiRate, "1704067200", `{"$date": "2024-01-01T05:00:00Z"}`, 1),
}

func TestEveryFormGivesTheSameTariff(t *testing.T) {
	want, _, _ := convert(apiRate)
	for name, file := range forms {
		if got, _, err := convert(file); err != nil || got != want {
			t.Errorf("%s: got %v\n%s\nwant\n%s", name, err, got, want)
		}
	}
}

func TestNotesNameWhatDiffers(t *testing.T) {
	const omitted, assumed = openei.Omitted, openei.Assumed
	halves := table(allYear, "01")
	for _, c := range []struct {
		changes   keys
		kind      openei.NoteKind
		key, text string
	}{
		{keys{"mincharge": 50, "minchargeunits": "$/month"}, omitted, "mincharge", "50 $/month"},
		{keys{"demandReactPwrCharge": 0.4}, omitted, "demandReactPwrCharge", "reactive"},
		{keys{"coincidentratestructure": structure("4")}, omitted, "coincidentratestructure", ""},
		{keys{"stormrider": 0.002}, omitted, "stormrider", "0.002"},
		{keys{"fixedattrs": []keys{{"Meter": "<$8"}}}, omitted, "fixedattrs", "<$8"},
		{keys{"description": "Add 2%.\r\ntax: 50%\u2028\x1b"}, omitted, "description", "Add 2%. tax: 50%\n"},
		{keys{"servicetype": "Delivery"}, omitted, "servicetype", ""},
		{keys{"enddate": 1704067200}, omitted, "enddate", "2024-01-01"},
		{keys{"urdb_response": keys{"energyratestructure": structure("1")}, "energyratestructure": nil, "demandwindow": nil}, omitted, "flatdemandstructure", ""},
		{keys{"energyratestructure": [][]keys{{{"rate": 1, "sell": 0.03}}}}, omitted, "energyratestructure[0][0].sell", ""},
		{keys{"flatdemandstructure": structure("-2")}, omitted, "flatdemandstructure[0][0]", ""},
		{keys{"flatdemandstructure": structure("1 | 2"), "flatdemandmonths": digits(allYear)}, omitted, "flatdemandstructure[1]", ""},
		{keys{"demandratchetpercentage": []float64{0.5, 11: 0.8}}, omitted, "demandratchetpercentage", ""},
		{keys{"lookbackrange": 6}, omitted, "lookbackpercent", ""},
		{keys{"fixedmonthlycharge": 5, "fixedchargefirstmeter": 7, "fixedchargeunits": "$/year"}, omitted, "fixedmonthlycharge", "7 USD/year"},
		{keys{"demandratchetpercentage": []float64{0.8, 11: 0.8}}, assumed, "demandratchetpercentage", "share: 80%, season: "},
		{keys{"lookbackPercent": 75, "lookbackRange": 24}, assumed, "lookbackPercent", "{share: 75%, months: 24}"},
		{keys{"flatdemandunit": "kVA"}, assumed, "flatdemandunit", "10 USD/kW"},
		{keys{"flatdemandunit": "hp", "flatdemandstructure": structure("0<1000, 7.46")}, assumed, "flatdemandunit", "10 USD/kW, above: 746kW"},
		{keys{"energyratestructure": structure("0.0737686")}, assumed, "energyratestructure", "0.073769 USD"},
		{keys{"energyratestructure": structure("1<500")}, assumed, "energyratestructure[0][0].max", "1 USD/kWh}"},
		{keys{"energyratestructure": nil}, assumed, "energyratestructure", " 0 USD/kWh"},
		{keys{"energyratestructure": structure("1<60, 2 | 3"), "energyweekdayschedule": halves, "energyweekendschedule": halves}, assumed, "energyratestructure[0]", ""},
	} {
		document, notes, err := convert(plainRate(c.changes))
		if err != nil || len(notes) != 1 || notes[0].Kind != c.kind || notes[0].Key != c.key {
			t.Errorf("%s: got %v and error %v, want only %s: %s", c.changes, notes, err, c.kind, c.key)
		}
		for _, want := range []string{c.text, "# " + string(c.kind) + ": " + c.key} {
			if !strings.Contains(document, want) {
				t.Errorf("%s: got\n%s\nwant %q in it", c.changes, document, want)
			}
		}
	}
}

func TestErrorsNameThePlaceAndANextStep(t *testing.T) {
	for _, c := range []struct{ file, field string }{
		{"", ""},
		{"label,name", ""},
		{apiRate[:90], ""},
		{`{"items": []}`, ""},
		{`{"items": [{"label": "a1"}]}`, ""},
		{`{"error": {"code": "API_KEY_MISSING"}}`, ""},
		{`{"energyratestructure": [[{"rate": 1, "rate": 2}]]}`, "energyratestructure[0][0].rate"},
		{`{"energyratestructure": [[{"rate": "0,07"}]]}`, "energyratestructure[0][0].rate"},
		{`{"energyratestructure": [[{"rate": 1e999}]]}`, "energyratestructure[0][0].rate"},
		{`{"energyratestructure": [[0.07]]}`, "energyratestructure[0][0]"},
		{plainRate(keys{"demandWindow": 15}), "demandwindow"},
		{plainRate(keys{"energyratestructure": structure("1 | 2")}), "energyweekdayschedule"},
		{plainRate(keys{"energyweekendschedule": table(juneToSeptember, "0", "1")}), "energyweekendschedule[5][0]"},
		{plainRate(keys{"energyratestructure": structure("1<500, 2<300, 3")}), "energyratestructure[0][1]"},
		{plainRate(keys{"energyratestructure": structure("1<200 kWh/kW, 2<3000, 3")}), "energyratestructure[0][1]"},
		{plainRate(keys{"energyratestructure": structure("1<5 therms, 2")}), "energyratestructure[0][0].unit"},
		{plainRate(keys{"fueladjustmentsmonthly": []int{1, 2}}), "fueladjustmentsmonthly"},
		{plainRate(keys{"energyratestructure": structure("1, 2")}), "energyratestructure[0][1]"},
		{plainRate(keys{"flatdemandunit": "MW"}), "flatdemandunit"},
		{plainRate(keys{"fixedchargefirstmeter": 1, "fixedchargeunits": "$/week"}), "fixedchargeunits"},
	} {
		_, _, err := convert(c.file)
		if field, _ := workload.FieldOf(err); field != c.field || workload.NextOf(err) == "" {
			t.Errorf("%s: got error %v, want one about %q with a next step", c.file, err, c.field)
		}
	}
}

func TestEveryHourHasThePriceOfItsPeriod(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		days := rapid.SliceOfN(rapid.StringMatching(`[012]|[012]{24}`), 3, 3).Draw(t, "days")
		seasons := rapid.StringMatching(`[012]{12}`)
		weekday, weekend := table(seasons.Draw(t, "weekday"), days...), table(seasons.Draw(t, "weekend"), days...)
		rate := keys{"energyratestructure": structure("0 | 1 | 2"), "energyweekdayschedule": weekday, "energyweekendschedule": weekend}
		text, _, err := convert(rate.String())
		if err != nil {
			t.Fatal(err)
		}
		documents, err := config.Parse("tariff", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		for i := range 12 * 7 * 24 {
			at := time.Date(2027, time.Month(1+i%12), 1, i/12, 0, 0, 0, time.UTC)
			want := weekday[i%12][at.Hour()]
			if at.Weekday() == time.Saturday || at.Weekday() == time.Sunday {
				want = weekend[i%12][at.Hour()]
			}
			var got []int
			for _, charge := range documents[0].Tariff.Charges {
				if charge.Holds(at) {
					got = append(got, int(charge.Price.Micro/1e6))
				}
			}
			if !slices.Equal(got, []int{want}) {
				t.Fatalf("%s: got prices %v, want %d\n%s", at, got, want, text)
			}
		}
	})
}

func FuzzConvert(f *testing.F) {
	for _, file := range forms {
		f.Add(file)
	}
	for _, public := range publicRates {
		f.Add(public.rate.String())
	}
	f.Fuzz(func(t *testing.T, file string) {
		text, _, err := convert(file)
		if err != nil {
			if workload.NextOf(err) == "" {
				t.Fatalf("got error %v, want one with a next step", err)
			}
			return
		}
		documents, err := config.Parse("tariff", []byte(text))
		if err != nil || len(documents) != 1 {
			t.Fatalf("got %d documents and error %v, want one tariff\n%s", len(documents), err, text)
		}
		for line := range strings.Lines(strings.TrimSuffix(text, string(config.Render(documents[0])))) {
			if !strings.HasPrefix(line, "#") {
				t.Fatalf("got %q, want only comments beside the canonical tariff\n%s", line, text)
			}
		}
	})
}
