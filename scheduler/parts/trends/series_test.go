package trends

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/metering"
	"github.com/sluice-project/sluice/scheduler/report/uptime"
	"github.com/sluice-project/sluice/scheduler/store/books/past"
	"github.com/sluice-project/sluice/scheduler/store/books/power"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const noon = workload.Instant(1000 * workload.HourMillis)

// fleet has nodes of eight GPUs, which run hotter and draw more with each slot.
type fleet struct {
	Fleet
	state    *state.State
	book     *ledger.Book
	record   *power.Record
	now      workload.Instant
	hashrate int64
}

func newFleet(t testing.TB, nodes int) *fleet {
	record, err := power.Open(t.TempDir())
	expect.NoError(t, err)
	t.Cleanup(func() { record.Close() })
	f := &fleet{state: state.New(), book: ledger.New(noon), record: record, now: noon}
	for n := range nodes {
		f.boot(workload.NodeID(fmt.Sprint("n", n+1)), "first")
	}
	return f
}

func (f *fleet) boot(id workload.NodeID, boot workload.BootID) {
	node := &state.NodeRegistered{Node: id, Boot: boot}
	for slot := range 8 {
		node.Devices = append(node.Devices, workload.Device{ID: workload.NewDeviceID(id, slot), Kind: workload.GPU})
	}
	f.state.Apply(f.state.Index+1, state.Command{Node: node})
}

func (f *fleet) View() *state.View                 { return f.state.View() }
func (f *fleet) Market() (workload.Instant, int64) { return f.now, 1 }
func (f *fleet) Wall() workload.Instant            { return f.now }
func (f *fleet) Power() *power.Record              { return f.record }
func (f *fleet) UpToDate() bool                    { return true }

func (f *fleet) Book(read func(*ledger.Book)) {
	f.book.Advance(f.now)
	read(f.book)
}

func (f *fleet) Sample(id workload.DeviceID) (workload.Sample, bool) {
	n := int64(id.Slot() + 1)
	return workload.Sample{At: f.now, Hashrate: f.hashrate, Utilisation: workload.PPM(n * 100_000), MilliC: n * 10_000, Watts: workload.BoardWatts(n * 10)}, true
}

// start returns the recorder of a new process.
func (f *fleet) start() *Recorder {
	summary := func(v *state.View) *metering.Summary { return metering.Summarize(v, f) }
	return &Recorder{Fleet: f, Group: f, Summary: summary, Logger: slog.Default()}
}

func (f *fleet) run(t testing.TB, r *Recorder, length time.Duration) {
	for end := f.now.Add(length); ; f.now = f.now.Add(sampleEvery) {
		r.Sample(t.Context())
		if f.now == uptime.StepStart(f.now, recordEvery) {
			r.Record(t.Context())
		}
		if f.now >= end {
			return
		}
	}
}

func (f *fleet) store(t testing.TB) past.Store {
	store, err := past.In(t.Context(), f.record)
	expect.NoError(t, err)
	return store
}

func (f *fleet) series(t testing.TB, r *Recorder, subject uptime.Subject) uptime.Series {
	series, _, err := r.Series(t.Context(), f.store(t), subject, uptime.Span{From: noon, Until: f.now}, f.now)
	expect.NoError(t, err)
	return series
}

func TestAStoppedMinerCountsAsZeroAndAnOutageAsAGap(t *testing.T) {
	f := newFleet(t, 1)
	r := f.start()
	f.hashrate = 60_000
	f.run(t, r, time.Minute)
	f.hashrate = -1
	f.run(t, r, time.Minute)
	outage := uptime.Span{From: f.now, Until: f.now.Add(2 * time.Minute)}
	f.now = outage.Until
	r = f.start()
	f.run(t, r, time.Minute)

	got := f.series(t, r, uptime.OfDevice("n1/0"))[noon]
	expect.Equal(t, "seconds and hashrate", fmt.Sprintf("%d %.4g", got.Observed/1000, got.Means[uptime.Hashrate]), "180 20")
	got = f.series(t, r, uptime.OfNode("n1"))[noon]
	expect.Equal(t, "the node's hashrate, mean load, hottest GPU and draw", fmt.Sprintf("%.4g", got.Means), "[160 45 80 360]")
	gaps, err := f.store(t).Gaps(t.Context(), "n1", uptime.Span{From: noon, Until: f.now})
	expect.NoError(t, err)
	expect.Equal(t, "gaps", gaps, []uptime.Span{outage})
}

func TestANodeEarnsWhatTheLedgerHasAcrossARestart(t *testing.T) {
	f := newFleet(t, 1)
	train := func(perHour workload.Rate) {
		f.book.Set("n1/0", ledger.Doing{Use: workload.Use{Kind: workload.Training, Job: 1}, Rate: perHour})
	}
	train(6_000_000)
	r := f.start()
	f.run(t, r, 10*time.Minute)
	train(12_000_000)
	f.run(t, r, 10*time.Minute)
	f.now = f.now.Add(20 * time.Minute) // The job runs on without a server.
	r = f.start()
	f.run(t, r, 10*time.Minute)

	var got, want float64
	for _, reading := range f.series(t, r, uptime.OfNode("n1")) {
		got += float64(reading.Revenue)
	}
	for _, iv := range f.book.History("n1/0", noon) {
		want += float64(iv.Revenue)
	}
	expect.Equal(t, "revenue of the node and of the ledger", fmt.Sprintf("%.4f %.4f", got/1e6, want/1e6), "9.0000 9.0000")
}

func TestCrashesAndBootsAreRecordedOnce(t *testing.T) {
	f := newFleet(t, 1)
	r := f.start()
	f.run(t, r, time.Minute)
	d := f.state.Devices.At("n1/0")
	d.Failures = 2
	d.Failed = &state.Failure{Kind: state.EventExited, At: f.now, Code: 139}
	f.state.Devices.Put(d.ID, d)
	f.run(t, r, time.Minute)
	f.boot("n1", "second")
	f.run(t, f.start(), time.Minute)
	f.run(t, f.start(), time.Minute)

	entries, err := f.store(t).Entries(t.Context(), past.Machine{Node: "n1", Device: "n1/0"}, uptime.Span{From: noon, Until: f.now}, 10)
	expect.NoError(t, err)
	var got []string
	for _, e := range entries {
		got = append(got, fmt.Sprintf("%v: %d %s. %s", e.From.Sub(noon), e.Count, e.Title, e.Text))
	}
	expect.Equal(t, "timeline", got, []string{"2m0s: 1 Node booted. ", "1m0s: 2 Miner crashed. It exited with code 139."})
}

func TestCrashesBeforeTheFirstSampleAllCount(t *testing.T) {
	f := newFleet(t, 1)
	d := f.state.Devices.At("n1/0")
	d.Failures = 3
	d.Failed = &state.Failure{Kind: state.EventExited, At: f.now, Code: 139}
	f.state.Devices.Put(d.ID, d)
	f.run(t, f.start(), time.Minute)

	entries, err := f.store(t).Entries(t.Context(), past.Machine{Node: "n1", Device: "n1/0"}, uptime.Span{From: noon, Until: f.now}, 10)
	expect.NoError(t, err)
	if len(entries) != 1 || entries[0].Count != 3 {
		t.Errorf("got the entries %+v, want one of 3 crashes", entries)
	}
}

// BenchmarkRecording measures the two passes that a server repeats for 47,000 devices, apart from the write of each step.
func BenchmarkRecording(b *testing.B) {
	f := newFleet(b, 47_000/8)
	for id := range f.state.Devices.All() {
		f.book.Set(id, ledger.Doing{Use: workload.Use{Kind: workload.Training, Job: 1}, Rate: 1_000_000})
	}
	r := f.start()
	f.run(b, r, sampleEvery)
	b.Run("sample", func(b *testing.B) {
		for b.Loop() {
			f.now++
			r.Sample(b.Context())
		}
	})
	b.Run("earnings", func(b *testing.B) {
		v := f.View()
		for b.Loop() {
			f.now = f.now.Add(time.Second)
			f.Book(func(book *ledger.Book) { r.creditNodes(v, book) })
		}
	})
}

func TestUnwrittenReadingsAreServedAndThenWrittenAtTheStop(t *testing.T) {
	f := newFleet(t, 1)
	r := f.start()
	for ; f.now <= noon.Add(2*uptime.Step); f.now = f.now.Add(sampleEvery) {
		r.Sample(t.Context())
	}
	second := uptime.Span{From: noon.Add(uptime.Step), Until: noon.Add(2 * uptime.Step)}
	for _, span := range []uptime.Span{{From: noon, Until: second.From}, second} {
		series, _, err := r.Series(t.Context(), f.store(t), uptime.OfNode("n1"), span, f.now)
		expect.NoError(t, err)
		expect.Equal(t, "unwritten steps", series.Starts(), []workload.Instant{span.From})
	}
	expect.Equal(t, "written steps before the stop", len(f.series(t, f.start(), uptime.OfNode("n1"))), 0)
	stopped, stop := context.WithCancel(t.Context())
	stop()
	_ = r.Run(stopped) // It ends with the context's error.
	expect.Equal(t, "written steps", f.series(t, f.start(), uptime.OfNode("n1")).Starts(), []workload.Instant{noon, second.From})
}

// slowDisk is a fleet whose record takes a tenth of a second to reach.
type slowDisk struct{ *fleet }

func (f slowDisk) Power() *power.Record {
	time.Sleep(time.Second / 10)
	return f.record
}

func TestOnlyALargeFleetRestsAfterASlowSample(t *testing.T) {
	for nodes, want := range map[int]bool{maxEagerFleet / 8: false, maxEagerFleet/8 + 1: true} {
		f := newFleet(t, nodes)
		r := f.start()
		r.Fleet = slowDisk{f}
		expect.Equal(t, fmt.Sprint("a rest with ", nodes, " nodes"), r.Sample(t.Context()) > sampleEvery, want)
	}
}
