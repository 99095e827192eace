package tabular

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func instant(text string) workload.Instant {
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		panic(err)
	}
	return workload.InstantOf(t)
}

// columnOptions selects a column, at a site in UTC.
func columnOptions(column string) Options {
	return Options{FeedSource: config.FeedSource{Column: column}, SiteZone: "UTC"}
}

func TestReadCSV(t *testing.T) {
	for name, tt := range map[string]struct{ text, column, want, err string }{
		"one column":       {"time,usd\n2026-01-01T00,1.5\n2026-01-01T01,2\n", "", "1.5@0 2@3600", ""},
		"named":            {"time,a,b\n2026-01-01,1,2\n", "b", "2@0", ""},
		"gap":              {"time,a\n2026-01-01T00,1\n2026-01-01T01,\n2026-01-01T02,3\n", "", "1@0 3@7200", ""},
		"unix seconds":     {"time,a\n1767225600,1\n", "", "1@0", ""},
		"offset":           {"time,a\n2026-01-01T01:00:00+01:00,1\n", "", "1@0", ""},
		"choose":           {"time,a,b\n2026-01-01,1,2\n", "", "", "which of 2 columns"},
		"the time itself":  {"time,a\n2026-01-01,1\n", "time", "", "no column"},
		"one field":        {"time\n", "", "", "no line has two columns"},
		"titles":           {"Prices\n\nof the day;;\ntime;a;b\n2026-01-01;1,5;2\n", "a", "1.5@0", ""},
		"separator named":  {"sep=;\ntime;a\n2026-01-01;1,5\n", "", "1.5@0", ""},
		"index of pandas":  {",a\n2026-01-01,1\n", "", "1@0", ""},
		"blank lines":      {"time,a\n2026-01-01,1\n  \n\n2026-01-02,2\n ", "", "1@0 2@86400", ""},
		"digits alone":     {"time,a\n2026010102,1\n202601010315,2\n20260102,3\n", "", "1@7200 2@11700 3@86400", ""},
		"old line ends":    {"time,a\r2026-01-01,1\r", "", "1@0", ""},
		"names of months":  {"time,a\n1 Jan 2026,1\n02-Jan-2026 01:00,2\n", "", "1@0 2@90000", ""},
		"days as numbers":  {"time,a\n46023,1\n46023.5,2\n", "", "1@0 2@43200", ""},
		"no header":        {"", "", "", "two columns"},
		"not a number":     {"time,a\n2026-01-01,NaN\n", "", "", ":2:"},
		"infinite":         {"time,a\n2026-01-01,1e999\n", "", "", ":2:"},
		"backwards":        {"time,a\n2026-01-02,1\n2026-01-01,1\n2026-01-03,1\n", "", "", "f.csv:3: times are not in ascending order"},
		"twice":            {"time,a\n2026-01-01,1\n2026-01-01,2\n", "", "", "f.csv:3: times are not in ascending order"},
		"no time":          {"time,a\nyesterday,1\n", "", "", "not a time"},
		"too few":          {"time,a\n2026-01-01\n", "", "", "fields"},
		"broken quote":     {"time,a\n\"2026-01-01,1\n", "", "", "quote"},
		"bare quote first": {"time,a\nx\"y,1\n", "", "", "quote"},
		"empty":            {"time,a\n", "", "", "empty"},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := readSeries("f.csv", []byte(tt.text), columnOptions(tt.column))
			checkPoints(t, s, err, tt.want, tt.err)
		})
	}
}

func TestReadJSON(t *testing.T) {
	for name, tt := range map[string]struct{ text, column, want, err string }{
		"one":       {`[{"time":"2026-01-01","usd":1.50},{"time":"2026-01-02","usd":"2"}]`, "", "1.50@0 2@86400", ""},
		"named":     {`[{"at":1767225600,"a":1,"b":2}]`, "b", "2@0", ""},
		"null":      {`[{"time":"2026-01-01","a":1},{"time":"2026-01-02","a":null}]`, "a", "1@0", ""},
		"no time":   {`[{"a":1,"b":2}]`, "a", "", "f.json: has no array of objects with a time"},
		"no column": {`[{"time":"2026-01-01","a":1}]`, "b", "", `no column "b"`},
		"object":    {`{"a":1}`, "", "", "array"},
		"nested":    {`[{"time":"2026-01-01","a":{"b":1}}]`, "", "1@0", ""},
		"cut":       {"[{\"time\":\"2026-01-01\",\n\"a\":1}", "", "", "f.json:2: not JSON"},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := readSeries("f.json", []byte(tt.text), columnOptions(tt.column))
			checkPoints(t, s, err, tt.want, tt.err)
		})
	}
}

func checkPoints(t *testing.T, s Series, err error, want, wantErr string) {
	t.Helper()
	if wantErr != "" {
		if err == nil || !strings.Contains(err.Error(), wantErr) {
			t.Fatalf("error %v, want one with %q", err, wantErr)
		}
		return
	}
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, p := range s.Points {
		got = append(got, fmt.Sprintf("%s@%d", p.Value, (p.At-instant("2026-01-01T00:00:00Z"))/1000))
	}
	if strings.Join(got, " ") != want {
		t.Fatalf("got %v, want %s", got, want)
	}
}

func FuzzRead(f *testing.F) {
	for _, s := range []string{"time,a\n2026-01-01,1\n", "time,a\nx\"y,1\n", "\"", "a\n", "time,a\n1,1\n2,-2.5\n", "a,b\r\n\"1\n\",2", `[{"time":"2026-01-01","a":1}]`, `[{"time":1,"a":null}]`, `[null]`, `[{}]`, `{`,
		`[{"time":[],"a":{}}]`, `{"prices":[[1796083200000,1]],"b":[[1796083200000,1]]}`, "- {time: 2026-01-01, a: 1}", "Datum;Stunde;EUR/MWh\n25.10.2026;3A;1,5\n25.10.2026;3B;2\n", "PK\x03\x04",
		`<Publication_MarketDocument><TimeSeries><curveType>A03</curveType><Period><timeInterval><start>2026-07-14T22:00Z</start><end>2026-07-15T22:00Z</end></timeInterval><resolution>PT60M</resolution><Point><position>1</position><price.amount>41.5</price.amount></Point></Period></TimeSeries></Publication_MarketDocument>`} {
		f.Add([]byte(s), "a", "Europe/Berlin")
	}
	f.Add(bookOf(f, true, "x", sheetOf("A2:A3", []string{"time", "EUR/MWh"}, []string{"44756~1", "1.5"}, []string{"", "2"})), "", "UTC")
	f.Fuzz(func(t *testing.T, data []byte, column, zone string) {
		s, err := readSeries("f", data, Options{FeedSource: config.FeedSource{Column: column, Zone: zone}, Unit: "EUR/MWh"})
		checkSeries(t, s, err)
	})
}

// checkSeries checks that a series ascends, and that its replay has a value at any time.
func checkSeries(t *testing.T, s Series, err error) {
	if err != nil {
		return
	}
	if len(s.Points) == 0 {
		t.Fatal("an empty series without an error")
	}
	for i := 1; i < len(s.Points); i++ {
		if s.Points[i].At <= s.Points[i-1].At {
			t.Fatal("does not ascend")
		}
	}
	for _, now := range []workload.Instant{0, s.Points[0].At - 1, s.Points[0].At, s.Points[len(s.Points)-1].At + 1} {
		if p, ok := s.At(now, true); !ok || p.At > now {
			t.Fatalf("replayed at %d: %v %v", now, p, ok)
		}
	}
}

func FuzzPart(f *testing.F) {
	f.Add([]byte(`{"data":[{"usd":1.5}]}`), "$.data[0].usd")
	f.Add([]byte(`1`), "")
	f.Add([]byte(`[[1]]`), "$[0][0]")
	f.Add([]byte(`{"":1}`), "$.")
	f.Fuzz(func(t *testing.T, data []byte, path string) {
		_, _ = SelectJSON(string(data), path) // It must return without a panic.
	})
}

func selected(doc, path string) (string, error) {
	text, err := SelectJSON(doc, path)
	if value := scalarText(text); err == nil && value == "" {
		return "", errors.New("no number")
	} else {
		return value, err
	}
}

func TestPart(t *testing.T) {
	doc := `{"data":[{"usd":1.50,"text":"2"}],"n":null,"big":123456789012345678901234567890,"a.b":3}`
	for path, want := range map[string]string{"$.data[0].usd": "1.50", ".data[0].text": "2", "$.big": "123456789012345678901234567890", "$.data[-1].usd": "1.50", `$["a.b"]`: "3"} {
		if got, err := selected(doc, path); err != nil || got != want {
			t.Errorf("%s: %q %v", path, got, err)
		}
	}
	for _, path := range []string{"", "$.n", "$.data", "$.data[1]", "$.data[-2]", "$.data[0", "$.data[x]", "$.none", "$x", "$.data.usd"} {
		if got, err := selected(doc, path); err == nil {
			t.Errorf("%s gives %q", path, got)
		}
	}
}

// A replayed series keeps the hour of the day, whatever the time zones do, holds
// the value in force, and begins anew.
func TestReplayKeepsTheHour(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		first := instant("2025-03-01T00:00:00Z") + workload.Instant(rapid.IntRange(0, 23).Draw(rt, "hour"))*workload.HourMillis
		var s Series
		for h := range rapid.IntRange(1, 24*40).Draw(rt, "hours") {
			p := first + workload.Instant(h)*workload.HourMillis
			s.Points = append(s.Points, Point{At: p, Value: fmt.Sprint(p.Time().Hour())})
		}
		now := workload.Instant(rapid.Int64Range(0, 4e12).Draw(rt, "now"))
		p, ok := s.At(now, true)
		if !ok || p.At > now {
			rt.Fatalf("%v %v", p, ok)
		}
		if got := fmt.Sprint(p.At.Time().Hour()); got != p.Value {
			rt.Fatalf("the value of hour %s is in force from hour %s on", p.Value, got)
		}
		if now >= first && now < first+workload.Instant(len(s.Points))*workload.HourMillis {
			if q, _ := s.At(now, false); q != p {
				rt.Fatalf("within the record: %v, replayed %v", q, p)
			}
		}
		if again, _ := s.At(now+s.Span(), true); again.Value != p.Value {
			rt.Fatalf("a span later: %v, was %v", again, p)
		}
	})
}

func TestBeforeTheBeginning(t *testing.T) {
	s := Series{Points: []Point{{At: day, Value: "1"}, {At: day + workload.HourMillis, Value: "2"}}}
	if _, ok := s.At(day-1, false); ok {
		t.Error("a record has no value before it begins")
	}
	if p, ok := s.At(0, true); !ok || p.Value != "1" || p.At != 0 {
		t.Errorf("a whole span before: %v %v", p, ok)
	}
}

func TestLongFileIsRefused(t *testing.T) {
	if data, err := ReadLimited(strings.NewReader("time,a\n2026-01-01,12\n"), 19); err == nil {
		t.Fatalf("cut to %q", data)
	}
}

// BenchmarkRead reads ten years of quarter hours, as CSV with local times and as JSON.
func BenchmarkRead(b *testing.B) {
	const n = 10 * 365 * 96
	begin := instant("2016-01-01T00:00:00Z").Time()
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		b.Fatal(err)
	}
	csv, json := []byte("time (Europe/Berlin);EUR/MWh\n"), []byte("[")
	for i := range n {
		t := begin.Add(time.Duration(i) * 15 * time.Minute)
		csv = fmt.Appendf(csv, "%s;%d,%d\n", t.In(berlin).Format("02.01.2006 15:04"), 40+i%50, 10+i%90)
		json = fmt.Appendf(json, `{"time":%q,"price":%d.25},`, t.UTC().Format(time.RFC3339), 40+i%50)
	}
	json[len(json)-1] = ']'
	for name, data := range map[string][]byte{"CSV": csv, "JSON": json} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if s, err := readSeries("f", data, Options{}); err != nil || len(s.Points) != n {
					b.Fatalf("%d points: %v", len(s.Points), err)
				}
			}
		})
	}
}

// readSeries decodes data and parses it as a series.
func readSeries(name string, data []byte, opts Options) (Series, error) {
	text, err := Decode(name, data)
	if err != nil {
		return Series{}, err
	}
	return ParseSeries(name, text, opts)
}
