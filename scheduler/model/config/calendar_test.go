package config

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/workload"
)

var paris = Zone("Europe/Paris")

func inParis(t *testing.T, text string) workload.Instant {
	t.Helper()
	u, err := time.ParseInLocation("2006-01-02 15:04", text, paris)
	if err != nil {
		t.Fatal(err)
	}
	return workload.InstantOf(u)
}

func calendarOf(t *testing.T, keys string) *Calendar {
	t.Helper()
	docs, err := Parse("c.yaml", []byte("kind: Calendar\nname: c\nreduce: {to: 3kW}\n"+keys))
	if err != nil {
		t.Fatal(err)
	}
	return docs[0].Calendar
}

func TestWindowsAsContractsHaveThem(t *testing.T) {
	for _, c := range []struct{ keys, from, until, want string }{
		{"from: 2026-12-23\nuntil: 2026-12-23\nwindow: {hours: \"07:00-01:00\"}", "2026-12-01", "2027-01-31", "12-23 07:00 12-24 01:00"},
		{"annual: {start: 12-30, end: 12-31}\nwindow: {hours: \"22:00-06:00\"}", "2026-12-01", "2027-01-31", "12-30 22:00 12-31 06:00, 12-31 22:00 01-01 06:00"},
		{"window: {days: mon-fri, hours: [\"09:00-11:30\", \"15:00-18:00\"]}\nexcept: [2026-12-24/2027-01-01]", "2026-12-23", "2027-01-05",
			"12-23 09:00 12-23 11:30, 12-23 15:00 12-23 18:00, 01-04 09:00 01-04 11:30, 01-04 15:00 01-04 18:00"},
		{"window: {days: mon-fri}\nexcept: [holidays/FR]", "2027-05-02", "2027-05-19", "05-03 00:00 05-06 00:00, 05-07 00:00 05-08 00:00, 05-10 00:00 05-15 00:00, 05-18 00:00 05-19 00:00"},
		{"dates: [holidays/US]", "2027-12-20", "2028-01-05", "12-24 00:00 12-26 00:00, 12-31 00:00 01-02 00:00"},
		{"window: {days: \"first-tue,last-fri\", hours: \"23:30-00:15\"}", "2026-12-01", "2027-02-01", "12-01 23:30 12-02 00:15, 12-25 23:30 12-26 00:15, 01-05 23:30 01-06 00:15, 01-29 23:30 01-30 00:15"},
		{"windows: [{days: thu, hours: \"22:00-02:00\", months: dec}, {days: sat}]", "2026-12-30", "2027-01-09", "12-31 22:00 01-01 02:00, 01-02 00:00 01-03 00:00"},
		{"window: {hours: \"07:00-01:00\"}\ncalls: {}", "2026-12-01", "2027-01-31", ""},
		{"window: {hours: \"07:00-09:00\"}\ncalls: {}\ndates: [2029-01-08, \"2029-01-10 23:00-01:00\"]", "2026-12-01", "2029-02-01", "01-08 07:00 01-08 09:00, 01-10 23:00 01-11 01:00"},
	} {
		cal, until := calendarOf(t, c.keys), inParis(t, c.until+" 00:00")
		var got []string
		for _, w := range cal.Spans(inParis(t, c.from+" 00:00"), until, paris) {
			got = append(got, w.From.Time().In(paris).Format("01-02 15:04 ")+w.Until.Time().In(paris).Format("01-02 15:04"))
			if edge, _ := cal.NextEdge(w.From, paris); (w.Until < until && edge != w.Until) || !cal.ActiveAt(w.Until-1, paris) {
				t.Errorf("%s: the window from %s ends at %s", c.keys, w.From.Time(), edge.Time())
			}
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s\nholds %q\nwant  %q", c.keys, strings.Join(got, ", "), c.want)
		}
	}
}

// NextEdge skips ahead where it can. It must find the same edges as sampling every 15 minutes.
func TestNoEdgeIsSkipped(t *testing.T) {
	keys := []string{"from: 2027-03-20", "until: 2027-04-03", "annual: {start: 03-27, end: 03-28}", "except: [holidays/DE, 03-22/03-23]",
		"window: {days: \"fri-sun,first-mon\", hours: [\"02:15-02:45\", \"21:00-03:00\"]}", "dates: [2027-03-13, \"2027-03-27 23:00-02:30\", 2027-04-02/2027-04-06]"}
	from, until := inParis(t, "2027-03-10 00:00"), inParis(t, "2027-04-10 00:00")
	rapid.Check(t, func(r *rapid.T) {
		c := calendarOf(t, strings.Join(rapid.SliceOfDistinct(rapid.SampledFrom(keys), rapid.ID).Draw(r, "keys"), "\n"))
		zone := Zone(rapid.SampledFrom([]string{"Europe/Paris", "America/Havana", "Australia/Lord_Howe", "Asia/Kathmandu"}).Draw(r, "zone"))
		const step = workload.HourMillis / 4
		at := from + workload.Instant(rapid.Int64Range(0, int64(until-from)/step).Draw(r, "at"))*step
		want := at + step
		for want < until && c.ActiveAt(want, zone) == c.ActiveAt(at, zone) {
			want += step
		}
		if got, more := c.NextEdge(at, zone); (want < until && (!more || got != want)) || (want >= until && more && got < until) {
			r.Fatalf("after %s comes %s (%t), want %s", at.Time(), got.Time(), more, want.Time())
		}
	})
}

func TestALeadReachesAWindowThatIsShorter(t *testing.T) {
	c := calendarOf(t, "window: {hours: \"12:00-12:10\", ramp: 30m}")
	for m := -31; m <= 10; m++ {
		if got := c.BindsAt(inParis(t, "2027-01-05 12:00").Add(time.Duration(m)*time.Minute), paris); got != (m >= -30 && m < 10) {
			t.Errorf("%d minutes after noon it binds: %t", m, got)
		}
	}
}

func TestCallsAreCountedByTheContractsYear(t *testing.T) {
	c := calendarOf(t, `window: {hours: "07:00-01:00"}
calls: {hours: 30h, yearFrom: 11-01}
dates: [2026-10-31, 2026-12-23, "2026-12-24 00:00-03:00", "2027-10-30 23:00-05:00"]`)
	if n := c.CalledIn(inParis(t, "2027-01-05 12:00"), paris); n.Count != 3 || n.Time != (18+2+7)*time.Hour || n.Exceeds(c.Calls) || n.From != inParis(t, "2026-11-01 00:00") {
		t.Errorf("%+v", n)
	}
	if n := c.CalledIn(inParis(t, "2026-10-31 23:59"), paris); n.Count != 1 || !n.Exceeds(&Calls{Hours: 17 * time.Hour}) {
		t.Errorf("%+v", n)
	}
}

func TestACalendarEndsWithItsLastWindow(t *testing.T) {
	c := calendarOf(t, "until: 2026-12-23\nwindow: {hours: \"07:00-01:00\"}")
	if end := inParis(t, "2026-12-24 01:00"); c.Ended(end-1, paris) != 0 || c.Ended(end+dayMillis, paris) != end {
		t.Errorf("it ended at %s", c.Ended(end+dayMillis, paris).Time())
	}
}

func TestContractsThatAreRefused(t *testing.T) {
	const site = "kind: Site\nname: s\nzone: UTC\npower: {cap: 10kW, halls: [{name: a}]%s}\n---\n"
	calendar := fmt.Sprintf(site, "") + "kind: Calendar\nname: c\nsite: s\n"
	ban := calendar + "forbids: [mine]\n"
	for text, want := range map[string]string{
		ban + "except: [2027-01-01/2026-12-24]":                     "ends before it begins",
		ban + "except: [2026-12-24/01-01]":                          "names no days",
		ban + "except: [24.12.2026]":                                "names no days",
		ban + "except: [\"2026-12-24 10:00-12:00\"]":                "whole days",
		ban + "except: [holidays/DE-XX]":                            "DE-BB",
		ban + "except: [holidays/KZ]":                               "sluice policy days",
		ban + "window: {days: fifth-tue}":                           "first-tue",
		ban + "window: {hours: [\"09:00-10:00\", 11]}":              "hours[1]",
		ban + "window: {days: mon}\nwindows: [{days: tue}]":         "move its days",
		ban + "calls: {}\ndates: [2026-12-01/2026-12-03]":           "no single call",
		ban + "calls: {}\ndates: [2026-12-01, 2026-12-01]":          "twice",
		ban + "calls: {}\ndates: [2026-12-05]\nwindow: {days: mon}": "cannot hold",
		ban + "calls: {pay: 5 EUR/call}":                            "is in EUR but the cluster accounts in USD",
		ban + "calls: {pay: 5 EUR/call}\nfx: eur":                   "no Feed named",
		calendar + "reduce: {to: 5%}":                               "share: 5%, of:",
		calendar + "reduce: {share: 5%}":                            "go together",
		calendar + "floor: {power: 11kW}":                           "above the cap of 10kW",
		calendar + "floor: {power: 1kW, hall: b}":                   "no hall named",
		calendar + "floor: {power: 1kW}\nreduce: {to: 2kW}":         "needs one of",
		fmt.Sprintf(site, ", transformers: [{name: t, feeds: [a/r], ramp: 1kW/min}]") + "kind: Tenant\nname: t": "lists no rack",
		"kind: Tariff\nname: t\ncurrency: USD\nbands: [{price: 1 USD/kWh, except: [12-25]}]":                    "without a price",
	} {
		docs, err := Parse("c.yaml", []byte(text))
		if got := fmt.Sprint(err, Validate(NewSet(docs...))); !strings.Contains(got, want) {
			t.Errorf("%s\ngives %s\nwant %q", text, got, want)
		}
	}
}

// Older servers read a window of one part, and must find it written as it was.
func TestOneWindowIsStoredAsBefore(t *testing.T) {
	data, err := json.Marshal(calendarOf(t, "window: {days: mon-fri, hours: [\"17:00-21:00\"]}").Window)
	if err != nil || string(data) != `{"days":31,"hours":{"from":1020,"to":1260}}` {
		t.Error(string(data), err)
	}
}

// Servers of two releases must agree on what a policy means. Where this fails after an upgrade of
// the library, name the days that moved in the changelog.
func TestHolidaysStayAsTheyAre(t *testing.T) {
	sum := sha256.New()
	for _, region := range slices.Sorted(maps.Keys(regions())) {
		for year := 2026; year <= 2040; year++ {
			fmt.Fprintln(sum, region, holidaysIn(region, year))
		}
	}
	if got := fmt.Sprintf("%.8x", sum.Sum(nil)); got != "df604f21d96c4759" {
		t.Errorf("the holidays of %d regions have the digest %s", len(regions()), got)
	}
}

func FuzzDays(f *testing.F) {
	for _, seed := range []string{"2026-12-24/2027-01-01", "12-24/01-01", "holidays/DE-BB", "2027-01-05 17:00-19:00,23:00-01:00", "first-tue,sat-sun"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if days, err := ParseWeekdays(text); err == nil {
			if again, _ := ParseWeekdays(days.String()); again != days {
				t.Errorf("%q reads back as %q", days, again)
			}
		}
		day, err := ParseDay(text)
		if err != nil {
			return
		}
		if again, err := ParseDay(string(day)); err != nil || again != day {
			t.Errorf("%q reads back as %q: %v", day, again, err)
		}
		c := Calendar{Dates: Days{day}}
		if at, more := c.NextEdge(1_800_000_000_000, paris); more && c.ActiveAt(at, paris) == c.ActiveAt(at-1, paris) {
			t.Errorf("%q has no edge at %s", day, at.Time())
		}
	})
}
