package books

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/revenue"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const hour = workload.Instant(workload.HourMillis)

// start is midnight of 2026-11-01 in UTC.
const start = workload.Instant(1_793_491_200_000)

func opened(t *testing.T, dir string) *Books {
	t.Helper()
	b, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { b.Close() })
	return b
}

func key(at workload.Instant, use workload.UseKind, job workload.JobID) ledger.Key {
	y, m, d := at.Time().UTC().Date()
	k := ledger.Key{Hour: at, Day: y*10000 + int(m)*100 + d, Job: job, Dimensions: ledger.Dimensions{Site: "s", Hall: "h", Use: use, Model: "m"}}
	if use == workload.Mining {
		k.Coin = "btc"
	}
	return k
}

func ask(t *testing.T, b *Books, q Question) []Row {
	t.Helper()
	if q.From == 0 {
		q.From, q.To = 20261101, 20261231
	}
	rows, err := b.Query(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

func booked(revenue, energy, watts int64) ledger.Booked {
	return ledger.Booked{Revenue: workload.Money(revenue), Energy: workload.Money(energy), WattMillis: watts * workload.HourMillis}
}

func TestEntriesAreAddedUpOnce(t *testing.T) {
	dir := t.TempDir()
	b := opened(t, dir)
	one := func(at workload.Instant) *ledger.Sheet {
		s := &ledger.Sheet{At: at + hour}
		s.Add(key(at, workload.Mining, 0), ledger.Sum{Millis: workload.HourMillis, Booked: booked(100, 40, 3000)})
		s.Add(key(at, workload.Training, 7), ledger.Sum{Millis: workload.HourMillis, Booked: booked(500, 10, 700)})
		s.Add(key(at, ledger.Peaked, 0), ledger.Sum{Booked: booked(0, 5, 0)})
		return s
	}
	b.Applied(1, one(start))
	b.Applied(2, nil)
	b.Applied(3, one(start+23*hour))
	b.Applied(4, one(start+24*hour))
	if err := b.Close(); err != nil {
		t.Fatal(err)
	}
	b = opened(t, dir)
	b.From(2, func() ledger.Seeds { t.Error("they were begun anew"); return (&ledger.Sheet{}).AsSeeds() })
	b.Applied(3, one(start+23*hour)) // This entry is replayed.
	b.Applied(4, one(start+24*hour))
	b.Applied(5, one(start+25*hour))

	got := ask(t, b, Question{})
	want := Totals{DeviceMillis: 8 * workload.HourMillis, WattHours: 4 * 3700,
		Accounts: ledger.Accounts{Totals: workload.Totals[workload.Money]{Gross: 2400, Energy: 200, Peaks: 20}, ByKind: revenue.ByKind[workload.Money]{revenue.Mining: 400, revenue.Jobs: 2000}}}
	if len(got) != 1 || got[0].Totals != want {
		t.Errorf("in all %+v, want %+v", got, want)
	}
	if got[0].Net() != 2180 {
		t.Errorf("net %d", got[0].Net())
	}
	days := ask(t, b, Question{By: []Key{"day", "use"}, Where: map[Key]string{"site": "s"}})
	if len(days) != 6 || days[0].Keys[0] != "2026-11-01" || days[0].Keys[1] != "mining" || days[0].Mining() != 200 || days[5].Keys[0] != "2026-11-02" {
		t.Errorf("by day: %v", days)
	}
	if jobs := ask(t, b, Question{By: []Key{"month", "job"}}); len(jobs) != 1 || jobs[0].Keys[0] != "2026-11" || jobs[0].Keys[1] != "7" || jobs[0].Training() != 2000 {
		t.Errorf("by job: %v", jobs)
	}
	if hours := ask(t, b, Question{By: []Key{"hour"}, From: 20261101, To: 20261101}); len(hours) != 2 || hours[1].Keys[0] != "2026-11-01T23:00:00Z" {
		t.Errorf("by hour: %v", hours)
	}
}

func TestTheRunningHourDoesNotCountYet(t *testing.T) {
	b := opened(t, t.TempDir())
	s := &ledger.Sheet{At: start + hour/2}
	s.Add(key(start, workload.Mining, 0), ledger.Sum{Millis: 1, Booked: booked(100, 40, 3000)})
	b.Applied(1, s)
	if got := ask(t, b, Question{}); len(got) != 0 {
		t.Errorf("%v", got)
	}
	b.Applied(2, &ledger.Sheet{At: start + hour})
	if got := ask(t, b, Question{}); len(got) != 1 || b.Until() != start+hour {
		t.Errorf("%v until %d", got, b.Until())
	}
}

// A late price is distributed over the unpriced rows without rounding loss, by hour, day and job.
func TestLatePricesReachEveryRow(t *testing.T) {
	b := opened(t, t.TempDir())
	s := &ledger.Sheet{At: start + 2*hour}
	total := int64(0)
	for job := range workload.JobID(7) {
		sum := ledger.Sum{Booked: booked(0, 0, 100+int64(job))}
		sum.UnpricedWattMillis = sum.WattMillis
		total += sum.WattMillis
		s.Add(key(start, workload.Training, job+1), sum)
	}
	b.Applied(1, s)
	line := ledger.Line{Site: "s", Use: workload.Training, Booked: ledger.Booked{UnpricedWattMillis: total}}
	b.Applied(2, &ledger.Sheet{At: start + 2*hour, Corrections: []ledger.Correction{{Hour: start, Was: line, Got: ledger.Booked{Energy: 1003, UnpricedWattMillis: -total}}}})
	for _, by := range [][]Key{nil, {"hour"}, {"day"}, {"job"}} {
		sum := Totals{}
		for _, r := range ask(t, b, Question{By: by}) {
			sum.Energy += r.Energy
			sum.UnpricedWattHours += r.UnpricedWattHours
		}
		if sum.Energy != 1003 || sum.UnpricedWattHours != 0 {
			t.Errorf("by %v: %+v", by, sum)
		}
	}
}

// A closed month keeps its rows and its digest; a price that comes afterwards is booked on
// the day on which it does.
func TestClosedMonthsStayAsTheyAre(t *testing.T) {
	b := opened(t, t.TempDir())
	s := &ledger.Sheet{At: start + 2*hour}
	sum := ledger.Sum{Millis: workload.HourMillis, Booked: booked(9, 0, 100)}
	sum.UnpricedWattMillis = sum.WattMillis
	s.Add(key(start, workload.Training, 3), sum)
	b.Applied(1, s)
	signed, through, err := b.Digest(t.Context(), 202611)
	if err != nil || through != 1 {
		t.Fatal(through, err)
	}
	into := key(start+40*24*hour, workload.Training, 0)
	into.Fix = 202611
	line := ledger.Line{Site: "s", Use: workload.Training, Booked: sum.Booked}
	b.Applied(2, &ledger.Sheet{At: into.Hour + hour, Corrections: []ledger.Correction{{Hour: start, Was: line, Got: ledger.Booked{Energy: 70, UnpricedWattMillis: -sum.WattMillis}, Into: into}}})
	if now, _, err := b.Digest(t.Context(), 202611); err != nil || now != signed {
		t.Errorf("digest %s, signed %s, %v", now, signed, err)
	}
	for _, by := range []Key{"day", "hour", "job"} {
		rows := ask(t, b, Question{By: []Key{"month", "corrects", by}})
		if len(rows) != 2 || rows[0].Energy != 0 || rows[0].UnpricedWattHours != 100 || rows[1].Energy != 70 || rows[1].Keys[0] != "2026-12" || rows[1].Keys[1] != "2026-11" {
			t.Errorf("by %s: %+v", by, rows)
		}
	}
	if all := ask(t, b, Question{}); all[0].UnpricedWattHours != 0 || all[0].Energy != 70 {
		t.Errorf("in all %+v", all)
	}
	if rows := ask(t, b, Question{Where: map[Key]string{"corrects": "2026-11"}}); len(rows) != 1 || rows[0].Energy != 70 {
		t.Errorf("corrections of November: %+v", rows)
	}
}

// A coin's late price is split by hashes, not by time.
func TestLateCoinsAreSharedByTheirWork(t *testing.T) {
	b := opened(t, t.TempDir())
	s := &ledger.Sheet{At: start + 2*hour}
	line := ledger.Line{Site: "s", Use: workload.Mining, Coin: "btc"}
	for i, tera := range []uint64{1, 99} {
		k := key(start, workload.Mining, 0)
		k.Model = workload.ModelName(fmt.Sprint("m", i))
		sum := ledger.Sum{Millis: workload.HourMillis, Booked: ledger.Booked{UnpricedMining: workload.HourMillis, UnpricedWork: ledger.Work{Low: tera * 10_000_000_000_000_000}}}
		line.UnpricedMining += sum.UnpricedMining
		line.UnpricedWork.Low += sum.UnpricedWork.Low
		sum.Coins, sum.UnpricedCoins = int64(tera), int64(tera)
		s.Add(k, sum)
	}
	b.Applied(1, s)
	if got := ask(t, b, Question{By: []Key{"coin"}}); len(got) != 1 || got[0].Coins != 100 || got[0].UnpricedCoins != 100 || got[0].Mining() != 0 {
		t.Errorf("before the price came: %+v", got)
	}
	b.Applied(2, &ledger.Sheet{At: start + 2*hour, Corrections: []ledger.Correction{{Hour: start, Was: line, Got: ledger.Booked{Revenue: 1001, UnpricedMining: -line.UnpricedMining}}}})
	if got := ask(t, b, Question{By: []Key{"model"}}); len(got) != 2 || got[0].Mining() != 10 || got[1].Mining() != 991 || got[0].UnpricedMiningMillis != 0 || got[1].Coins != 99 || got[1].UnpricedCoins != 0 {
		t.Errorf("%+v", got)
	}
}

// Books that start later than the cluster answer from the ledger, and from the history after the
// backfill.
func TestSeedsStandInForTheHistory(t *testing.T) {
	b := opened(t, t.TempDir())
	unpriced := booked(0, 0, 50)
	unpriced.UnpricedWattMillis = unpriced.WattMillis
	accounts := func() *ledger.Sheet {
		s := &ledger.Sheet{At: start + 5*hour/2}
		k := key(start, workload.Mining, 0)
		k.Hall, k.Model = "", ""
		s.Add(k, ledger.Sum{Booked: booked(300, 30, 50)})
		k.Hour += hour
		s.Add(k, ledger.Sum{Booked: unpriced})
		return s
	}
	b.From(10, func() ledger.Seeds { return accounts().AsSeeds() })
	if err := b.Sync(); err != nil {
		t.Fatal(err)
	}
	if b.Missing() != 10 {
		t.Errorf("missing up to %d", b.Missing())
	}
	line := ledger.Line{Site: "s", Use: workload.Mining, Coin: "btc", Booked: unpriced}
	b.Applied(11, &ledger.Sheet{At: start + 3*hour, Corrections: []ledger.Correction{{Hour: start + hour, Was: line, Got: ledger.Booked{Energy: 7, UnpricedWattMillis: -unpriced.WattMillis}}}})
	if got := ask(t, b, Question{By: []Key{"hall"}}); len(got) != 1 || got[0].Keys[0] != "" || got[0].Energy != 37 {
		t.Errorf("from the accounts: %v", got)
	}
	for range 2 { // the first try was cut short
		if err := b.Refill(); err != nil {
			t.Fatal(err)
		}
		s := &ledger.Sheet{At: start + 5*hour/2}
		s.Add(key(start, workload.Mining, 0), ledger.Sum{Booked: booked(300, 30, 50)})
		s.Add(key(start+hour, workload.Mining, 0), ledger.Sum{Booked: unpriced})
		if err := b.Fill(s); err != nil {
			t.Fatal(err)
		}
	}
	if got := ask(t, b, Question{}); len(got) != 1 || got[0].Energy != 37 {
		t.Errorf("while the history is read: %v", got)
	}
	if err := b.Filled(10); err != nil {
		t.Fatal(err)
	}
	if got := ask(t, b, Question{By: []Key{"hall"}}); len(got) != 1 || got[0].Keys[0] != "h" || got[0].Energy != 37 || got[0].Mining() != 300 || b.Missing() != 0 {
		t.Errorf("from the history: %v", got)
	}
}

func TestDamagedBooksAreBegunAnew(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "books.db"), []byte("no database at all, by any measure"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := ask(t, opened(t, dir), Question{}); len(got) != 0 {
		t.Errorf("%v", got)
	}
}

func TestQuestionsThatCannotBeAnswered(t *testing.T) {
	b := opened(t, t.TempDir())
	for _, q := range []Question{
		{By: []Key{"weather"}}, {By: []Key{"hour", "job"}}, {Where: map[Key]string{"day": "1"}},
		{Where: map[Key]string{"site; DROP TABLE days": "1"}},
	} {
		if _, err := b.Query(t.Context(), q); workload.KindOf(err) != workload.Invalid {
			t.Errorf("%+v: %v", q, err)
		}
	}
	// Names are text, also where they look like a query.
	if rows := ask(t, b, Question{Where: map[Key]string{"site": "' OR '1'='1"}}); len(rows) != 0 {
		t.Errorf("%v", rows)
	}
}

// Packed rows give the same results as before, also after a late price.
func TestPackedRowsSayTheSame(t *testing.T) {
	dir := t.TempDir()
	b := opened(t, dir)
	r := rand.New(rand.NewPCG(3, 4))
	s := &ledger.Sheet{At: start + 70*24*hour}
	line := ledger.Line{Site: "s", Use: workload.Training}
	for i := range 3000 {
		k := key(start+workload.Instant(r.IntN(60*24))*hour, []workload.UseKind{workload.Mining, workload.Training, ledger.Peaked, revenue.UseUndrawn}[i%4], workload.JobID(i%4%3*r.IntN(9)))
		k.Tenant, k.Person, k.Hall = workload.TenantName(fmt.Sprint("t", r.IntN(3))), fmt.Sprint("p", r.IntN(4)), workload.HallName(fmt.Sprint("h", r.IntN(2)))
		s.Add(k, ledger.Sum{Millis: r.Int64N(1e9), Booked: booked(r.Int64N(1e9), r.Int64N(1e9)-1e8, r.Int64N(1e6)), Lost: r.Int64N(2), Coins: r.Int64N(100)})
	}
	late := key(start+hour, workload.Training, 5)
	sum := ledger.Sum{Booked: booked(0, 0, 50)}
	sum.UnpricedWattMillis, line.UnpricedWattMillis = sum.WattMillis, sum.WattMillis
	s.Add(late, sum)
	b.Applied(1, s)
	questions := []Question{
		{}, {By: []Key{"hour", "use"}}, {By: []Key{"month", "tenant"}}, {By: []Key{"person", "day"}}, {By: []Key{"job"}}, {By: []Key{"day", "job"}, Where: map[Key]string{"tenant": "t1"}},
		{By: []Key{"year", "kind"}}, {By: []Key{"hour", "day"}, From: 20261103, To: 20261103}, {By: []Key{"use"}, From: 20261115, To: 20261203}, {By: []Key{"month"}, Where: map[Key]string{"job": "4"}},
	}
	var before [][]Row
	for _, q := range questions {
		before = append(before, ask(t, b, q))
	}
	same := func(when string) {
		t.Helper()
		for i, q := range questions {
			if now := ask(t, b, q); !reflect.DeepEqual(now, before[i]) || len(now) == 0 {
				t.Errorf("%s, %+v: %d rows, were %d", when, q, len(now), len(before[i]))
			}
		}
	}
	packs := func() (n int) {
		t.Helper()
		if err := b.db.QueryRow("SELECT count(*) FROM packs WHERE grain <> 'last'").Scan(&n); err != nil {
			t.Fatal(err)
		}
		return n
	}
	pack := func() {
		t.Helper()
		if err := b.Pack(t.Context(), func() {}); err != nil {
			t.Fatal(err)
		}
	}
	pack()
	all := packs()
	same("packed")
	if all < 2*60 {
		t.Errorf("%d packs", all)
	}
	if err := b.Close(); err != nil {
		t.Fatal(err)
	}
	b = opened(t, dir)
	same("opened again")
	if packs() != all {
		t.Errorf("%d packs are left of %d", packs(), all)
	}
	b.Applied(2, &ledger.Sheet{At: s.At, Corrections: []ledger.Correction{{Hour: late.Hour, Was: line, Got: ledger.Booked{Energy: 70, UnpricedWattMillis: -sum.WattMillis}}}})
	if now := ask(t, b, Question{}); now[0].Energy != before[0][0].Energy+70 || packs() >= all {
		t.Errorf("after a late price %+v, and %d packs", now, packs())
	}
	pack()
	if packs() != all || ask(t, b, Question{})[0].Energy != before[0][0].Energy+70 {
		t.Errorf("packed again: %d of %d", packs(), all)
	}
	// A program that knows no packs has changed a row.
	if _, err := b.db.Exec("UPDATE marks SET last = 3; UPDATE days SET revenue = revenue + 1 WHERE day = 20261105 AND who = (SELECT min(who) FROM days WHERE day = 20261105)"); err != nil {
		t.Fatal(err)
	}
	b.marks.Last, b.last = 3, 3
	if err := b.db.Close(); err != nil {
		t.Fatal(err)
	}
	b = opened(t, dir)
	if now := ask(t, b, Question{}); now[0].Revenue() != before[0][0].Revenue()+1 {
		t.Errorf("old packs count: %d, before %d", now[0].Revenue(), before[0][0].Revenue())
	}
}

// Delivered work counts once, monthly for each worker and daily for all, also after a backfill.
func TestHandedWorkIsAddedUpOnce(t *testing.T) {
	b := opened(t, t.TempDir())
	sheet := func(day int, worker string) *ledger.Sheet {
		return &ledger.Sheet{At: start + 50*hour, Handed: []ledger.DeliveredWork{{Day: day, Coin: "BTC", Pool: "p", Worker: worker, Figures: ledger.Figures{Millis: 10, Expected: 100, Slow: -5, Refused: 2, Accepted: 98, Rejected: 2}}}}
	}
	b.From(10, func() ledger.Seeds { return sheet(20261101, "").AsSeeds() })
	b.Applied(11, sheet(20261102, "n1-0"))
	b.Applied(12, sheet(20261203, "n1-0"))
	both := ledger.Figures{Millis: 20, Expected: 200, Slow: -10, Refused: 4, Accepted: 196, Rejected: 4}
	for _, known := range []int64{1, 2} { // Half of the worker's work predates the books.
		pools, workers, err := b.DeliveredWork(t.Context(), 20261101, 20261130)
		if err != nil || len(pools) != 1 || pools[0].Figures != both || len(workers) != 1 || workers[0].Worker != "n1-0" || workers[0].Expected != known*100 {
			t.Errorf("%+v, %+v, %v", pools, workers, err)
		}
		if told, err := b.ExternalRecords(t.Context()); err != nil || len(told.Handed) != 3 || told.Handed[0].Day != 20261101 {
			t.Errorf("%+v, %v", told, err)
		}
		if err := errors.Join(b.Refill(), b.Fill(sheet(20261101, "n1-0")), b.Filled(10)); err != nil {
			t.Fatal(err)
		}
	}
}

// aYear books what 10,000 devices do in a year: 80 kinds of them in six halls mine, and
// 2,000 jobs a day run for three to four hours each.
func aYear(tb testing.TB, dir string) *Books {
	tb.Helper()
	books, err := Open(dir)
	if err != nil {
		tb.Fatal(err)
	}
	r := rand.New(rand.NewPCG(1, 2))
	type job struct {
		ledger.Dimensions
		id   workload.JobID
		left int
	}
	var running []job
	next := workload.JobID(1)
	for day := range 365 {
		s := &ledger.Sheet{At: start + workload.Instant(day+1)*24*hour}
		for h := range 24 {
			at := start + workload.Instant(day*24+h)*hour
			for i := range 80 {
				k := key(at, workload.Mining, 0)
				k.Hall, k.Model = workload.HallName(fmt.Sprint("hall-", i%6)), workload.ModelName(fmt.Sprint("model-", i/6))
				s.Add(k, ledger.Sum{Millis: 110 * workload.HourMillis, Booked: booked(1_000_000, 500_000, 330_000), Coins: 1234})
			}
			running = slices.DeleteFunc(running, func(j job) bool { return j.left == 0 })
			for range 83 + h%3/2 {
				person := r.IntN(40)
				w := key(at, workload.Training, 0).Dimensions
				w.Tenant, w.Person = workload.TenantName(fmt.Sprint("t", person%5)), fmt.Sprint("token/p", person)
				w.Hall, w.Model = workload.HallName(fmt.Sprint("hall-", r.IntN(6))), workload.ModelName(fmt.Sprint("model-", r.IntN(3)))
				running = append(running, job{w, next, 3 + r.IntN(2)})
				next++
			}
			for i := range running {
				k := key(at, workload.Training, running[i].id)
				k.Dimensions = running[i].Dimensions
				s.Add(k, ledger.Sum{Millis: 4 * workload.HourMillis, Booked: booked(2_000_000, 50_000, 2800)})
				running[i].left--
			}
		}
		books.Applied(uint64(day+1), s)
		if err := books.Sync(); err != nil {
			tb.Fatal(err)
		}
	}
	return books
}

// processorTime is what this process has used, which a busy machine does not lengthen.
func processorTime(b *testing.B) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// Each report is asked for while a person waits. most is what the API lets through.
func BenchmarkAYear(b *testing.B) {
	books := aYear(b, b.TempDir())
	defer books.Close()
	begun := time.Now()
	if err := books.Pack(b.Context(), func() {}); err != nil {
		b.Fatal(err)
	}
	b.Logf("packed in %s", time.Since(begun))
	const most = 100_000
	for _, c := range []struct {
		name string
		Question
	}{
		{"months", Question{By: []Key{"month", "site", "use"}}}, {"tenants", Question{By: []Key{"month", "tenant", "person"}}},
		{"hours", Question{By: []Key{"hour"}}}, {"hours-and-halls", Question{By: []Key{"hour", "hall"}}},
		{"jobs", Question{By: []Key{"job"}}}, {"jobs-refused", Question{By: []Key{"job"}, MaxRows: most}},
		{"jobs-of-a-person", Question{By: []Key{"job"}, Where: map[Key]string{"person": "token/p7"}, MaxRows: most}},
		{"a-job", Question{By: []Key{"day"}, Where: map[Key]string{"job": "4711"}}},
	} {
		b.Run(c.name, func(b *testing.B) {
			c.From, c.To = 20261101, 20271031
			for b.Loop() {
				begun, used := time.Now(), processorTime(b)
				rows, err := books.Query(b.Context(), c.Question)
				if c.name == "jobs-refused" {
					if workload.KindOf(err) != workload.Invalid {
						b.Fatal(len(rows), err)
					}
				} else if err != nil || len(rows) == 0 {
					b.Fatal(len(rows), err)
				}
				b.ReportMetric(float64(time.Since(begun).Milliseconds()), "ms/report")
				b.ReportMetric(float64((processorTime(b) - used).Milliseconds()), "cpu-ms/report")
			}
		})
	}
}

// A payment that both a pool and a wallet report is one lot, valued at the coin's price at that time.
func TestPaymentsAreKnownByTheirTransactions(t *testing.T) {
	b := opened(t, t.TempDir())
	pool := ledger.Payment{At: start + 10*hour + 5, Coin: "BTC", Nano: 1_500_000_000, Kind: ledger.Paid, Pool: "p", Tx: "aa", Worker: "w"}
	wallet := ledger.Payment{At: start + 11*hour, Coin: "BTC", Nano: 1_500_000_000, Kind: ledger.Paid, Wallet: "treasury", Tx: "aa"}
	credit := ledger.Payment{At: start + 60*hour, Coin: "BTC", Nano: 1000, Kind: ledger.Credited}
	b.Applied(1, &ledger.Sheet{At: start + 9*hour, Prices: map[ledger.CoinHour]ledger.CoinPrice{{Coin: "BTC", At: start + 9*hour}: {Micro: 100_000_000_000, Feed: "usd"}, {Coin: "BTC", At: start + 12*hour}: {Micro: 1}}})
	b.Applied(2, &ledger.Sheet{At: start + 60*hour, Payments: []ledger.Payment{pool, credit}})
	if got := likeness(t, b, "", wallet, credit, ledger.Payment{Coin: "BTC", Tx: "bb"}); !slices.Equal(got, []Likeness{Known, Known, New}) {
		t.Error(got)
	}
	b.Applied(3, &ledger.Sheet{At: start + 60*hour, Payments: []ledger.Payment{wallet, credit}})
	lots, err := b.Payments(t.Context(), 20261101, 20261130, "", 10)
	if err != nil || len(lots) != 2 {
		t.Fatalf("%+v, %v", lots, err)
	}
	if l := lots[0]; l.Pool != "p" || l.Wallet != "treasury" || l.Worker != "w" || !l.Priced || l.Value() != 150_000_000_000 || l.Price.Feed != "usd" || l.Hour != start+9*hour {
		t.Errorf("%+v", l)
	}
	if lots[1].Priced {
		t.Errorf("valued at a price of two days before: %+v", lots[1])
	}
	b.Applied(4, &ledger.Sheet{At: start + 70*hour, Prices: map[ledger.CoinHour]ledger.CoinPrice{{Coin: "BTC", At: start + 70*hour}: {Micro: 2_000_000_000, Feed: "usd"}}})
	if lots, err = b.Payments(t.Context(), 20261103, 20261103, "", 10); err != nil || len(lots) != 1 || lots[0].Value() != 2000 || lots[0].Hour != start+70*hour {
		t.Errorf("%+v, %v", lots, err)
	}
	if lots, err := b.Payments(t.Context(), 20261101, 20261101, "KAS", 10); err != nil || len(lots) != 0 {
		t.Errorf("%+v, %v", lots, err)
	}

	// A server that starts from a snapshot has them too, and books none twice.
	told, err := b.ExternalRecords(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	other, seeds := opened(t, t.TempDir()), &ledger.Sheet{}
	told.Enter(seeds)
	other.From(9, func() ledger.Seeds { return seeds.AsSeeds() })
	other.Applied(10, &ledger.Sheet{At: start + 70*hour, Payments: []ledger.Payment{pool, wallet, credit}})
	want, err := b.Payments(t.Context(), 20261101, 20261130, "", 10)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := other.Payments(t.Context(), 20261101, 20261130, "", 10); err != nil || !slices.Equal(got, want) {
		t.Errorf("%+v, %v, want %+v", got, err, want)
	}

	// An exchange has a number of its own for what the pool paid.
	exchange := ledger.Payment{At: start + 12*hour, Coin: "BTC", Nano: 1_500_000_000, Kind: ledger.Paid, Tx: "L1", File: "exchange.csv"}
	later := exchange
	later.At += 48 * hour
	if got := likeness(t, b, "", later, exchange); !slices.Equal(got, []Likeness{New, Twin}) {
		t.Error(got)
	}
}

func TestRejectsThatTheLedgerLacksExplainNoDifference(t *testing.T) {
	b, err := Open(t.TempDir())
	expect.NoError(t, err)
	defer b.Close()
	work := ledger.DeliveredWork{Day: 20261101, Coin: "BTC", Pool: "p", Worker: "w", Deducted: 9, Figures: ledger.Figures{Expected: 100, Refused: 10}}
	b.Applied(1, &ledger.Sheet{At: start, Handed: []ledger.DeliveredWork{work}})
	expect.NoError(t, b.Sync())
	pools, workers, err := b.DeliveredWork(t.Context(), 20261101, 20261130)
	expect.NoError(t, err)
	expect.Equal(t, "the pool's figures", pools[0].Figures, ledger.Figures{Expected: 91, Refused: 1})
	expect.Equal(t, "the worker's figures", workers[0].Figures, work.Figures)
}
