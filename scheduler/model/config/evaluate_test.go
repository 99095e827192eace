package config_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func one(t *testing.T, text string) config.Document {
	t.Helper()
	docs, err := config.Parse("test.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return docs[0]
}

// at reads an instant with its offset.
func at(t *testing.T, text string) workload.Instant {
	t.Helper()
	u, err := time.Parse(time.RFC3339, text)
	if err != nil {
		t.Fatal(err)
	}
	return workload.InstantOf(u)
}

// Where the rules of a zone go on for ever, package time ends their leap years a day
// early: the last day must be walked all the same.
func TestABanEndsWithALeapYear(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Skip(err)
	}
	c := &config.Calendar{From: "2025-01-01", Until: "2044-12-31"}
	edge, ok := c.NextEdge(workload.InstantOf(time.Date(2030, 5, 1, 0, 0, 0, 0, berlin)), berlin)
	if want := workload.InstantOf(time.Date(2045, 1, 1, 0, 0, 0, 0, berlin)); !ok || edge != want {
		t.Errorf("it ends at %v, want %v", edge, want)
	}
}

func TestAnnualCalendar(t *testing.T) {
	ban := one(t, `
kind: Calendar
name: winter
territory: RU-IRK
forbids: [mine, pool]
from: 2025-01-01
until: 2031-03-15
annual: {start: 11-15, end: 03-15}
`).Calendar
	zone := config.Zone("Asia/Irkutsk")
	for text, want := range map[string]bool{
		"2024-12-31T23:59:59+08:00": false, "2025-01-01T00:00:00+08:00": true, "2025-03-15T23:59:59+08:00": true, "2025-03-16T00:00:00+08:00": false,
		"2025-11-14T23:59:59+08:00": false, "2025-11-15T00:00:00+08:00": true, "2026-01-01T00:00:00+08:00": true,
		"2031-03-15T23:59:59+08:00": true, "2031-03-16T00:00:00+08:00": false, "2031-12-01T00:00:00+08:00": false,
	} {
		if got := ban.ActiveAt(at(t, text), zone); got != want {
			t.Errorf("%s: %v", text, got)
		}
	}
	for from, want := range map[string]string{
		"2020-01-01T00:00:00Z": "2025-01-01T00:00:00+08:00", "2025-01-01T00:00:00+08:00": "2025-03-16T00:00:00+08:00",
		"2025-03-16T00:00:00+08:00": "2025-11-15T00:00:00+08:00", "2030-12-01T00:00:00+08:00": "2031-03-16T00:00:00+08:00", "2031-03-16T00:00:00+08:00": "",
	} {
		got, ok := ban.NextEdge(at(t, from), zone)
		if ok != (want != "") || ok && got != at(t, want) {
			t.Errorf("after %s: %s %v, want %s", from, got.Time(), ok, want)
		}
	}
	always := one(t, "kind: Calendar\nname: c\nforbids: [mine]\nuntil: 2031-03-15\n").Calendar
	if got, ok := always.NextEdge(at(t, "2026-01-01T00:00:00Z"), time.UTC); !ok || got != at(t, "2031-03-16T00:00:00Z") {
		t.Errorf("%s %v", got.Time(), ok)
	}
	site := func(territory string, own bool) *config.Site {
		return &config.Site{Zone: "UTC", Territory: territory, Power: config.SitePower{OwnIsolatedGeneration: own}}
	}
	ban.Exempt = &config.Exempt{OwnIsolatedGeneration: true}
	for territory, want := range map[string]bool{"RU-IRK": true, "RU-IRK-1": true, "RU-IRKX": false, "RU": false, "": false} {
		if got := ban.Applies("s", site(territory, false)); got != want {
			t.Errorf("%q: %v", territory, got)
		}
		if ban.Applies("s", site(territory, true)) {
			t.Errorf("%q is not exempt", territory)
		}
	}
	if !ban.Forbidding(config.ActivityPool) || always.Forbidding(config.ActivityPool) {
		t.Error("activities")
	}
}

func TestTargetGlide(t *testing.T) {
	target := one(t, `
kind: Target
name: t
measure: devices
of: owned
use: training
max: 60%
glide: [{date: 2026-12-01, min: 5%}, {date: 2026-12-11, min: 20%}, {date: 2026-12-13, min: 10%}]
until: 2027-12-31
`).Target
	zone := config.Zone("America/New_York")
	for text, want := range map[string]workload.PPM{
		"2026-11-30T23:59:59-05:00": -1, "2026-12-01T00:00:00-05:00": 50_000, "2026-12-02T12:00:00-05:00": 65_000, "2026-12-10T23:59:00-05:00": 185_000,
		"2026-12-11T00:00:00-05:00": 200_000, "2026-12-12T00:00:00-05:00": 150_000, "2027-06-01T00:00:00-04:00": 100_000,
	} {
		if got := target.BoundsAt(at(t, text), zone); got.Min.Share(0) != want || got.Max.Share(0) != 600_000 {
			t.Errorf("%s: got %s, want %d ppm to 60 %%", text, got.InWords(), want)
		}
	}
	if target.BoundsAt(at(t, "2028-01-01T05:00:00Z"), zone).Any() {
		t.Error("goes on after its last day")
	}
	zero := one(t, "kind: Target\nname: t\nmeasure: power\nof: active\nuse: mining\nmin: 0%\nmax: 0%\n").Target
	if got := zero.BoundsAt(0, time.UTC); got.Min.Share(0) != 0 || got.Max.Share(0) != 0 {
		t.Error("zero is a bound")
	}
}

func TestOverrideAndCooling(t *testing.T) {
	o := one(t, "kind: Override\nname: o\nuse: park\nfrom: 2026-12-01T00:00:00Z\nuntil: 2026-12-01T18:30:00+01:00\nreason: x\n").Override
	if o.ActiveAt(at(t, "2026-11-30T23:59:59Z")) || !o.ActiveAt(at(t, "2026-12-01T00:00:00Z")) || o.ActiveAt(at(t, "2026-12-01T17:30:00Z")) {
		t.Error("override")
	}
	c := &config.Cooling{Curve: []config.CurvePoint{{Outdoor: -30_000, PUE: 1_020_000}, {Outdoor: 30_000, PUE: 1_060_001}}}
	for outdoor, want := range map[int64]workload.PPM{-40_000: 1_020_000, -30_000: 1_020_000, 0: 1_040_001, 30_000: 1_060_001, 99_000: 1_060_001} {
		if got := c.At(&outdoor); got != want {
			t.Errorf("%d: %d, want %d", outdoor, got, want)
		}
	}
	if c.At(nil) != 1_060_001 || (*config.Cooling)(nil).At(nil) != workload.One {
		t.Error("unknown temperature")
	}
}

func TestDiff(t *testing.T) {
	gliding := one(t, "kind: Target\nname: ai-share\nscope: {site: hall-1}\nmeasure: devices\nof: owned\nuse: training\nmax: 60%\n"+
		"glide: [{date: 2026-12-01, min: 5%}, {date: 2027-03-01, min: 20%}]\ntier: 3\n")
	set := exampleSet(t).With(config.Edit{Put: &gliding})
	if got := config.Diff(set, set); len(got) != 0 {
		t.Errorf("%v", got)
	}
	target := one(t, "kind: Target\nname: ai-share\nscope: {site: hall-1}\nmeasure: devices\nof: owned\nuse: training\nmax: 70%\nglide: [{date: 2026-12-01, min: 5%}, {date: 2027-04-01, min: 20%}]\ntier: 3\n")
	tenant := one(t, "kind: Tenant\nname: new\nguarantee: 4 GPU\n")
	after := set.With(config.Edit{Put: &target}, config.Edit{Put: &tenant}, config.Edit{Delete: &config.Key{Kind: config.KindMiner, Name: "practice"}})
	got := config.Diff(set, after)
	var text []string
	for _, c := range got {
		if c.Op != config.Removed {
			text = append(text, c.String())
		} else {
			text = append(text, "- "+c.Key.String())
		}
	}
	want := []string{
		"~ Target/ai-share  max 60% -> 70%, glide[2027-04-01].date 2027-04-01, glide[2027-04-01].min 20%, glide[2027-03-01].date 2027-03-01 -> none, glide[2027-03-01].min 20% -> none",
		"- Miner/practice", "+ Tenant/new  guarantee 4 GPU",
	}
	if !reflect.DeepEqual(text, want) {
		t.Errorf("%q", text)
	}
}
