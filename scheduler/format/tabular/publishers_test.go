package tabular

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Each published form is either read correctly, or refused with its location and a hint.
func TestFormsOfPublishers(t *testing.T) {
	for name, tt := range map[string]struct{ text, column, want, unit string }{
		"ENTSO-E, clocks go back": {"\"MTU (CET/CEST)\",\"Day-ahead Price [EUR/MWh]\",\"Currency\",\"BZN|DE-LU\"\n" +
			"\"27.10.2024 01:00 - 27.10.2024 02:00\",\"81.2\",\"EUR\",\"\"\n\"27.10.2024 02:00 - 27.10.2024 03:00\",\"80\",\"EUR\",\"\"\n" +
			"\"27.10.2024 02:00 - 27.10.2024 03:00\",\"79.5\",\"EUR\",\"\"\n\"27.10.2024 03:00 - 27.10.2024 04:00\",\"n/e\",\"EUR\",\"\"\n\"27.10.2024 04:00 - 27.10.2024 05:00\",\"-1.5\",\"EUR\",\"\"\n", "",
			"81.2@10-26T23:00 80@10-27T00:00 79.5@10-27T01:00 -1.5@10-27T03:00", "EUR/MWh"},
		"quarters, twice": {"time (Europe/Berlin);EUR/MWh\n27.10.2024 02:30;1,5\n27.10.2024 02:45;2\n27.10.2024 02:00;3\n27.10.2024 02:15;4\n27.10.2024 02:30;5\n", "",
			"1.5@10-27T00:30 2@10-27T00:45 3@10-27T01:00 4@10-27T01:15 5@10-27T01:30", "EUR/MWh"},
		"clocks go forward": {"MTU (CET/CEST),price\n2024-03-31 01:45,1\n2024-03-31 03:00,2\n", "", "1@03-31T00:45 2@03-31T01:00", ""},
		"SMARD": {"\ufeffDatum von;Datum bis;Deutschland/Luxemburg [\u20ac/MWh] Originalaufl\u00f6sungen;\u00d6sterreich [\u20ac/MWh] Originalaufl\u00f6sungen\r\n" +
			"01.01.2024 00:00;01.01.2024 01:00;1.039,98;-\r\n01.01.2024 01:00;01.01.2024 02:00;-0,01;5\r\n01.01.2024 02:00;01.01.2024 03:00;-;6\r\n", "deutschland",
			"1039.98@12-31T23:00 -0.01@01-01T00:00", "EUR/MWh"},
		"thousands in groups":    {"time;price\n2024-01-01;1.234\n2024-01-02;12,5\n", "", "1234@01-01T00:00 12.5@01-02T00:00", ""},
		"English groups":         {"time,price\n2024-01-01,\"1,234\"\n2024-01-02,12.5\n", "", "1234@01-01T00:00 12.5@01-02T00:00", ""},
		"quoted comma":           {"time,price\n2024-01-01,\"47,5\"\n", "", "47.5@01-01T00:00", ""},
		"AEMO":                   {"REGION,SETTLEMENTDATE,TOTALDEMAND,RRP,PERIODTYPE\nNSW1,2024/01/01 00:05:00,6902.1,-12.03,TRADE\nNSW1,2024/01/01 00:10:00,6899,60,TRADE\n", "RRP", "-12.03@12-31T14:00 60@12-31T14:05", "AUD/MWh"},
		"PJM":                    {"datetime_beginning_ept,total_lmp_da\n1/31/2024 11:00:00 PM,20.1\n2/1/2024 12:00:00 AM,21\n", "", "20.1@02-01T04:00 21@02-01T05:00", "USD/MWh"},
		"day first by its hours": {"date,price\n01/02/2024 23:00,1\n02/02/2024 00:00,2\n", "", "1@02-01T23:00 2@02-02T00:00", ""},
		"days and hours":         {"Date,Hour,Zone,Price\n2024-01-01,1,N,5\n2024-01-01,2,N,6\n2024-01-01,24,N,7\n", "price", "5@01-01T00:00 6@01-01T01:00 7@01-01T23:00", ""},
		"hours from 0":           {"date;hour;price\n01.01.2024;0;5\n01.01.2024;1;6\n", "", "5@01-01T00:00 6@01-01T01:00", ""},
		"ERCOT":                  {"Delivery Date,Hour Ending,Settlement Point Price\n01/31/2024,01:00,5\n01/31/2024,24:00,6\n", "", "5@01-31T06:00 6@02-01T05:00", "USD/MWh"},
		"ATS":                    {"Дата;Час;Индекс равновесных цен на покупку, руб./МВт∙ч\n05.07.2026;0;1 541,5\n05.07.2026;1;1 498,97\n", "", "1541.5@07-04T21:00 1498.97@07-04T22:00", "RUB/MWh"},
		"currency alone":         {"HourUTC;PriceArea;SpotPriceDKK;SpotPriceEUR\n2024-01-01T00:00;DK1;221,9;29,77\n", "", "29.77@01-01T00:00", "EUR/MWh"},
		"a part of its name":     {"\"MTU (UTC)\",\"Area\",\"Day-ahead Price (EUR/MWh)\",\"Intraday Price (EUR/MWh)\"\n\"01/01/2024 00:00:00 - 01/01/2024 01:00:00\",\"BZN|FR\",\"10\",\"\"\n\"01/01/2024 01:00:00 - 01/01/2024 02:00:00\",\"BZN|FR\",\"11\",\"\"\n", "day-ahead", "10@01-01T00:00 11@01-01T01:00", "EUR/MWh"},
		"named by the coin":      {"date,btc,kas\n2024-01-01,0.06,2\n", "btc", "0.06@01-01T00:00", ""},
		"newest first":           {"date,price\n2024-01-03,3\n2024-01-02,2\n2024-01-01,1\n", "", "1@01-01T00:00 2@01-02T00:00 3@01-03T00:00", ""},
		"remarks and tabs":       {"# source: a\n# unit: b\ntime\tprice\n2024-01-01T00:00+01:00\t5\n", "", "5@12-31T23:00", ""},
		"said twice":             {"time,price\n2024-01-01,5\n2024-01-01,5\n2024-01-02,6\n", "", "5@01-01T00:00 6@01-02T00:00", ""},
		"hashprice, per PH":      {"Date,Hashprice (USD/PH/Day),Hashprice (BTC/PH/Day)\n2024-01-01,58.31,0.0013\n", "usd", "58.31@01-01T00:00", "USD/PH/day"},
		"hashprice in JSON":      {`[{"timestamp":1704067200000,"usd_per_ph_day":58.31,"btc_per_ph_day":0.0013}]`, "usd_per_ph_day", "58.31@01-01T00:00", "USD/PH/day"},
		"wrapped, unit beside":   {`{"unit":"$/TH/s/Day","data":{"nodes":[{"time":"2024-01-01T00:00:00+00:00","value":"0.058"}]}}`, "", "0.058@01-01T00:00", "USD/TH/day"},
		"a chart's pairs":        {`{"name":"x","values":[[1704067200,1],[1704153600,null],[1704240000,3]]}`, "", "1@01-01T00:00 3@01-03T00:00", ""},
		"another power of ten":   {`[{"time":"2024-01-01","eurPerKwh":0.0815}]`, "", "81.5@01-01T00:00", "EUR/MWh"},
		"cents":                  {"time;Preis (ct/kWh)\n2024-01-01;-8,15\n", "", "-81.5@01-01T00:00", "EUR/MWh"},
		"larger hashes":          {"date,$/PH/s/Day,BTC/PH/s/Day\n2024-01-01,58.31,0.001\n", "", "0.05831@01-01T00:00", "USD/TH/day"},
		"hashes by the hour":     {"date,usd_per_th_hour\n2024-01-01,0.002\n", "", "0.048@01-01T00:00", "USD/TH/day"},
		"units in a second line": {"\"Date (GMT+1)\",\"Day Ahead Auction\"\n\"\",\"Price (EUR/MWh)\"\n2024-01-01T00:00,5\n", "", "5@12-31T23:00", "EUR/MWh"},
		"columns of an API":      {`{"license":"x","unix_seconds":[1704067200,1704070800],"price":[0.02,-3],"unit":"EUR / MWh"}`, "", "0.02@01-01T00:00 -3@01-01T01:00", "EUR/MWh"},
		"aWATTar":                {`{"object":"list","data":[{"start_timestamp":1704067200000,"end_timestamp":1704070800000,"marketprice":0.1,"unit":"Eur/MWh"}]}`, "", "0.1@01-01T00:00", "EUR/MWh"},

		"AESO, clocks go back": {"\"Date (HE)\",\"Price ($)\",\"30Ravg ($)\",\"AIL Demand (MW)\"\n\"11/01/2026 01\",\"5\",\"44.1\",\"9871\"\n\"11/01/2026 02\",\"6\",\"44.1\",\"9871\"\n" +
			"\"11/01/2026 02*\",\"7\",\"44.1\",\"9871\"\n\"11/01/2026 03\",\"8\",\"44.1\",\"9871\"\n", "Price ($)", "5@11-01T06:00 6@11-01T07:00 7@11-01T08:00 8@11-01T09:00", "CAD/MWh"},
		"hours to 24:00":       {"time;price\n2024-01-01 23:00;1\n2024-01-01 24:00;2\n", "", "1@01-01T22:00 2@01-01T23:00", ""},
		"as browsers write it": {"time;price\nTue Nov 03 2026 12:00:00 GMT+0100 (CET);1\nTue Nov 03 2026 13:00:00 GMT+0100 (CET);2\n", "", "1@11-03T11:00 2@11-03T12:00", ""},
		"an offset of UTC":     {"time;price\n2024-01-01 00:00 UTC+2;1\n", "", "1@12-31T22:00", ""},
		"a thousand, or not":   {"time,price\n2024-01-01,\"1,234\"\n", "", "a thousands separator or a decimal mark > decimal: point", ""},

		"local times of no zone": {"time;price\n27.10.2024 02:00;1\n27.10.2024 02:00;2\n", "", "f:3: times are not in ascending order at 27.10.2024 02:00 > Europe/Berlin", ""},
		"day or month":           {"date,price\n01/02/2024,1\n02/02/2024,2\n", "", `f:2: cannot tell whether "01/02/2024" has the day or the month first`, ""},
		"an hour that was not":   {"time (Europe/Berlin),price\n2024-03-31 02:30,1\n", "", "f:2: 2024-03-31 02:30 is skipped by a clock change in time zone Europe/Berlin", ""},
		"no header":              {"2024-01-01,5\n2024-01-02,6\n", "", "5@01-01T00:00 6@01-02T00:00", ""},
		"no hour":                {"date,hour,price\n2024-01-01,1,5\n2024-01-01,25,6\n", "", `f:3: "25" is no hour of 2024-01-01`, ""},
		"a gap in one of two":    {"time;DE (EUR/MWh);FR (EUR/MWh)\n2024-01-01;1;\n2024-01-02;1;2\n", "", "which of 2", "EUR/MWh"},
		"no price of energy":     {"time,usd_per_th_day\n2024-01-01,5\n", "", `f:1: column "usd_per_th_day" is a price of hashes, not of energy`, "EUR/MWh"},
		"a word":                 {"time,price\n2024-01-01,5\n2024-01-02,high\n", "", `f:3: "high" is not a number`, ""},
		"two that fit":           {"time,a EUR/MWh,b EUR/MWh\n2024-01-01,5,6\n", "", "which of 2 > a EUR/MWh, b EUR/MWh", ""},
		"no rows":                {`{"error":"quota"}`, "", "has no array of objects with a time > write one", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := readSeries("f", []byte(tt.text), Options{FeedSource: config.FeedSource{Column: tt.column}, Unit: tt.unit, SiteZone: "UTC"})
			if err != nil {
				text, next, _ := strings.Cut(tt.want, " > ")
				if !strings.Contains(err.Error(), text) || !strings.Contains(workload.NextOf(err), next) {
					t.Fatalf("%v, next %q; want %s", err, workload.NextOf(err), tt.want)
				}
				return
			}
			var got []string
			for _, p := range s.Points {
				got = append(got, fmt.Sprintf("%s@%s", p.Value, p.At.Time().UTC().Format("01-02T15:04")))
			}
			if money, _, _ := strings.Cut(tt.unit, "/"); strings.Join(got, " ") != tt.want || s.Currency != money {
				t.Fatalf("%v in %q, want %s in %q", got, s.Currency, tt.want, money)
			}
		})
	}
}
