package tabular

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// The samples have the documented shape of their publishers, with made-up figures. Each case wants the zone,
// the unit and the points. A refusal wants a part of the error, and after ">" a part of its hint.
func TestSamplesOfPublishers(t *testing.T) {
	type source = config.FeedSource
	entsoe := "\"MTU (CET/CEST)\",\"Area\",\"Sequence\",\"Day-ahead Price (EUR/MWh)\",\"Intraday Period (CET/CEST)\",\"Intraday Price (EUR/MWh)\"\n"
	smard := "Start date;End date;Germany/Luxembourg [€/MWh] Original resolutions;Austria [€/MWh] Original resolutions\n"
	nyiso := "\"Time Stamp\",\"Name\",\"PTID\",\"LBMP ($/MWHr)\",\"Marginal Cost Losses ($/MWHr)\"\n"
	chart := `{"prices":[[1796083200000,91000.5],[1796169600000,91001.5]],"market_caps":[[1796083200000,1812345678901],[1796169600000,1812345678902]]}`
	wtm := `{"coins":{"Bitcoin":{"id":1,"tag":"BTC","exchange_rate":91000.5,"market_cap":"$1,800,000","timestamp":1784066400},"Ravencoin":{"id":234,"tag":"RVN","exchange_rate":0.02,"market_cap":"$2","timestamp":1784066400}}}`
	tibber := `{"data":{"viewer":{"homes":[{"currentSubscription":{"priceInfo":{"current":{"total":9,"startsAt":"2026-07-15T00:00:00.000+02:00"},"today":[{"total":1.25,"energy":1,"startsAt":"2026-07-15T00:00:00.000+02:00","currency":"SEK","level":"CHEAP"}],"tomorrow":[{"total":3.5,"energy":3,"startsAt":"2026-07-16T00:00:00.000+02:00","currency":"SEK","level":"NORMAL"}]}}}]}}}`
	period := func(curve string) string {
		return `<Publication_MarketDocument xmlns="urn:iec62325.351:tc57wg16:451-3:publicationdocument:7:3"><TimeSeries><currency_Unit.name>EUR</currency_Unit.name><price_Measure_Unit.name>MWH</price_Measure_Unit.name><curveType>` + curve +
			`</curveType><Period><timeInterval><start>2026-07-14T22:00Z</start><end>2026-07-14T23:00Z</end></timeInterval><resolution>PT15M</resolution><Point><position>1</position><price.amount>10</price.amount></Point><Point><position>3</position><price.amount>30</price.amount></Point></Period></TimeSeries></Publication_MarketDocument>`
	}
	for name, tt := range map[string]struct {
		text string
		ask  source
		unit string
		want string
	}{
		"ENTSO-E, clocks go back": {entsoe + `"25/10/2026 01:45:00 - 25/10/2026 02:00:00 (CEST)","BZN|NL","Without Sequence","1","",""
"25/10/2026 02:45:00 (CEST) - 25/10/2026 02:00:00 (CET)","BZN|NL","Without Sequence","13","",""
"25/10/2026 02:00:00 (CET) - 25/10/2026 02:15:00 (CET)","BZN|NL","Without Sequence","20","",""
`, source{}, "", "Europe/Brussels EUR/MWh 1@10-24T23:45 13@10-25T00:45 20@10-25T01:00"},
		"ENTSO-E, clocks go forward": {entsoe + `"29/03/2026 01:45:00 (CET) - 29/03/2026 03:00:00 (CEST)","BZN|NL","Without Sequence","4","",""
"29/03/2026 03:00:00 (CEST) - 29/03/2026 03:15:00","BZN|NL","Without Sequence","5","",""
`, source{}, "", "Europe/Brussels EUR/MWh 4@03-29T00:45 5@03-29T01:00"},
		"ENTSO-E, sequences": {entsoe + `"01/07/2026 00:00:00 - 01/07/2026 01:00:00","BZN|DE-LU","Sequence 1","50","",""
"01/07/2026 00:00:00 - 01/07/2026 00:15:00","BZN|DE-LU","Sequence 2","60","",""
`, source{}, "", `f:3: there are several rows > where: {Sequence: Sequence 1}`},
		"ENTSO-E, one sequence": {entsoe + `"01/07/2026 00:00:00 - 01/07/2026 01:00:00","BZN|DE-LU","Sequence 1","50","",""
"01/07/2026 00:00:00 - 01/07/2026 00:15:00","BZN|DE-LU","Sequence 2","60","",""
`, source{Where: map[string]string{"Sequence": "Sequence 2"}}, "", "Europe/Brussels EUR/MWh 60@06-30T22:00"},
		"ENTSO-E, XML":                 {period("A01"), source{}, "", "UTC EUR/MWh 10@07-14T22:00 30@07-14T22:30"},
		"ENTSO-E, XML of blocks":       {period("A03"), source{}, "", "UTC EUR/MWh 10@07-14T22:00 10@07-14T22:15 30@07-14T22:30 30@07-14T22:45"},
		"ENTSO-E, nothing there":       {`<Acknowledgement_MarketDocument><Reason><code>999</code><text>No matching data found</text></Reason></Acknowledgement_MarketDocument>`, source{}, "", "f: the publisher returned an error: No matching data found"},
		"SMARD, English":               {smard + "Jul 15, 2026 12:00 AM;Jul 15, 2026 12:15 AM;1,040.25;-\nJul 15, 2026 12:15 AM;Jul 15, 2026 12:30 AM;81.50;3\n", source{Column: "germany"}, "", "Europe/Berlin EUR/MWh 1040.25@07-14T22:00 81.50@07-14T22:15"},
		"SMARD, older":                 {"Datum;Anfang;Ende;Deutschland/Luxemburg [€/MWh] Berechnete Auflösungen\n15.07.2026;00:00;01:00;0,5\n15.07.2026;01:00;02:00;1,5\n", source{}, "", "Europe/Berlin EUR/MWh 0.5@07-14T22:00 1.5@07-14T23:00"},
		"Nord Pool":                    {`{"currency":"SEK","updatedAt":"2026-07-14T10:55:58.9728151Z","multiAreaEntries":[{"deliveryStart":"2026-07-14T22:00:00Z","deliveryEnd":"2026-07-14T22:15:00Z","entryPerArea":{"SE3":250.73}}],"blockPriceAggregates":[{"deliveryStart":"2026-07-14T22:00:00Z","deliveryEnd":"2026-07-15T06:00:00Z","averagePricePerArea":{"SE3":{"average":200.5}}}]}`, source{}, "", "UTC SEK/MWh 250.73@07-14T22:00"},
		"Tibber":                       {tibber, source{Column: "total"}, "", "UTC SEK/kWh 1.25@07-14T22:00 3.5@07-15T22:00"},
		"Octopus":                      {`{"results":[{"value_exc_vat":11,"value_inc_vat":11.55,"valid_from":"2026-07-15T00:30:00Z","valid_to":"2026-07-15T01:00:00Z"},{"value_exc_vat":10,"value_inc_vat":10.5,"valid_from":"2026-07-15T00:00:00Z","valid_to":"2026-07-15T00:30:00Z"}]}`, source{Column: "value_exc_vat"}, "GBP/MWh", "UTC GBP/MWh 100@07-15T00:00 110@07-15T00:30"},
		"ERCOT, clocks go back":        {"DeliveryDate,DeliveryHour,DeliveryInterval,SettlementPointName,SettlementPointPrice,DSTFlag\n11/01/2026,2,1,HB_NORTH,21,N\n11/01/2026,2,4,HB_NORTH,24,N\n11/01/2026,2,1,HB_NORTH,31,Y\n11/01/2026,3,1,HB_NORTH,41,N\n11/01/2026,24,4,HB_NORTH,5,N\n", source{}, "", "America/Chicago USD/MWh 21@11-01T06:00 24@11-01T06:45 31@11-01T07:00 41@11-01T08:00 5@11-02T05:45"},
		"ERCOT, all points":            {"DeliveryDate,HourEnding,SettlementPoint,SettlementPointPrice,DSTFlag\n07/15/2026,01:00,HB_HOUSTON,101,N\n07/15/2026,01:00,HB_NORTH,1,N\n07/15/2026,02:00,HB_NORTH,2,N\n", source{}, "", `f:3: there are several rows > where: {SettlementPoint: HB_HOUSTON}`},
		"CAISO":                        {"INTERVALSTARTTIME_GMT,INTERVALENDTIME_GMT,OPR_DT,OPR_HR,NODE,LMP_TYPE,POS,MW,GROUP\n2026-07-15T08:00:00-00:00,2026-07-15T09:00:00-00:00,2026-07-15,2,TH_NP15,LMP,0,38,1\n2026-07-15T07:00:00-00:00,2026-07-15T08:00:00-00:00,2026-07-15,1,TH_NP15,MCC,0,-1,2\n2026-07-15T07:00:00-00:00,2026-07-15T08:00:00-00:00,2026-07-15,1,TH_NP15,LMP,0,37,1\n", source{Where: map[string]string{"LMP_TYPE": "LMP"}}, "", "UTC USD/MWh 37@07-15T07:00 38@07-15T08:00"},
		"PJM":                          {"datetime_beginning_utc,datetime_beginning_ept,pnode_id,pnode_name,system_energy_price_da,total_lmp_da\n7/5/2026 4:00:00 AM,7/5/2026 12:00:00 AM,51301,PSEG,30.1,31.5\n", source{}, "", "UTC USD/MWh 31.5@07-05T04:00"},
		"NYISO, the day before":        {nyiso + "\"07/05/2026 00:00\",\"N.Y.C.\",61761,20,1\n\"07/05/2026 01:00\",\"N.Y.C.\",61761,21,1\n", source{Column: "lbmp"}, "", "America/New_York USD/MWh 20@07-05T04:00 21@07-05T05:00"},
		"NYISO, every five minutes":    {nyiso + "\"07/05/2026 00:05:00\",\"N.Y.C.\",61761,20,1\n\"07/05/2026 00:10:00\",\"N.Y.C.\",61761,21,1\n", source{Column: "lbmp"}, "", "America/New_York USD/MWh 20@07-05T04:00 21@07-05T04:05"},
		"AEMO, midnight":               {"REGION,SETTLEMENTDATE,TOTALDEMAND,RRP,PERIODTYPE\nSA1,2026/10/01 23:55:00,1320,101,TRADE\nSA1,2026/10/01 24:00:00,1299,-119.62,TRADE\n", source{}, "", "Australia/Brisbane AUD/MWh 101@10-01T13:50 -119.62@10-01T13:55"},
		"ATS":                          {"Дата;Час;Цена, руб./МВт∙ч\n15.07.2026;0;1 250,75\n15.07.2026;23;980,00\n", source{Zone: "Europe/Moscow"}, "", "Europe/Moscow RUB/MWh 1250.75@07-14T21:00 980.00@07-15T20:00"},
		"CoinGecko":                    {chart, source{}, "", "f: cannot tell which of 2 columns > column: prices"},
		"CoinGecko, one list":          {chart, source{Column: "prices"}, "", "UTC 91000.5@12-01T00:00 91001.5@12-02T00:00"},
		"Binance":                      {`[[1796083200000,"90000.1","95000.2","89000.3","91000.5","123.4",1796169599999,"1",2,"3","4","0"]]`, source{Column: "close"}, "", "UTC 91000.5@12-01T00:00"},
		"Coinbase":                     {`[[1784070000,90000.5,91000,90500,90800.25,12.5],[1784066400,89000.5,91500,89500,90500,22.5]]`, source{Column: "close"}, "", "UTC 90500@07-14T22:00 90800.25@07-14T23:00"},
		"mempool.space":                {`{"hashrates":[{"timestamp":1784066400,"avgHashrate":9e20}],"difficulty":[{"time":1784066400,"height":900000,"difficulty":130000000000000,"adjustment":1.01}]}`, source{Column: "difficulty"}, "", "UTC difficulty 130000000000000@07-14T22:00"},
		"WhatToMine":                   {wtm, source{Column: "exchange_rate", Where: map[string]string{"tag": "BTC"}}, "", "UTC 91000.5@07-14T22:00"},
		"WhatToMine, all coins":        {wtm, source{Column: "exchange_rate"}, "", "there are several rows > where: {name: Bitcoin}"},
		"YAML":                         {"# prices\nunit: EUR/MWh\nvalues:\n  - {time: 2026-07-15T00:00:00Z, price: 41.5}\n", source{}, "", "UTC EUR/MWh 41.5@07-15T00:00"},
		"spreadsheet, groups of names": {";Germany;;France;\nDate (Europe/Paris);Price EUR/MWh;Volume MWh;Price EUR/MWh;Volume MWh\n15.07.2026 00:00;40,5;100;41,5;200\n", source{Column: "France Price"}, "", "Europe/Paris EUR/MWh 41.5@07-14T22:00"},
		"spreadsheet, days as numbers": {"Zeit;EUR/MWh\n46218;40,5\n46218,0416666667;41,5\n", source{Zone: "Europe/Berlin"}, "", "Europe/Berlin EUR/MWh 40.5@07-14T22:00 41.5@07-14T23:00"},
		"spreadsheet, American":        {"Time,Price USD/MWh\n7/15/26 12:00 AM,$40.50\n7/15/26 1:00 AM,\"$1,041.50\"\n7/15/26 2:00 AM,($12.50)\n", source{Zone: "America/Chicago"}, "", "America/Chicago USD/MWh 40.50@07-15T05:00 1041.50@07-15T06:00 -12.50@07-15T07:00"},
		"spreadsheet, sum below":       {"time (Europe/Berlin);EUR/MWh\n2026-07-15 00:00;40,50\n2026-07-15 01:00;41,50 €\nSumme;82,00\n", source{}, "", "Europe/Berlin EUR/MWh 40.50@07-14T22:00 41.50@07-14T23:00"},
		"title of two fields":          {"Day-ahead prices;Germany\nDownloaded;15.07.2026\n\ntime (Europe/Berlin);EUR/MWh;volume MWh\n2026-07-15 00:00;40,5;100\n2026-07-15 23:00;63,5;100\n", source{}, "", "Europe/Berlin EUR/MWh 40.5@07-14T22:00 63.5@07-15T21:00"},
		"Windows-1251":                 {"\xc4\xe0\xf2\xe0;\xf0\xf3\xe1./\xcc\xc2\xf2\xb7\xf7\n15.07.2026;1250,5\n", source{Zone: "Europe/Moscow"}, "", "Europe/Moscow RUB/MWh 1250.5@07-14T21:00"},
		"25 hours, counted":            {"Date;Hour;Price EUR/MWh\n25.10.2026;2;2\n25.10.2026;3;3\n25.10.2026;4;4\n25.10.2026;25;25\n", source{Zone: "Europe/Berlin"}, "", "Europe/Berlin EUR/MWh 2@10-24T23:00 3@10-25T00:00 4@10-25T01:00 25@10-25T22:00"},
		"25 hours, 3A and 3B":          {"Date;Hour;Price EUR/MWh\n25.10.2026;3A;3\n25.10.2026;3B;4\n25.10.2026;4;5\n25.10.2026;24;6\n", source{Zone: "Europe/Berlin"}, "", "Europe/Berlin EUR/MWh 3@10-25T00:00 4@10-25T01:00 5@10-25T02:00 6@10-25T22:00"},
		"23 hours, counted":            {"Date;Hour;Price EUR/MWh\n28.03.2026;24;1\n29.03.2026;2;2\n29.03.2026;3;3\n29.03.2026;23;23\n", source{Zone: "Europe/Berlin"}, "", "Europe/Berlin EUR/MWh 1@03-28T22:00 2@03-29T00:00 3@03-29T01:00 23@03-29T21:00"},
		"part of such a day":           {"Date;Hour;Price EUR/MWh\n24.10.2026;24;1\n25.10.2026;10;2\n25.10.2026;11;3\n", source{Zone: "Europe/Berlin"}, "", "f:3: the clocks change on this day > hours: counted"},
		"part of such a day, told":     {"Date;Hour;Price EUR/MWh\n24.10.2026;24;1\n25.10.2026;10;2\n", source{Zone: "Europe/Berlin", Hours: "clock"}, "", "Europe/Berlin EUR/MWh 1@10-24T21:00 2@10-25T08:00"},
		"half hours by number":         {"settlementDate,settlementPeriod,price GBP/MWh\n2026-07-15,1,10\n2026-07-15,2,11\n2026-07-15,48,12\n", source{Zone: "Europe/London"}, "", "Europe/London GBP/MWh 10@07-14T23:00 11@07-14T23:30 12@07-15T22:30"},
		"part of a day, by clock":      {"Date (UTC);Hour;EUR/MWh\n15.07.2026;10:00;10,5\n15.07.2026;11:00;11,5\n", source{}, "", "UTC EUR/MWh 10.5@07-15T10:00 11.5@07-15T11:00"},
		"part of a day, by number":     {"Date (UTC);Hour;EUR/MWh\n15.07.2026;10;10,5\n15.07.2026;11;11,5\n", source{}, "", "f:2: cannot tell whether hour 11 begins or ends at 11:00 > times: start"},
		"part of a day, told":          {"Date (UTC);Hour;EUR/MWh\n15.07.2026;10;10,5\n15.07.2026;11;11,5\n", source{Times: "end"}, "", "UTC EUR/MWh 10.5@07-15T09:00 11.5@07-15T10:00"},

		"no zone":             {"time;EUR/MWh\n2026-07-15 00:00;40,5\n", source{}, "", `f:2: "2026-07-15 00:00" has no time zone > zone: Europe/Berlin`},
		"a zone of two":       {"time (CST);EUR/MWh\n2026-07-15 00:00;40,5\n", source{}, "", `"CST" is ambiguous > zone: `},
		"a zone misspelt":     {"time (Europe/Berln);EUR/MWh\n2026-07-15 00:00;40,5\n", source{}, "", `"Europe/Berln" is no zone that is known > zone: `},
		"another zone":        {"time (CET/CEST);EUR/MWh\n2026-07-15 00:00;40,5\n", source{Zone: "UTC"}, "", `is in Europe/Brussels, not in UTC`},
		"an unknown currency": {"time (UTC);QQQ/MWh\n2026-07-15 00:00;40,5\n", source{}, "", `"qqq/mwh" is not a known price unit > correct it`},
		"crowns":              {"time (UTC);kr/kWh\n2026-07-15 00:00;0,55\n", source{}, "", `"kr" is ambiguous: it may be SEK, NOK, DKK, ISK > unit: SEK/kWh`},
		"crowns, told":        {"time (UTC);kr/kWh\n2026-07-15 00:00;0,55\n", source{}, "NOK/MWh", "UTC NOK/MWh 550@07-15T00:00"},
		"a thousand or one":   {"time (UTC);EUR/MWh\n2026-07-15 00:00;1.234\n", source{}, "", `"1.234" has a thousands separator > decimal: comma`},
		"a lost mark":         {"time (UTC),EUR/MWh\n2026-07-15 00:00,40.5\n2026-07-15 01:00,41500\n2026-07-15 02:00,42.5\n", source{}, "", "41500 at 2026-07-15T01:00:00Z is next to 40.5 > gate: {max: 41500}"},
		"nearly free":         {"time (UTC),EUR/MWh\n2026-07-15 00:00,80\n2026-07-15 01:00,0.01\n2026-07-15 02:00,90\n", source{}, "", "UTC EUR/MWh 80@07-15T00:00 0.01@07-15T01:00 90@07-15T02:00"},
		"unquoted commas":     {"time (UTC),EUR/MWh\n2026-07-15 00:00,40,5\n", source{}, "", "f:2 has 3 fields, but the header has 2 > semicolons"},
		"an Excel workbook":   {"\xd0\xcf\x11\xe0\xa1", source{}, "", "f is an old Excel workbook, or one with a password: save it as .xlsx"},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := readSeries("f", []byte(tt.text), Options{FeedSource: tt.ask, Unit: tt.unit})
			if err != nil {
				text, next, _ := strings.Cut(tt.want, " > ")
				if !strings.Contains(err.Error(), text) || !strings.Contains(workload.NextOf(err), next) {
					t.Fatalf("%v, next %q; want %s", err, workload.NextOf(err), tt.want)
				}
				return
			}
			got := []string{s.Zone}
			if s.Unit != "" {
				got = append(got, s.Unit)
			}
			for _, p := range s.Points {
				got = append(got, fmt.Sprintf("%s@%s", p.Value, p.At.Time().UTC().Format("01-02T15:04")))
			}
			if strings.Join(got, " ") != tt.want {
				t.Fatalf("%s, want %s", strings.Join(got, " "), tt.want)
			}
		})
	}
}
