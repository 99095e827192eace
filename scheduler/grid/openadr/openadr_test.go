package openadr

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/grid/gridtest"
	"github.com/sluice-project/sluice/workload"
)

var (
	noon = workload.InstantOf(time.Date(2028, 2, 29, 12, 0, 0, 0, time.UTC))
	conf = config.OpenADR{Program: "44", Targets: []string{"north", "12345678"}, Levels: []int64{800, 300}}
)

const inKW = `"payloadDescriptors": [{"payloadType": "IMPORT_CAPACITY_LIMIT", "units": "KW"}]`

// event has one interval for each payload; a payload may begin with more of its interval.
func event(id, more string, payloads ...string) string {
	for i, p := range payloads {
		own, p, found := strings.Cut(p, "|")
		if !found {
			own, p = "", own
		}
		kind, values, _ := strings.Cut(strings.Replace(p, "LIMIT", "IMPORT_CAPACITY_LIMIT", 1), " ")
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

func told(limits []Limit, unread []UnreadableEvent) string {
	clock := func(at workload.Instant) string {
		if at == 0 {
			return ""
		}
		return strings.TrimPrefix(at.Time().UTC().Format("02T15:04"), "29T")
	}
	var out []string
	for _, l := range limits {
		out = append(out, fmt.Sprintf("%s %s-%s %d", l.Event, clock(l.From), clock(l.Until), l.Watts))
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
		event("c", at("14:00", "PT1H"), "SIMPLE 1", `ALERT_GRID_EMERGENCY "x"`)}, `c 14:00-15:00 800, a: it says DISPATCH_SETPOINT_RELATIVE "-50", which names no highest draw`},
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

func TestLimits(t *testing.T) {
	for _, c := range cases {
		var events []Event
		if err := json.Unmarshal([]byte("["+strings.Join(c.events, ",")+"]"), &events); err != nil {
			t.Fatal(c.name, err)
		}
		if got := told(Limits(events, &conf, noon)); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

// Whatever a VTN sends, the limits are valid orders: they ascend, never overlap, and end after they start.
func FuzzLimits(f *testing.F) {
	for _, c := range cases {
		f.Add("[" + strings.Join(c.events, ",") + "]")
	}
	f.Fuzz(func(t *testing.T, text string) {
		var events []Event
		if json.Unmarshal([]byte(text), &events) != nil {
			return
		}
		limits, _ := Limits(events, &conf, noon)
		for i, l := range limits {
			if l.Watts < 0 || l.From < 0 || (l.Until != 0 && (l.Until <= max(l.From, noon) || l.Until.Time().Year() > 9999)) || (i > 0 && (limits[i-1].Until == 0 || limits[i-1].Until > l.From)) {
				t.Fatalf("%+v", limits)
			}
		}
	})
}

func TestClient(t *testing.T) {
	vtn, conf, secret := gridtest.NewVTN(t), conf, gridtest.Password
	conf.URL = vtn.URL + "/"
	var events []string
	for i := range 100 { // These fill two pages.
		events = append(events, event(fmt.Sprint("price", i), "", "PRICE 0.2"))
	}
	vtn.Set(append(events, `{"id": "odd", "programID": "44", "priority": "high"}`, event("a", at("13:00", "PT1H"), "LIMIT 7"), event("b", `"targets": ["north"],`+at("14:00", "PT1H"), "SIMPLE 1"))...)
	c := NewClient(&conf, &http.Transport{}, gridtest.User, func() (string, error) { return secret, nil })
	defer c.Close()
	for range 2 {
		got, err := c.Events(t.Context())
		if text := told(Limits(got, &conf, noon)); err != nil || !strings.HasPrefix(text, "a 13:00-14:00 7000, b 14:00-15:00 800, odd: ") {
			t.Errorf("%s, %v", text, err)
		}
		vtn.Revoke()
	}
	secret = "mistyped"
	if _, err := c.Events(t.Context()); workload.KindOf(err) != workload.Denied || strings.Contains(err.Error(), secret) {
		t.Errorf("with another secret: %v", err)
	}
}

func TestAMistypedProgramIsNoQuietDay(t *testing.T) {
	vtn := gridtest.NewVTN(t)
	for program, unknown := range map[string]bool{"44": false, "flex": true} {
		c := NewClient(&config.OpenADR{URL: vtn.URL, Program: program}, &http.Transport{}, gridtest.User, func() (string, error) { return gridtest.Password, nil })
		defer c.Close()
		if events, err := c.Events(t.Context()); err != nil || len(events) > 0 || (c.CheckProgram(t.Context()) != nil) != unknown {
			t.Errorf("%s: %v, %v, %v", program, events, err, c.CheckProgram(t.Context()))
		}
	}
}
