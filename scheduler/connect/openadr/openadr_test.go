package openadr

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

var (
	noon = workload.InstantOf(time.Date(2028, 2, 29, 12, 0, 0, 0, time.UTC))
	conf = config.OpenADR{Program: "44", Targets: []string{"north", "12345678"}, Levels: []int64{800, 300}, Ignore: []string{"alert_wind", "KVAR"}}
)

const inKW = `"payloadDescriptors": [{"payloadType": "IMPORT_CAPACITY_LIMIT", "units": "KW"}]`

// event has one interval for each payload; a payload may begin with more of its interval.
func event(id, more string, payloads ...string) string {
	for i, p := range payloads {
		own, p, found := strings.Cut(p, "|")
		if !found {
			own, p = "", own
		}
		kind, values, _ := strings.Cut(p, " ")
		if kind == "LIMIT" {
			kind = importLimit
		}
		payloads[i] = fmt.Sprintf(`{"id": %d, %s "payloads": [{"type": %q, "values": [%s]}]}`, i, own, kind, values)
	}
	return fmt.Sprintf(`{"id": %q, "objectType": "EVENT", "programID": "44", %s "intervals": [%s]}`, id, more, strings.Join(payloads, ","))
}

func at(start, duration string) string {
	if len(start) == len("12:00") {
		start = "2028-02-29T" + start + ":00Z"
	}
	return fmt.Sprintf(`"intervalPeriod": {"start": %q, "duration": %q},`, start, duration)
}

// told lists the limits that are not over, and the notices.
func told(limits []Limit, unread []Notice) string {
	clock := func(at workload.Instant) string {
		if at == 0 {
			return ""
		}
		return strings.TrimPrefix(at.Time().UTC().Format("02T15:04"), "29T")
	}
	var out []string
	for _, l := range limits {
		if l.Until == 0 || l.Until > noon {
			out = append(out, fmt.Sprintf("%s %s-%s %d", l.Event, clock(l.From), clock(l.Until), l.Watts))
		}
	}
	for _, u := range unread {
		out = append(out, u.Event+": "+u.Err.Error())
	}
	return strings.Join(out, ", ")
}

var cases = []struct {
	name   string
	events []string
	want   string
}{
	{"intervals follow each other", []string{event("a", at("13:00", "PT30M")+inKW+",", "LIMIT 1.5", "LIMIT 1.5", "LIMIT 0")}, "a 13:00-14:00 1500, a 14:00-14:30 0"},
	{"an interval has its own period", []string{event("a", at("13:00", "PT1H"), "SIMPLE 1", at("0001-01-01", "PT2H")+"|SIMPLE 2", at("18:00", "PT10M")+"|SIMPLE 3")},
		"a 13:00-14:00 800, a 14:00-16:00 300, a 18:00-18:10 300"},
	{"several values divide an interval", []string{event("a", at("13:00", "PT3H")+inKW+",", "LIMIT 3, 2, 1")}, "a 13:00-14:00 3000, a 14:00-15:00 2000, a 15:00-16:00 1000"},
	{"a start with an offset, and OpenLEADR's durations", []string{event("a", at("2028-02-29T14:00:00.000+01:00", "P0Y0M0DT1H0M0S"), "SIMPLE 1")}, "a 13:00-14:00 800"},
	{"one that runs keeps its start, past intervals go", []string{event("a", at("10:30", "PT1H"), "SIMPLE 1", "SIMPLE 2")}, "a 11:30-12:30 300"},
	{"at once and for good", []string{event("a", at("0001-01-01T00:00:00", "P9999Y"), "SIMPLE 2")}, "a - 300"},
	{"cancelled", []string{event("a", at("0001-01-01", "PT0S"), "SIMPLE 2")}, ""},
	{"level 0 bounds nothing", []string{event("a", at("13:00", "PT1H"), "SIMPLE 0")}, ""},
	{"priority goes before the lower bound", []string{event("a", at("13:00", "PT3H"), "SIMPLE 2"), event("b", `"priority": 0,`+at("14:00", "PT1H"), "SIMPLE 0")}, "a 13:00-14:00 300, a 15:00-16:00 300"},
	{"of equals the lower bound", []string{event("a", at("13:00", "PT2H"), "SIMPLE 1"), event("b", at("14:00", "PT2H"), "SIMPLE 2")}, "a 13:00-14:00 800, b 14:00-16:00 300"},
	{"a duration repeats", []string{event("a", `"duration": "P9999Y",`+at("2020-01-01T18:00:00Z", "PT12H"), "SIMPLE 1", "SIMPLE 0")}, "a 18:00-01T06:00 800, a 01T18:00-02T06:00 800"},
	{"a duration shortens", []string{event("a", `"duration": "PT90M",`+at("13:00", "PT1H"), "SIMPLE 1", "SIMPLE 2", "SIMPLE 1")}, "a 13:00-14:00 800, a 14:00-14:30 300"},
	{"targets of both versions", []string{event("a", `"targets": ["south"],`+at("13:00", "PT1H"), "SIMPLE 1"), event("b", `"targets": ["north"],`+at("14:00", "PT1H"), "SIMPLE 1"),
		event("c", `"targets": [{"type": "GROUP", "values": ["north"]}],`+at("15:00", "PT1H"), "SIMPLE 1"), event("d", `"targets": [{"type": "GROUP", "values": ["south"]}],`+at("16:00", "PT1H"), "SIMPLE 1")},
		"b 14:00-15:00 800, c 15:00-16:00 800"},
	{"other spellings", []string{event("a", `"targets": ["North "],`+at("2028-02-29 14:00:00+0100", "PT1H"), "simple 1"),
		event("b", `"targets": [{"type": "RESOURCE_NAME", "values": [12345678]}],`+at("15:00", "PT1H"), "SIMPLE 1")}, "a 13:00-14:00 800, b 15:00-16:00 800"},
	{"a call without a bound is told until it is over", []string{event("a", at("13:00", "PT1H"), "DISPATCH_SETPOINT_RELATIVE -50"), event("b", at("09:00", "PT1H"), `ALERT_GRID_EMERGENCY "x"`),
		event("c", at("14:00", "PT1H"), "SIMPLE 1", `ALERT_GRID_EMERGENCY "x"`)}, `c 14:00-15:00 800, a: it says DISPATCH_SETPOINT_RELATIVE "-50", which names no highest draw, c: it says ALERT_GRID_EMERGENCY "x", which names no highest draw`},
	{"an unknown payload is told", []string{event("a", at("13:00", "PT1H"), "FLEX 5")}, `a: it says FLEX "5", which names no highest draw`},
	{"an ignored one is not", []string{event("a", at("13:00", "PT1H"), `ALERT_WIND "x"`)}, ""},
	{"an export limit is told only alone", []string{event("a", at("13:00", "PT1H")+inKW+",", "LIMIT 5", "EXPORT_CAPACITY_LIMIT 1"), event("b", at("13:00", "PT1H"), "EXPORT_CAPACITY_LIMIT 1")},
		`a 13:00-14:00 5000, b: it says EXPORT_CAPACITY_LIMIT "1", which names no highest draw`},
	{"a limit without intervals is told", []string{event("a", at("13:00", "PT1H")+inKW+",")}, "a: it has no intervals"},
	{"a malformed event that is over is not", []string{event("a", `"priority": "high",`+at("09:00", "PT1H"), "SIMPLE 1")}, ""},
	{"a bad value costs only its interval", []string{event("a", at("13:00", "PT1H"), "SIMPLE 1", "SIMPLE 7")}, "a 13:00-14:00 800, a: SIMPLE 7 is none of the levels 0 to 3"},
	{"a bad request for reports costs no limit", []string{event("a", `"reportDescriptors": 3, "createdDateTime": 7,`+at("13:00", "PT1H"), "SIMPLE 1")}, "a 13:00-14:00 800"},
	{"priority lifts no limit of another type", []string{event("a", at("11:00", "PT4H")+inKW+",", "LIMIT 0.5"), event("b", `"priority": 0,`+at("13:00", "PT1H"), "SIMPLE 1", "SIMPLE 0")},
		"a 11:00-15:00 500, b 13:00-14:00 800"},
	{"two types in one event give the lower", []string{event("a", inKW+",", at("13:00", "PT3H")+"|LIMIT 0.5", at("14:00", "PT1H")+"|SIMPLE 2")}, "a 13:00-14:00 500, a 14:00-15:00 300, a 15:00-16:00 500"},
	{"a subscription holds where no limit does", []string{event("a", at("13:00", "PT1H")+inKW+",", "LIMIT 9"),
		event("b", `"priority": 0, "payloadDescriptors": [{"payloadType": "IMPORT_CAPACITY_SUBSCRIPTION", "units": "MW"}],`+at("11:00", "P9999Y"), "IMPORT_CAPACITY_SUBSCRIPTION 0.002")},
		"b 11:00-13:00 2000, a 13:00-14:00 9000, b 14:00- 2000"},
	{"a constant repetition is one limit", []string{event("a", `"duration": "P9999Y",`+at("09:00", "PT1M"), "SIMPLE 1")}, "a 09:00- 800"},
	{"prices are passed over", []string{event("a", "", "PRICE 0.17")}, ""},
	{"no unit", []string{event("a", at("13:00", "PT1H"), "LIMIT 5")}, `a: IMPORT_CAPACITY_LIMIT has the unit "", not KW`},
	{"no start", []string{event("a", "", "SIMPLE 1")}, "a: it has no start"},
	{"no zone", []string{event("a", at("2028-02-29T13:00:00", "PT1H"), "SIMPLE 1")}, `a: its start "2028-02-29T13:00:00" is no instant with a zone`},
	{"no time", []string{event("a", at("13:00", "PT0S"), "SIMPLE 1")}, "a: an interval lasts no time, which may also mean for good"},
	{"no time, since a while", []string{event("a", at("11:00", "PT0S"), "SIMPLE 1")}, "a: an interval lasts no time, which may also mean for good"},
	{"at once for an hour", []string{event("a", at("0001-01-01", "PT1H"), "SIMPLE 1")}, "a: it begins at once and has a duration, so its end is unknown"},
	{"a bad event hides no good one", []string{event("a", at("13:00", "1h"), "SIMPLE 1"), event("b", at("13:00", "PT1H"), "SIMPLE 1"), event("c", at("13:00", "PT1H")+inKW+",", "LIMIT -4")},
		`b 13:00-14:00 800, a: its duration "1h" is not of the form PT1H30M, c: IMPORT_CAPACITY_LIMIT has the value "-4"`},
}

func parse(t testing.TB, texts ...string) (events []Event) {
	t.Helper()
	if err := json.Unmarshal([]byte("["+strings.Join(texts, ",")+"]"), &events); err != nil {
		t.Fatal(err)
	}
	return events
}

func TestLimits(t *testing.T) {
	for _, c := range cases {
		if got := told(Limits(parse(t, c.events...), &conf, noon)); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

func TestLimitsDescribeTheirEvent(t *testing.T) {
	const hour = workload.HourMillis
	stamps := `"createdDateTime": "2028-02-29T08:00:00Z", "modificationDateTime": "2028-02-29T09:00:00Z",`
	limits, _ := Limits(parse(t, event("a", stamps+at("09:00", "PT1H"), "SIMPLE 0", "SIMPLE 1", "SIMPLE 0", "SIMPLE 2")), &conf, noon)
	want := config.Event{ID: "a", From: noon - 2*hour, Until: noon + hour, Created: noon - 4*hour, Modified: noon - 3*hour}
	if len(limits) != 2 || limits[0].Whole != want || limits[1].Whole != want {
		t.Errorf("got %+v, want two limits of %+v", limits, want)
	}
	limits, _ = Limits(parse(t, event("a", `"duration": "P2D",`+at("12:00", "PT12H"), "SIMPLE 1", "SIMPLE 0")), &conf, noon)
	want = config.Event{ID: "a#2", From: noon + 24*hour, Until: noon + 36*hour}
	if len(limits) != 2 || limits[1].Whole != want {
		t.Errorf("got %+v, want a second limit of %+v", limits, want)
	}
}

// The lowest limit at any time equals what a judge finds who looks at that time alone.
func TestLimitsOnlyAddUp(t *testing.T) {
	type drawn struct{ kind, priority, from, hours, value int }
	rapid.Check(t, func(rt *rapid.T) {
		var texts []string
		all := rapid.SliceOfN(rapid.Custom(func(rt *rapid.T) drawn {
			n := func(low, high int) int { return rapid.IntRange(low, high).Draw(rt, "n") }
			return drawn{n(0, 2), n(0, 2), n(10, 15), n(1, 4), n(0, 2)}
		}), 1, 6).Draw(rt, "events")
		for i, d := range all {
			kind := []string{simple, importLimit, "DISPATCH_SETPOINT"}[d.kind]
			more := fmt.Sprintf(`"priority": %s, "payloadDescriptors": [{"payloadType": %q, "units": "KW"}],`, []string{"0", "1", "null"}[d.priority], kind)
			texts = append(texts, event(fmt.Sprint(i), more+at(fmt.Sprintf("%d:00", d.from), fmt.Sprintf("PT%dH", d.hours)), fmt.Sprint(kind, " ", d.value)))
		}
		limits, _ := Limits(parse(t, texts...), &conf, noon)
		for hour := 10; hour < 20; hour++ {
			got, want, when := int64(unbound), int64(unbound), noon+workload.Instant(hour-12)*workload.HourMillis
			holds := func(d drawn) bool { return d.from <= hour && hour < d.from+d.hours }
			for _, d := range all {
				outranked := slices.ContainsFunc(all, func(o drawn) bool { return holds(o) && o.kind == d.kind && o.priority < d.priority })
				switch {
				case !holds(d) || outranked:
				case d.kind == 0:
					want = min(want, []int64{unbound, 800, 300}[d.value])
				default:
					want = min(want, int64(d.value)*1000)
				}
			}
			for _, l := range limits {
				if l.From <= when && when < l.Until {
					got = min(got, l.Watts)
				}
			}
			if got != want {
				rt.Fatalf("at %d:00 the limit is %d, want %d", hour, got, want)
			}
		}
	})
}

// Whatever a VTN sends, the limits are valid orders, and the reports cover time that has passed.
func FuzzLimits(f *testing.F) {
	for _, c := range cases {
		f.Add("[" + strings.Join(c.events, ",") + "]")
	}
	for _, c := range schedules {
		f.Add("[" + c.event + "]")
	}
	f.Fuzz(func(t *testing.T, text string) {
		var events []Event
		if json.Unmarshal([]byte(text), &events) != nil {
			return
		}
		limits, _ := Limits(events, &conf, noon)
		busy := map[string]workload.Instant{}
		for _, l := range limits {
			until := cmp.Or(l.Until, never)
			if l.Watts < 0 || l.From < busy[l.Event] || until <= l.From || l.Until > year9999 || l.From < l.Whole.From || until > cmp.Or(l.Whole.Until, never) {
				t.Fatalf("%+v", limits)
			}
			busy[l.Event] = until
		}
		reports, _ := Reports(events, &conf, Sender{}, noon)
		for _, r := range reports {
			if r.From <= 0 || r.From >= r.Until || r.Until > noon {
				t.Fatalf("%+v", r)
			}
		}
	})
}
