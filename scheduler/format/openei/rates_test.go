package openei_test

import (
	"encoding/json"
	"slices"
	"strings"
)

// publicRates restates the prices and hours of rates in OpenEI's U.S. Utility Rate Database (CC0), which
// Illinois State University collects for the Department of Energy. The figures come from the copies in NREL's
// REopt.jl (the first two) and ComStock. Each label is the rate's id at OpenEI. Reactive power is left out.
// The load, whose size is kW, is chosen to cross the rate's tiers.
var publicRates = []struct {
	name, zone string
	kW         int64
	rate       keys
}{
	{"Southern California Edison GS-2 TOU B", "America/Los_Angeles", 200, keys{
		"label":                 "55fc81d7682bea28da64f9ae",
		"energyratestructure":   structure("0.0712 | 0.09368 | 0.066 | 0.08888 | 0.1355"),
		"energyweekdayschedule": table(juneToSeptember, "000000001111111111111000", "222222223333444444333332"),
		"energyweekendschedule": table(juneToSeptember, "0", "2"),
		"demandratestructure":   structure("0 | 5.3 | 18.11"),
		"demandweekdayschedule": table(juneToSeptember, "0", "000000001111222222111110"),
		"demandweekendschedule": table(allYear, "0"),
		"flatdemandstructure":   structure("13.2"),
		"fixedmonthlycharge":    259.2,
	}},
	{"Entergy Arkansas Large Power Service TOU", "America/Chicago", 20_000, keys{
		"label":                 "5a592c995457a3371c423a7d",
		"energyratestructure":   structure("0.01973+0.01882 | 0.01408+0.01882 | 0.01086+0.01882 | 0.0093+0.01882"),
		"energyweekdayschedule": table(juneToSeptember, "333333322222222222333333", "111111111111100000001111"),
		"energyweekendschedule": table(juneToSeptember, "3", "1"),
		"demandratestructure":   structure("18.18+0.707 | 5.33+0.707 | 15.31+0.707 | 4.63+0.707"),
		"demandweekdayschedule": table(juneToSeptember, "333333322222222222333333", "111111111111100000001111"),
		"demandweekendschedule": table(juneToSeptember, "3", "1"),
		"demandwindow":          15,
		"fixedmonthlycharge":    468.6,
	}},
	{"Arizona Public Service E-32 L TOU", "America/Phoenix", 600, keys{
		"label":                 "5caf91045457a3c4357780e3",
		"energyratestructure":   structure("0.04264+0.002182 | 0.05552+0.002182 | 0.0573+0.002182 | 0.07018+0.002182"),
		"energyweekdayschedule": table(mayToOctober, "000000000000000111110000", "222222222222222333332222"),
		"energyweekendschedule": table(mayToOctober, "0", "2"),
		"demandratestructure":   structure("6.396+0.258<100, 3.37+0.258 | 17.508+0.258<100, 11.795+0.258"),
		"demandweekdayschedule": table(allYear, "000000000000000111110000"),
		"demandweekendschedule": table(allYear, "0"),
		"demandwindow":          15,
		"lookbackpercent":       0.8,
		"lookbackmonths":        flags(mayToSeptember),
		"fixedchargefirstmeter": 93.08,
		"fixedchargeunits":      "$/day",
	}},
	{"Central Maine Power MGS-S", "America/New_York", 400, keys{
		"label":                 "5cd49de55457a3480d54e9df",
		"energyratestructure":   structure("0.001659"),
		"flatdemandstructure":   structure("13.58 | 12.85"),
		"flatdemandmonths":      digits("111111001111"),
		"lookbackpercent":       0.5,
		"lookbackmonths":        flags("111111111111"),
		"fixedchargefirstmeter": 37.87,
	}},
	{"Kansas City Power & Light SGS", "America/Chicago", 90, keys{
		"label": "5d1a388b5457a3f611a745b7",
		"energyratestructure": structure("0.11346+0.02715<180 kWh/kW, 0.05348+0.02715<360 kWh/kW, 0.04217+0.02715 | " +
			"0.14256+0.02715<180 kWh/kW, 0.06261+0.02715<360 kWh/kW, 0.05594+0.02715"),
		"energyweekdayschedule": table(mayToSeptember, "0", "1"),
		"energyweekendschedule": table(mayToSeptember, "0", "1"),
		"flatdemandstructure":   structure("0<25, 2.794"),
		"demandwindow":          30,
		"fixedchargefirstmeter": 47.41,
	}},
	{"Cobb EMC CS-14A", "America/New_York", 2000, keys{
		"label":                 "5b0454d05457a3017a0b0e3c",
		"energyratestructure":   structure("0.134615<10000, 0.111245<200000, 0.083125<200 kWh/kW, 0.06175<400 kWh/kW, 0.04693"),
		"fixedchargefirstmeter": 24,
	}},
	{"A & N Electric Cooperative TOU-B", "America/New_York", 30, keys{
		"label":                 "539f70d5ec4f024411ecdf43",
		"energyratestructure":   structure("0.061137<3500, 0.046137 | 0.196137<3500, 0.181137"),
		"energyweekdayschedule": table(juneToSeptember, "000000110000000111110000", "000000000000000111110000"),
		"energyweekendschedule": table(allYear, "0"),
		"fixedchargefirstmeter": 17.5,
	}},
	{"Village of New Knoxville General Service", "America/New_York", 100, keys{
		"label":                 "539fcb33ec4f024d2f540358",
		"energyratestructure":   structure("0.075+0.00465<67 kWh daily, 0.075+0.00419<500 kWh daily, 0.075+0.00363"),
		"flatdemandstructure":   structure("7.5"),
		"fixedchargefirstmeter": 15,
	}},
	{"Volunteer Electric Cooperative General Power 3", "America/New_York", 5000, keys{
		"label":                 "606b31765457a3d01b3caddf",
		"energyratestructure":   structure("0.04345+-0.01076 | 0.04313+-0.01076 | 0.04313+-0.01076"),
		"energyweekdayschedule": table("111220000221", "0", "1", "2"),
		"energyweekendschedule": table("111220000221", "0", "1", "2"),
		"flatdemandstructure": structure("15.81+-1.38<1000, 15.95+-1.63<2500, 15.87+-1.63 | " +
			"15.08+-1.38<1000, 15.23+-1.63<2500, 15.15+-1.63"),
		"flatdemandmonths": digits("111110000111"),
		"fueladjustmentsmonthly": []float64{
			0.01644, 0.01558, 0.01601, 0.02123, 0.018, 0.01807, 0.01982, 0.01954, 0.01808, 0.01808, 0.01808, 0.01808,
		},
		"fixedchargefirstmeter": 150,
	}},
	{"Madison Gas & Electric Cg-4", "America/Chicago", 75, keys{
		"label":                 "5f7b2cc75457a3a662808c20",
		"energyratestructure":   structure("0.11363+0.00017 | 0.09832+0.00017 | 0.10734+0.00017 | 0.09832+0.00017 | 0.05149+0.00017"),
		"energyweekdayschedule": table(juneToSeptember, "444444444433311111333444", "444444444422200000222444"),
		"energyweekendschedule": table(allYear, "4"),
		"demandratestructure":   structure("0.0848"),
		"demandrateunit":        "kW daily",
		"flatdemandstructure":   structure("0.423 | 0.3453"),
		"flatdemandmonths":      digits("111110000111"),
		"flatdemandunit":        "kW daily",
		"fixedchargefirstmeter": 188.4845,
	}},
}

// These patterns give the season of each month.
const (
	allYear         = "000000000000"
	juneToSeptember = "000001111000"
	mayToSeptember  = "000011111000"
	mayToOctober    = "000011111100"
)

type keys map[string]any

func (k keys) String() string {
	data, err := json.Marshal(k)
	if err != nil {
		panic(err)
	}
	return string(data)
}

// structure reads periods between bars, and their tiers between commas: RATE[+ADJ][<MAX[ UNIT]].
func structure(text string) (periods [][]keys) {
	for period := range strings.SplitSeq(text, " | ") {
		var tiers []keys
		for written := range strings.SplitSeq(period, ", ") {
			price, bound, hasBound := strings.Cut(written, "<")
			rate, adjustment, _ := strings.Cut(price, "+")
			tier := keys{"rate": json.Number(rate), "adj": json.Number(adjustment)}
			if hasBound {
				amount, unit, _ := strings.Cut(bound, " ")
				tier["max"], tier["unit"] = json.Number(amount), unit
			}
			tiers = append(tiers, tier)
		}
		periods = append(periods, tiers)
	}
	return periods
}

// table builds a schedule from one day for each season. A day has a digit for each hour, or one for all.
func table(seasons string, days ...string) (rows [][]int) {
	for _, season := range digits(seasons) {
		day := digits(days[season])
		rows = append(rows, slices.Repeat(day, 24/len(day)))
	}
	return rows
}

func digits(text string) (numbers []int) {
	for _, digit := range text {
		numbers = append(numbers, int(digit-'0'))
	}
	return numbers
}

func flags(text string) (set []bool) {
	for _, digit := range text {
		set = append(set, digit == '1')
	}
	return set
}
