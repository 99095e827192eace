package past

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/report/uptime"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

var card = uptime.OfDevice("n1/0")

func addCard(t *testing.T, s Store, span uptime.Span, hashrate, celsius float32) {
	batch := uptime.Batch{}
	batch.Observe(card, span, uptime.Values{uptime.Hashrate: hashrate, uptime.Temperature: celsius})
	expect.NoError(t, s.AddSeries(t.Context(), batch))
}

// describeCard reads the first hours as a server would after some days.
func describeCard(t *testing.T, s Store, days int) string {
	series, step, err := s.Series(t.Context(), card, minutes(0, 600), start.Add(time.Duration(days)*24*time.Hour))
	expect.NoError(t, err)
	text := step.String()
	for _, at := range series.Starts() {
		text += fmt.Sprintf(", %v: %.4g H/s, peak %v", at.Sub(start), series[at].Means[uptime.Hashrate], series[at].Peak)
	}
	return text
}

func TestASeriesKeepsMeansAndPeaksForAMonth(t *testing.T) {
	s := open(t)
	addCard(t, s, minutes(0, 3), 60, 91)
	addCard(t, s, minutes(3, 6), 0, 40)
	expect.Equal(t, "the day", describeCard(t, s, 1), "5m0s, 0s: 36 H/s, peak 91, 5m0s: 0 H/s, peak 40")
	expect.NoError(t, s.Trim(t.Context(), start.Add(uptime.Kept)))
	expect.Equal(t, "the trimmed day", describeCard(t, s, 1), "5m0s")
	expect.Equal(t, "the month", describeCard(t, s, 30), "1h0m0s, 0s: 30 H/s, peak 91")
	expect.NoError(t, s.Trim(t.Context(), start.Add(uptime.Kept+2*time.Hour)))
	expect.Equal(t, "the trimmed month", describeCard(t, s, 30), "1h0m0s")
}

func TestAGrownFleetKeepsItsPastInLongerSteps(t *testing.T) {
	s := open(t)
	addCard(t, s, minutes(0, 5), 60, 91)
	batch := fleetBatch(minutes(60, 65), resolutions[0].subjects)
	batch.Observe(card, minutes(60, 65), uptime.Values{})
	expect.NoError(t, s.AddSeries(t.Context(), batch))
	expect.Equal(t, "the month", describeCard(t, s, 30), "6h0m0s, -2h0m0s: 30 H/s, peak 91")
}

func TestACopyBringsSeriesTimelinesAndGaps(t *testing.T) {
	s, copied, ctx := open(t), open(t), t.Context()
	addCard(t, s, minutes(0, 4), 60, 70)
	addCard(t, copied, minutes(0, 1), 10, 91)
	for _, span := range []uptime.Span{minutes(0, 1), minutes(1, 2), minutes(4, 5), minutes(9, 10)} {
		expect.NoError(t, s.Add(ctx, observe(span, 1, 0)))
	}
	expect.NoError(t, copied.Add(ctx, observe(minutes(5, 9), 1, 0)))
	crash := uptime.Entry{Span: minutes(1, 1), Kind: uptime.EntryCrash, Node: "n1", Devices: []workload.DeviceID{"n1/0"}, Count: 1}
	expect.NoError(t, s.AddEntries(ctx, []uptime.Entry{crash}))
	merge(t, copied, s)
	merge(t, copied, s)
	expect.Equal(t, "series", describeCard(t, copied, 1), "5m0s, 0s: 60 H/s, peak 91")
	gaps, err := copied.Gaps(ctx, "n1", minutes(0, 60))
	expect.NoError(t, err)
	expect.Equal(t, "what neither server saw", gaps, []uptime.Span{minutes(2, 4)})
	entries, err := copied.Entries(ctx, Machine{Node: "n1"}, minutes(0, 60), 10)
	expect.NoError(t, err)
	expect.Equal(t, "timeline", entries, []uptime.Entry{crash})
}

func TestATimelineHasWhatConcernsTheDevice(t *testing.T) {
	s := open(t)
	all := []uptime.Entry{
		{Kind: uptime.EntryBoot, Node: "n1", Key: "a", Title: "first boot"},
		{Kind: uptime.EntryBoot, Node: "n1", Key: "a", Title: "same boot"},
		{Kind: uptime.EntryBoot, Node: "n1", Key: "b", Title: "reboot"},
		{Kind: uptime.EntryCrash, Node: "n1", Devices: []workload.DeviceID{"n1/0", "n1/1", "n1/2"}, Title: "crash"},
		{Kind: uptime.EntryCrash, Node: "n1", Devices: []workload.DeviceID{"n1/2"}, Title: "neighbour"},
		{Kind: uptime.EntryIncident, Node: "n2", Title: "other node"},
		{Kind: uptime.EntryIncident, Key: "a", Title: "cluster"},
		{Kind: uptime.EntryIncident, Key: "b", Place: "south", Title: "other site"},
	}
	for n := range all {
		all[n].Span = minutes(n, n)
	}
	expect.NoError(t, s.AddEntries(t.Context(), all))
	for limit, want := range map[int][]string{10: {"cluster", "crash", "reboot"}, 1: {"cluster"}} {
		entries, err := s.Entries(t.Context(), Machine{Node: "n1", Device: "n1/1", Rack: "north/h/r"}, minutes(0, 60), limit)
		expect.NoError(t, err)
		var got []string
		for _, e := range entries {
			got = append(got, e.Title)
		}
		expect.Equal(t, "titles", got, want)
	}
}

func TestAnIncidentThatSpreadsIsOneLineForEachDevice(t *testing.T) {
	s := open(t)
	for n, devices := range [][]workload.DeviceID{{"n1/0"}, {"n1/0", "n1/1"}, {"n1/0", "n1/1"}} {
		hot := uptime.Entry{Span: minutes(0, n+1), Kind: uptime.EntryIncident, Key: "hot/n1", Node: "n1", Devices: devices, Count: 1}
		expect.NoError(t, s.AddEntries(t.Context(), []uptime.Entry{hot}))
	}
	for device, want := range map[workload.DeviceID]uptime.Span{"n1/0": minutes(0, 3), "n1/1": minutes(1, 3)} {
		entries, err := s.Entries(t.Context(), Machine{Node: "n1", Device: device}, minutes(0, 60), 10)
		expect.NoError(t, err)
		lines := uptime.Fold(entries)
		expect.Equal(t, "lines, count and time of "+string(device), []any{len(lines), lines[0].Count, lines[0].Span}, []any{1, int64(1), want})
	}
}

// fleetBatch has devices, and a node for each eight of them.
func fleetBatch(span uptime.Span, devices int) uptime.Batch {
	batch := uptime.Batch{}
	for n := range devices {
		node := workload.NodeID(fmt.Sprint("node-", n/8))
		batch.Observe(uptime.OfDevice(workload.NewDeviceID(node, n%8)), span, uptime.Values{6e7, 99, 70, 300})
		if n%8 == 0 {
			batch.Observe(uptime.OfNode(node), span, uptime.Values{48e7, 99, 70, 2400})
		}
	}
	return batch
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	expect.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkSeries stores 30 days in which every device changes its use eight times a day, and reads one device's month.
// Before the last day it writes one short step an hour, which leaves the same rows as writing all twelve.
func BenchmarkSeries(b *testing.B) {
	for _, devices := range []int{10_000, 47_000} {
		b.Run(fmt.Sprint(devices), func(b *testing.B) {
			const hours = 30 * 24
			s, ctx := open(b), b.Context()
			readings := fleetBatch(minutes(0, 5), devices)[start]
			began, writes := cpuTime(b), 0
			for minute := 0; minute < hours*60; minute += 5 {
				if minute%60 == 0 || minute >= hours*60-int(dayKept.Minutes()) {
					expect.NoError(b, s.AddSeries(ctx, uptime.Batch{minutes(minute, minute).From: readings}))
					writes++
				}
				if minute%60 == 0 {
					expect.NoError(b, s.trimSeries(ctx, minutes(minute, minute).From))
				}
			}
			writing := (cpuTime(b) - began) / time.Duration(writes)
			for hour := 0; hour < hours; hour += 3 {
				expect.NoError(b, s.AddEntries(ctx, changesOfUse(minutes(hour*60, hour*60), devices)))
				if hour%24 == 21 {
					expect.NoError(b, s.trimTable(ctx, "timeline", 0, maxTimelineBytes))
				}
			}
			var size float64
			expect.NoError(b, s.db.QueryRow("SELECT page_count * page_size FROM pragma_page_count, pragma_page_size").Scan(&size))
			month := minutes(0, hours*60)
			began = cpuTime(b)
			for b.Loop() {
				series, step, err := s.Series(ctx, uptime.OfDevice("node-7/3"), month, month.Until)
				expect.NoError(b, err)
				expect.Equal(b, "the month is whole", time.Duration(len(series))*step >= uptime.Kept, true)
				entries, err := s.Entries(ctx, Machine{Node: "node-7", Device: "node-7/3"}, month, 20_000)
				expect.NoError(b, err)
				b.ReportMetric(float64(len(uptime.Fold(entries))), "lines")
			}
			b.ReportMetric((cpuTime(b)-began).Seconds()/float64(b.N), "CPU-s/month")
			b.ReportMetric(writing.Seconds(), "CPU-s/write")
			b.ReportMetric(size/(1<<20), "MiB")
		})
	}
}

func changesOfUse(at uptime.Span, devices int) (entries []uptime.Entry) {
	for n := range devices / 8 {
		e := uptime.Entry{Span: at, Kind: uptime.EntryUse, Key: fmt.Sprint(at.From / 60_000), Node: workload.NodeID(fmt.Sprint("node-", n)), Count: 1,
			Title: "Mining RVN", Text: "Mining earns 0.051 USD/h, which is more than any other use of this device."}
		for slot := range 8 {
			e.Devices = append(e.Devices, workload.NewDeviceID(e.Node, slot))
		}
		entries = append(entries, e)
	}
	return entries
}

func TestEachSubjectKeepsItsOwnWholeReading(t *testing.T) {
	s := open(t)
	readings := map[uptime.Subject]uptime.Reading{}
	for n := range 2 << bucketBits { // Some must share a row.
		readings[uptime.OfDevice(workload.NewDeviceID("n1", n))] = uptime.Reading{Observed: 1, Means: uptime.Values{float32(n), 2, 3, 4}, Peak: 5, Revenue: 6,
			Energy: 7}
	}
	expect.NoError(t, s.AddSeries(t.Context(), uptime.Batch{start: readings}))
	for subject, want := range readings {
		got, step, err := s.Series(t.Context(), subject, minutes(0, 5), start.Add(dayKept))
		expect.NoError(t, err)
		expect.Equal(t, "step", step, uptime.Step)
		expect.Equal(t, "series", got, uptime.Series{start: want})
	}
}
