package metering

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

var start = workload.InstantOf(time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC))

// The record keeps the worst moment of each span with the cap that held then, not
// the cap of today.
func TestPowerIsRecordedWithItsCap(t *testing.T) {
	var l dayHistory
	site, rack := Place{Site: "a"}, Place{"a", "h", "r"}
	at := func(minutes int64) workload.Instant { return start + workload.Instant(minutes*60_000) }
	l.add(at(0), []Draw{{Place: site, Watts: 900, CapW: 1000}})
	l.add(at(1), []Draw{{Place: site, Watts: 800, CapW: 500}}) // over by 300
	l.add(at(2), []Draw{{Place: site, Watts: 950, CapW: 1000}})
	l.add(at(6), []Draw{{Place: site, Watts: 700, CapW: 500}, {Place: rack, Watts: 10, CapW: 20}})
	l.add(at(7), []Draw{{Place: site, Watts: 650, CapW: 500}})
	spans, read := l.Since(at(0))
	if want := []workload.Instant{at(0), at(1), at(2), at(6)}; !slices.Equal(spans, want) {
		t.Errorf("spans %v, want %v", spans, want)
	}
	if p := read(site); !slices.Equal(p.Spans, []Reading{{900, 1000}, {800, 500}, {950, 1000}, {700, 500}}) || p.OverSince != at(6) {
		t.Errorf("the site: %v", p)
	}
	if p := read(rack); !slices.Equal(p.Spans, []Reading{noReading, noReading, noReading, {10, 20}}) || p.OverSince != 0 {
		t.Errorf("the rack: %v", p)
	}
	if p := read(Place{Site: "b"}); !slices.Equal(p.Spans, slices.Repeat([]Reading{noReading}, 4)) {
		t.Errorf("a place that nobody saw: %v", p)
	}
	// A day later what was is forgotten.
	l.add(at(24*60+12), nil)
	if spans, _ := l.Since(0); !slices.Equal(spans, []workload.Instant{at(24*60 + 10)}) {
		t.Errorf("kept %v", spans)
	}
}

func TestACallBeginsAndSettlesAtItsOwnTime(t *testing.T) {
	var l dayHistory
	site := Place{Site: "a"}
	for i, r := range []Reading{{12, 16}, {12, 16}, {12, 8}, {10, 8}, {6, 8}, {7, 8}, {9, 8}} {
		l.add(start+workload.Instant(i*10_000), []Draw{{Place: site, Watts: r.Watts, CapW: r.CapW}})
	}
	spans, read := l.Since(start)
	if want := []workload.Instant{start, start + 20_000, start + 40_000}; !slices.Equal(spans, want) {
		t.Errorf("spans %v, want %v", spans, want)
	}
	if got, want := read(site).Spans, []Reading{{12, 16}, {12, 8}, {9, 8}}; !slices.Equal(got, want) {
		t.Errorf("readings %v, want %v", got, want)
	}
}

func TestARestlessCapKeepsTheRecordSmall(t *testing.T) {
	var l dayHistory
	for i := range int64(60) {
		l.add(start+workload.Instant(i*10_000), []Draw{{Place: Place{Site: "a"}, Watts: 5, CapW: 100 + i}})
	}
	if got, want := len(l.spans), 2*(1+maxSplits); got != want {
		t.Errorf("ten minutes have %d intervals, want %d", got, want)
	}
}

// However many racks there are, the record stays small and has every site.
func TestRecordOfPowerIsBounded(t *testing.T) {
	var l dayHistory
	var draws []Draw
	for i := range maxPlaces + 50 {
		draws = append(draws, Draw{Place: Place{"a", "h", workload.RackName(fmt.Sprintf("r%04d", i))}, Watts: 1, CapW: -1})
	}
	l.add(start, append(draws, Draw{Place: Place{Site: "z"}, Watts: 7, CapW: -1}))
	if len(l.placeIndex) != maxPlaces {
		t.Errorf("%d places", len(l.placeIndex))
	}
	if _, read := l.Since(start); read(Place{Site: "z"}).Spans[0].Watts != 7 {
		t.Error("a site was crowded out")
	}
}
