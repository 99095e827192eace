package worklog

import (
	"fmt"
	"math"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/workload"
)

const start = workload.Instant(1_700_000_000_000)

var (
	mining   = Activity{Use: workload.Mining, Epoch: 7, Endpoints: []string{"stratum+tcp://Pool.example:3333"}}
	training = Activity{Use: workload.Training, Epoch: 8}
)

func TestSpans(t *testing.T) {
	type step struct {
		second          workload.Instant
		activity        Activity
		hashrate, watts int64
		pool            string
	}
	for name, c := range map[string]struct {
		steps []step
		until workload.Instant
		want  []workload.WorkSpan // in seconds
	}{
		"the newest sample speaks for the moment since": {
			[]step{{0, mining, 90, 10, ""}, {10, mining, 100, 10, "pool.example:3333"}, {20, mining, 200, 30, ""}}, 25,
			[]workload.WorkSpan{{From: 0, To: 25, Epoch: 7, Hashrate: 150, Watts: 20}}},
		"work for another pool earns nothing": {
			[]step{{0, mining, 100, 10, ""}, {10, mining, 100, 10, "other.example:3333"}}, 10,
			[]workload.WorkSpan{{From: 0, To: 10, Epoch: 7, Watts: 10}}},
		"a miner that falls silent earns nothing": {
			[]step{{0, mining, 100, 10, ""}, {10, mining, 100, 10, ""}, {20, mining, -1, 10, ""}}, 20,
			[]workload.WorkSpan{{From: 0, To: 20, Epoch: 7, Hashrate: 50, Watts: 10}}},
		"the time without power stays unknown": {
			[]step{{0, mining, 100, 10, ""}, {10, mining, 100, 10, ""}, {500, mining, 100, 10, ""}, {510, Activity{}, 0, 2, ""}}, 900,
			[]workload.WorkSpan{{From: 0, To: 10, Epoch: 7, Hashrate: 100, Watts: 10}, {From: 500, To: 510, Watts: 2}}},
		"a job ran while the agent was away": {
			[]step{{0, training, 0, 10, ""}, {500, training, 0, 10, ""}}, 500,
			[]workload.WorkSpan{{From: 0, To: 500, Epoch: 8, Watts: -1}}},
		"a machine that does not answer is not seen": {
			[]step{{0, mining, 100, 10, ""}, {10, mining, 100, 10, ""}, {30, mining, -1, -1, ""}, {50, mining, -1, -1, ""}}, 50,
			[]workload.WorkSpan{{From: 0, To: 10, Epoch: 7, Hashrate: 100, Watts: 10}}},
		"a clock that is set back does not stop the record": {
			[]step{{900, mining, 100, 10, ""}, {910, mining, 100, 10, ""}, {0, mining, 50, 10, ""}, {10, mining, 50, 10, ""}}, 10,
			[]workload.WorkSpan{{From: 0, To: 10, Epoch: 7, Hashrate: 50, Watts: 10}}},
	} {
		var log Log
		for _, s := range c.steps {
			log.Add(workload.Sample{Device: "n/0", Hashrate: s.hashrate, Watts: workload.BoardWatts(s.watts), Pool: s.pool}, s.activity, start+s.second*1000, 1)
		}
		got := log.Reports(start, start+c.until*1000, 1)[0][0].Spans
		for i := range got {
			got[i].From, got[i].To = (got[i].From-start)/1000, (got[i].To-start)/1000
		}
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestAMinerWithoutAPoolEarnsNothing(t *testing.T) {
	if got := paidHashrate(workload.Sample{Hashrate: 100, NoPool: true}, mining); got != 0 {
		t.Errorf("hashrate: got %d, want 0", got)
	}
}

func TestABoundedLogKeepsItsTotals(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var log Log
		var hashes, energy float64
		at := start
		log.Add(workload.Sample{Device: "n/0"}, mining, at, 1)
		for range rapid.SampledFrom([]int{1, 20, 300}).Draw(t, "levels") {
			s := workload.Sample{Device: "n/0", Hashrate: rapid.Int64Range(1e9, 1e18).Draw(t, "hashrate"), Watts: workload.BoardWatts(rapid.Int64Range(200, 4000).Draw(t, "watts"))}
			for range 8 {
				at += 10_000
				log.Add(s, mining, at, 1)
				hashes += float64(s.Hashrate) * 10_000
				energy += float64(s.Watts) * 10_000
			}
		}
		spans := log.Reports(start, at, 1)[0][0].Spans
		var gotHashes, gotEnergy float64
		for _, s := range spans {
			gotHashes += float64(s.Hashrate) * float64(s.To-s.From)
			gotEnergy += float64(s.Watts) * float64(s.To-s.From)
		}
		if len(spans) > maxSpans || math.Abs(gotHashes/hashes-1) > 1e-6 || math.Abs(gotEnergy/energy-1) > 0.003 {
			t.Fatalf("got %d spans, %g hashes and %g of energy; want at most %d, %g and %g", len(spans), gotHashes, gotEnergy, maxSpans, hashes, energy)
		}
	})
}

func TestALargeNodeReportsInParts(t *testing.T) {
	var log Log
	for i := range 4096 {
		for _, at := range []workload.Instant{start, start + 1000} {
			log.Add(workload.Sample{Device: workload.DeviceID(fmt.Sprint("n/", i))}, mining, at, 1)
		}
	}
	var sizes []int
	for _, devices := range log.Reports(start, start+1000, 1) {
		sizes = append(sizes, len(devices))
	}
	if want := []int{2000, 2000, 96}; !reflect.DeepEqual(sizes, want) {
		t.Errorf("devices of each report: got %v, want %v", sizes, want)
	}
	log.Forget(start + 1001)
	if len(log.Devices) != 0 {
		t.Errorf("after Forget: got %d devices, want 0", len(log.Devices))
	}
}
