package tabular

import (
	"errors"
	"fmt"
	"maps"
	"math/big"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

const ordinaryDay = "2026-11-13"

// meterFile is the shape of a utility's export, into which a test writes one day of a known load.
type meterFile struct {
	name, header string
	// row is written for each interval. {<LAYOUT} is its start, {>LAYOUT} its end and {~LAYOUT} its last second.
	// The other placeholders are in fill, and a comma before the brace asks for a decimal comma.
	row         string
	minutes     []int // These are the lengths of the intervals before and after noon.
	newestFirst bool
	asks        string // These are the reader's questions, apart from the zone. The first answer of each is right.
}

var meterFiles = []meterFile{
	{name: "SCE", asks: "unit", header: "Energy Usage Information\n\nDate,Energy Consumption time Period Start,Energy Consumption time Period End,Delivered,Received",
		row: "\"{<01/02/2006} \",\"{<01/02/2006\u00a003:04PM} \",\"{>01/02/2006\u00a003:04PM} \",\"{kWh}\",\"0.125\""},
	{name: "SCE, ranges", header: "Energy consumption time period,Usage(Real energy in kilowatt-hours),Reading quality", row: "{<2006-01-02 15:04:05} to {>2006-01-02 15:04:05},{kWh},"},
	{name: "PG&E", header: "Name,HALL\nAddress,1 W MAIN ST\n\nTYPE,DATE,START TIME,END TIME,IMPORT (kWh),EXPORT (kWh),COST,NOTES", row: "Electric usage,{<2006-01-02,15:04},{~15:04},{kWh},0.10,$0.31,"},
	{name: "ConEd, with gas", header: "TYPE,DATE,START TIME,END TIME,USAGE,UNITS,NOTES",
		row: "Electric usage,{<1/2/2006,15:04},{~15:04},{kWh},kWh,\nNatural gas usage,{<1/2/2006,15:04},{~15:04},0.4,therms,"},
	{name: "SDG&E, saved by Excel", header: "Interval UOM,Minute(s),,,,,\nReading Start,1/1/2026 00:00,,,,,\nReading End,12/31/2026 23:45,,,,,\nTotal Usage,817.4,,,,,\nUOM,kWh,,,,,\nMeter Number,Date,Start Time,Duration,Consumption,Generation,Net",
		row: "0555,{<1/2/2006,3:04 PM},{minutes},{kWh},0.5,1.5", minutes: []int{60, 15}},
	{name: "Smart Meter Texas", header: "ESIID,USAGE_DATE,REVISION_DATE,USAGE_START_TIME,USAGE_END_TIME,USAGE_KWH,ESTIMATED_ACTUAL,CONSUMPTION_SURPLUSGENERATION",
		row: "'1040,{<01/02/2006},12/14/2026 07:40:29,{<15:04},{>15:04},{kWh},A,Consumption\n'1040,{<01/02/2006},12/14/2026 07:40:29,{<15:04},{>15:04},0.2,A,Surplus Generation"},
	{name: "Fluvius", header: "Van (datum);Van (tijdstip);Tot (datum);Tot (tijdstip);EAN-code;Meter;Register;Volume;Eenheid",
		row: `{<02-01-2006;15:04:05};{>02-01-2006;15:04:05};="541400000000000007";1S;Afname {tariff};{kWh,};kWh` + "\n" + `{<02-01-2006;15:04:05};{>02-01-2006;15:04:05};="541400000000000007";1S;Injectie {tariff};0,125;kWh`},
	{name: "Enedis", header: "Identifiant PRM;Date de debut;Date de fin;Grandeur metier;Unite;Pas en minutes\n00000000000007;01/01/2026;31/12/2026;Consommation;W;\nHorodate;Valeur",
		row: "{>2006-01-02T15:04:05Z07:00};{W}", minutes: []int{30, 10}},
	{name: "Enedis, saved by Excel", header: "Identifiant PRM;Type de donnees;Date de fin;Unite\n7;Courbe de charge;31/12/2026;W\nHorodate;Valeur;;", row: "{>2006-01-02T15:04:05Z07:00};{W};;"},
	{name: "Enedis, business", header: "Identifiant PRM;Date de début;Date de fin;Grandeur physique;Unité;Horodate;Valeur;Pas", minutes: []int{10, 5},
		row: "30000000000007;2026-01-01 00:00:00;2027-01-01 00:00:00;PA;W;{>2006-01-02 15:04:05};{W};PT{minutes}M\n30000000000007;2026-01-01 00:00:00;2027-01-01 00:00:00;PRI;VAr;{>2006-01-02 15:04:05};7;PT{minutes}M"},
	{name: "ESB Networks", header: "MPRN,Meter Serial Number,Read Value,Read Type,Read Date and End Time", minutes: []int{30}, newestFirst: true,
		row: "1007,31,{kW},Active Import Interval (kW),{>02-01-2006 15:04}\n1007,31,0.5,Active Export Interval (kW),{>02-01-2006 15:04}"},
	{name: "Octopus", header: "Consumption (kwh), Estimated Cost Inc. Tax (p), Start, End", row: "{kWh}, 12.5, {<2006-01-02T15:04:05Z07:00}, {>2006-01-02T15:04:05Z07:00}", minutes: []int{30}},
	{name: "Datadis", header: "CUPS;Fecha;Hora;Consumo_kWh;Metodo_obtencion", row: "ES007;{<02/01/2006};{n};{kWh,};R", minutes: []int{60}},
	{name: "e-distribución", asks: "column", header: "CUPS;Fecha;Hora;AE_kWh;AS_KWh;AE_AUTOCONS_kWh", row: "ES007;{<02/01/2006};{n};{kWh,};0,1;0,2", minutes: []int{60}},
	{name: "Elhub", header: "Fra;Til;Målenavn;Volum;Kvalitet", minutes: []int{60},
		row: "{<02.01.2006 15:04};{>02.01.2006 15:04};KWH 60 Forbruk;{kWh,};Målt\n{<02.01.2006 15:04};{>02.01.2006 15:04};KWH 60 Produksjon;0,5;Målt"},
	{name: "Eloverblik", header: "Målepunkt id;Fra dato;Til dato;Mængde;Måleenhed;Type;", row: "571300000000000007;{<2006-01-02 15.04};{>2006-01-02 15.04};{kWh,};KWH;Tidsserie;", minutes: []int{60, 15}},
	{name: "Fingrid", header: "Mittauspisteen tunnus;Tuotteen tyyppi;Resoluutio;Yksikkötyyppi;Alkuaika;Määrä", row: "643000000000000007;8716867000030;PT15M;kWh;{UTC};{kWh,}"},
	{name: "Hydro-Québec", header: "Contrat;Date et heure;kWh bas;kWh Haut;Code de consommation;Température moyenne (°C)", row: "307;{<2006-01-02 15:04:05};{half,};{half,};R;-4", minutes: []int{60}, newestFirst: true},
	{name: "Netz NÖ", header: "Messzeitpunkt;Verbrauch (kWh);Qualität;", row: "{>02.01.2006 15:04};{kWh,};L1;"},
	{name: "German load profile", header: "Kunde: Halle 7\nAnschluss: 500 kW\nDatum;Uhrzeit;Wirkleistung [kW];Status;Blindleistung [kvar]", row: "{<02.01.2006};{>15:04};{kW,};W;0,5"},
	{name: "OBIS codes", header: "Datum;Zeit von;Zeit bis;OBIS;Wert;Einheit", row: "{<02.01.2006;15:04};{>15:04};1.29.0;{kWh,};kWh\n{<02.01.2006;15:04};{>15:04};2.29.0;0,5;kWh"},
	{name: "W as a status", asks: "unit", header: "Zeit;Wert;Status", row: "{<02.01.2006 15:04};{kWh,};W"},
	{name: "a peak in the title", asks: "unit", header: "Peak (kW),30\ntime,value", row: "{<2006-01-02 15:04},{kWh}"},
	{name: "a unit for each column", asks: "column", header: "Zeit;Wert;Einheit;Wert;Einheit", row: "{<02.01.2006 15:04};{kW,};kW;0,5;kvar"},
	{name: "a day and an end", header: "Date,End Time,kW", row: "{<2006-01-02},{>15:04},{kW}"},
	{name: "a Dutch time of day", header: "Datum;Tijdstip;kWh", row: "{<02-01-2006;15:04};{kWh,}"},
	{name: "inclusive ends", header: "Interval End,kW", row: "{~2006-01-02 15:04:05},{kW}"},
	{name: "lengths that grow", header: "time,power_w", row: "{<2006-01-02 15:04},{W}", minutes: []int{5, 60}},
	{name: "energy beside power", header: "time,Demand (kW),Usage (kWh),Meter reading (kWh),Price (ct/kWh)", row: "{<2006-01-02 15:04},99,{kWh},5000,12"},
	{name: "units in the cells", header: "time,usage", row: `{<2006-01-02 15:04},"=""{kWh} kWh"""`},
	{name: "a value like a spreadsheet's date", header: "Power (W),time", row: "{W},{<2006-01-02 15:04}"},
	{name: "ends in UTC", asks: "times", header: "time,kW", row: "{end in UTC},{kW}", minutes: []int{60, 15}},
	{name: "a line of units", header: "Datum;Zeit;Bezug;Einspeisung\nTT.MM.JJJJ;hh:mm;kW;kWh", row: "{>02.01.2006;15:04};{kW,};1"},
	{name: "a maximum beside the value", asks: "unit", header: "time,Value,Max demand kW", row: "{<2006-01-02 15:04},{kWh},99"},
	{name: "settlement periods", header: "Meter,Date,Settlement Period,kW", row: "1,{<02/01/2006},{n},{kW}", minutes: []int{30}},
	{name: "a meter for each direction", asks: "where", header: "Meter,Flow,time,kWh", row: "1,D,{<2006-01-02 15:04},{kWh}\n2,R,{<2006-01-02 15:04},1"},
	{name: "unknown words for day and night", asks: "where", header: "time,Kind,kWh", row: "{<2006-01-02 15:04},In {tariff},{kWh}\n{<2006-01-02 15:04},Out {tariff},1"},
	{name: "two meters", header: "Meter,Site,time,kWh", row: "1,Production hall,{<2006-01-02 15:04},{half}\n2,Office,{<2006-01-02 15:04},{half}"},
	{name: "two registers", header: "time,Tarif,kWh", row: "{<2006-01-02 15:04},HT,{half}\n{<2006-01-02 15:04},NT,{half}"},
	{name: "registers and their sum", asks: "column", header: "time,Day kWh,Night kWh,Total kWh", row: "{<2006-01-02 15:04},{half},{half},{kWh}"},
	{name: "meters and their sum", asks: "where", header: "time,meter,kWh", row: "{<2006-01-02 15:04},A,{half}\n{<2006-01-02 15:04},Total,{kWh}"},
	{name: "numbered channels", asks: "where", header: "time,Channel,kWh", row: "{<2006-01-02 15:04},1,{kWh}\n{<2006-01-02 15:04},2,{kWh}"},
	{name: "a running total", header: "Zeit;Zählerstand (kWh)\n{<02.01.2006 15:04};{total,}", row: "{>02.01.2006 15:04};{total,}"},
	{name: "an unnamed total", asks: "values", header: "time,kWh\n{<2006-01-02 15:04},{total}", row: "{>2006-01-02 15:04},{total}"},
}

var placeholder = regexp.MustCompile(`\{[^}]*\}`)

func midnight(day string) time.Time {
	zone, _ := LoadZone("Europe/Berlin")
	at, _ := time.ParseInLocation(time.DateOnly, day, zone)
	return at
}

// kilowattsAt is the load, which differs from each hour to the next.
func kilowattsAt(at time.Time) int64 { return 12 * (1 + at.Unix()/3600%5) }

func fill(text string, from, to time.Time, n int, total float64) string {
	kw := float64(kilowattsAt(from))
	kwh := kw * to.Sub(from).Hours()
	words := map[string]string{"n": fmt.Sprint(n), "minutes": fmt.Sprint(to.Sub(from).Minutes()), "W": fmt.Sprint(kw * 1000),
		"UTC": from.UTC().Format(time.RFC3339), "end in UTC": to.UTC().Format(time.RFC3339), "tariff": []string{"Nacht", "Dag", "Nacht"}[from.Hour()/8]}
	for name, v := range map[string]float64{"kW": kw, "kWh": kwh, "half": kwh / 2, "total": total} {
		words[name] = fmt.Sprintf("%.2f", v)
		words[name+","] = strings.Replace(words[name], ".", ",", 1)
	}
	return placeholder.ReplaceAllStringFunc(text, func(p string) string {
		if at, isTime := map[byte]time.Time{'<': from, '>': to, '~': to.Add(-time.Second)}[p[1]]; isTime {
			return at.Format(p[2 : len(p)-1])
		}
		return words[p[1:len(p)-1]]
	}) + "\n"
}

// write returns the file for a day, without the intervals of the given numbers.
func (f meterFile) write(day string, without ...int) string {
	start, total := midnight(day), 51000.0
	header := fill(f.header, start, start, 0, total)
	var rows []string
	for from, n := start, 1; from.Day() == start.Day(); n++ {
		minutes := 15
		if len(f.minutes) > 0 {
			minutes = f.minutes[from.Hour()/12%len(f.minutes)]
		}
		to := from.Add(time.Duration(minutes) * time.Minute)
		total += float64(kilowattsAt(from)) * to.Sub(from).Hours()
		if !slices.Contains(without, n) {
			rows = append(rows, fill(f.row, from, to, n, total))
		}
		from = to
	}
	if f.newestFirst {
		slices.Reverse(rows)
	}
	return header + strings.Join(rows, "")
}

// followAdvice reads a file, and takes the first answer that each question offers.
func followAdvice(text string, opts MeterOptions) (meters []Meter, notes, asked []string, err error) {
	for range 8 {
		meters, notes, err = parseMeters("f", Text{Body: text}, opts)
		q, isQuestion := errors.AsType[question](err)
		if !isQuestion {
			break
		}
		asked = append(asked, q.key)
		switch answer := Cell(q.values, 0); q.key {
		case "column":
			opts.Columns = []string{answer}
		case "where":
			opts.Where = map[string][]string{}
			for _, pair := range q.values {
				column, value, _ := strings.Cut(pair, "=")
				opts.Where[column] = append(opts.Where[column], value)
			}
		default:
			*map[string]*string{"unit": &opts.Unit, "values": &opts.Values, "zone": &opts.Zone, "times": &opts.Times, "hours": &opts.Hours, "dates": &opts.Dates, "decimal": &opts.Decimal}[q.key] = answer
		}
	}
	return meters, notes, asked, err
}

func kilowattHours(meters ...Meter) string {
	sum := new(big.Rat)
	for _, m := range meters {
		for _, r := range m.Readings {
			sum.Add(sum, r.WattHours)
		}
	}
	return sum.Quo(sum, big.NewRat(1000, 1)).FloatString(3)
}

// Every shape gives the load of every hour, also on the days when the clocks change.
func TestMeterFilesGiveTheLoad(t *testing.T) {
	for _, f := range meterFiles {
		for _, day := range []string{ordinaryDay, "2026-03-29", "2026-10-25"} {
			meters, _, asked, err := followAdvice(f.write(day), MeterOptions{Zone: "Europe/Berlin"})
			if strings.Contains(f.row, "{n}") && day == "2026-03-29" { // This day alone has no hour 24.
				asked = slices.DeleteFunc(asked, func(key string) bool { return key == "times" })
			}
			if got := strings.Join(asked, " "); err != nil || got != f.asks {
				t.Errorf("%s, %s: got the questions %q and error %v, want %q", f.name, day, got, err, f.asks)
				continue
			}
			got, want := map[int]float64{}, map[int]float64{}
			start := midnight(day)
			for at := start; at.Day() == start.Day(); at = at.Add(time.Hour) {
				want[len(want)] = float64(1000 * kilowattsAt(at))
			}
			for _, m := range meters {
				for _, r := range m.Readings {
					wattHours, _ := r.WattHours.Float64()
					got[int(r.From.Time().Unix()/3600-start.Unix()/3600)] += wattHours
				}
				if gaps := m.Gaps(); gaps != nil {
					t.Errorf("%s, %s: got the gaps %v, want none", f.name, day, gaps)
				}
			}
			if !maps.Equal(got, want) {
				t.Errorf("%s, %s: got %v Wh by hour, want %v", f.name, day, got, want)
			}
		}
	}
}

// Missing rows leave gaps, and change no other reading.
func TestGapsChangeNoOtherReading(t *testing.T) {
	for _, f := range meterFiles {
		if strings.Contains(f.row, "{total") {
			continue
		}
		whole, _, _, _ := followAdvice(f.write(ordinaryDay), MeterOptions{})
		for _, without := range [][]int{{2}, {5, 7}, {17, 18, 19}} {
			got, _, _, err := followAdvice(f.write(ordinaryDay, without...), MeterOptions{})
			if err != nil || len(whole) == 0 {
				t.Errorf("%s without %v: got error %v, want readings", f.name, without, err)
				continue
			}
			want := slices.Clone(whole[0].Readings)
			for _, n := range slices.Backward(without) {
				want = slices.Delete(want, n-1, n)
			}
			if fmt.Sprint(got[0].Readings) != fmt.Sprint(want) || got[0].Gaps() == nil {
				t.Errorf("%s without %v: got %s kWh from %d, want %s from %d", f.name, without, kilowattHours(got[0]), got[0].Readings[0].From, kilowattHours(Meter{Readings: want}), want[0].From)
			}
		}
	}
}

// Each case wants the questions and the sum in kWh, or a part of the error. An @ stands for a date.
func TestOddMeterFiles(t *testing.T) {
	for name, c := range map[string]struct {
		text string
		opts MeterOptions
		want string
	}{
		"equal rows without a time of day": {text: "date,kWh\n@,2.5\n@,2.5\n@,2.5\n", want: "f:4: there are several rows"},
		"exports that overlap":             {text: "time,kWh\n@ 00:00,2\n@ 01:00,1\ntime,kWh\n@ 01:00,1\n@ 02:00,4\nTotal,7\n", want: "[] 7.000"},
		"a corrected row":                  {text: "time,kWh,Status\n@ 00:00,2,E\n@ 00:00,3,A\n", want: "f:3: there are several rows"},
		"a date only on the first row":     {text: "date,time,kWh\n@,00:00,2\n,01:00,1\n,02:00,1\n", want: `f:3: "" is not a time`},
		"intervals that overlap":           {text: "start,end,kWh\n@ 00:00,@ 01:00,2\n@ 00:15,@ 00:30,1\n", want: "f:3: the interval overlaps"},
		"an error that begins a line":      {text: "kWh,time\n1,@ 00:00\n1,@ 01:00\n#REF!,@ 02:00\n", want: `f:4: "#REF!" is not a number`},
		"a broken first row":               {text: "time,kWh\n<@ 00:00>,1\n@ 01:00,1\n", want: "f:2: the line with"},
		"a column of minutes":              {text: "Date,Hour,Minute,kWh\n@,0,0,1\n@,0,30,1\n", want: "with its time of day"},
		"one row above its total":          {text: "time,kWh\n@ 00:00,2\nTotal,2\n", want: "[] 2.000"},
		"net energy":                       {text: "time,Net kWh\n@ 00:00,2\n@ 01:00,-1\n", want: "[] 2.000"},
		"only negative values":             {text: "time,kWh\n@ 00:00,-2\n@ 01:00,-1\n", want: "no value of"},
		"only export":                      {text: "time,type,kWh\n@ 00:00,Export,2\n", want: "no row contains energy consumption"},
		"the grid's view":                  {text: "time,Received from grid kWh,Delivered to grid kWh\n@ 00:00,2,1\n", want: "[] 2.000"},
		"a unit that changes":              {text: "time,value,unit\n@ 00:00,2,kWh\n@ 01:00,500,Wh\n", want: "[] 2.500"},
		"an answer against the file":       {"time,kW\n@ 00:00,2\n@ 00:30,2\n", MeterOptions{Unit: "kWh"}, "[] 4.000"},
		"a misspelt answer":                {"time,kWh\n@ 00:00,2\n", MeterOptions{Times: "ende"}, "[times] 2.000"},
		"a column named twice":             {"time,A kWh\n@ 00:00,2\n", MeterOptions{Columns: []string{"A", "A kWh"}}, "[] 2.000"},
		"chosen registers":                 {"time,r,kWh\n@ 00:00,a,1\n@ 00:00,b,2\n@ 00:00,c,4\n", MeterOptions{Where: map[string][]string{"r": {"a", "c"}}}, "[] 5.000"},
		"daily peaks":                      {text: "date,kW\n@,2\n2026-11-14,1\n", want: "cannot compute energy"},
		"daily totals by tariff":           {text: "date,1.8.1 kWh,1.8.2 kWh,2.8.0 kWh\n@,100,50,1\n2026-11-14,110,55,9\n", want: "[] 15.000"},
		"a total that is reset":            {"time,kWh\n@ 00:00,900\n@ 01:00,2\n", MeterOptions{Values: "cumulative"}, "f:3: the running total decreases"},
		"a code beside three decimals":     {text: "time;OBIS;kWh\n@ 00:00;1.29.0;2,500\n", want: "[decimal] 2.500"},
		"a placeholder in spring":          {text: "time,kW\n2026-03-29 01:00,2\n2026-03-29 02:00,0\n2026-03-29 03:00,1\n", want: "[] 3.000"},
		"standard time all year":           {text: "time,kW\n2026-03-29 01:00,2\n2026-03-29 02:00,4\n2026-03-29 03:00,1\n", want: "[zone] 7.000"},
		"a sorted autumn hour":             {text: "time,kW\n2026-10-25 02:00,2\n2026-10-25 02:00,2\n2026-10-25 02:30,2\n2026-10-25 02:30,2\n", want: "[] 4.000"},
		"an end that shows the date order": {text: "start,end,kW\n03/04/2026 23:30,03/05/2026 00:00,2\n", want: "[] 1.000"},
		"hours in columns":                 {text: "Date,Unit" + forEachHour(",#:00") + ",Total\n@,kW" + strings.Repeat(",2", 24) + ",48\n", want: "[] 48.000"},
	} {
		c.opts.Zone = "Europe/Berlin"
		meters, _, asked, err := followAdvice(strings.ReplaceAll(c.text, "@", ordinaryDay), c.opts)
		got := fmt.Sprint(asked, " ", kilowattHours(meters...))
		if err != nil {
			got = err.Error() + "; " + workload.NextOf(err)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// A column of days must not hide the times of a price either.
func TestPricesBesideAColumnOfDays(t *testing.T) {
	for _, text := range []string{"Date,Start,price\n@,@ 00:00,5\n@,@ 01:00,5\n", "Date,End Time,price\n@,01:00,5\n@,02:00,5\n"} {
		s, err := ParseSeries("f", Text{Body: strings.ReplaceAll(text, "@", ordinaryDay)}, Options{SiteZone: "UTC"})
		want := "time,value\n2026-11-13T00:00:00Z,5\n2026-11-13T01:00:00Z,5\n"
		if got := string(s.CSV()); got != want {
			t.Errorf("%q: got %q and error %v, want %q", text, got, err, want)
		}
	}
}
