package power

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sort"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/format/sheet"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/audit"
	"github.com/sluice-project/sluice/scheduler/report/proof"
	"github.com/sluice-project/sluice/workload"
)

var zones = []string{"America/Chicago", "Europe/Berlin", "Asia/Kathmandu", "Australia/Lord_Howe", "America/Santiago", "Asia/Irkutsk"}

// contract is a weekly window, known here by its own figures.
type contract struct {
	site        int
	day         time.Weekday
	from, until int // minutes after the midnight of that day
	kind        proof.Kind
}

func contracts() (all []contract) {
	kinds := []proof.Kind{proof.Called, proof.Ban, proof.Least, proof.Offer}
	for i := range 20 { // windows on Saturday night lie across the changes of the clocks
		day, from := []time.Weekday{time.Saturday, time.Tuesday, time.Saturday}[i%3], 21*60+i*7
		all = append(all, contract{i % 6, day, from, 28*60 + i*3, kinds[(i+i/6)%4]})
	}
	return all
}

func policy(t *testing.T) *config.Set {
	var docs []string
	for i, zone := range zones {
		docs = append(docs, fmt.Sprintf("{kind: Site, name: s%d, zone: %s, power: {cap: 9MW}, energyQuota: {amount: 4000MWh, per: month}}", i, zone))
	}
	terms := map[proof.Kind]string{proof.Called: "reduce: {to: 6MW}", proof.Ban: "forbids: [mine]", proof.Least: "floor: {power: 2MW}", proof.Offer: "offer: {baseline: 5MW, pay: 0.1 USD/kWh}"}
	for i, c := range contracts() {
		docs = append(docs, fmt.Sprintf(`{kind: Calendar, name: c%d, site: s%d, %s, window: {days: %s, hours: "%02d:%02d-%02d:%02d"}}`,
			i, c.site, terms[c.kind], strings.ToLower(c.day.String()[:3]), c.from/60, c.from%60, c.until/60%24, c.until%60))
	}
	parsed, err := config.Parse("year", []byte(strings.Join(docs, "\n---\n")))
	if err != nil {
		t.Fatal(err)
	}
	return config.NewSet(parsed...)
}

// meter is a register that shares no code with the record: joules since its start, at each change of the draw.
type meter struct {
	at     []time.Time
	watts  []int64
	joules []int64
}

func (m *meter) draw(at time.Time, watts int64) {
	m.at, m.watts, m.joules = append(m.at, at), append(m.watts, watts), append(m.joules, m.read(at))
}

func (m *meter) read(at time.Time) int64 {
	i := sort.Search(len(m.joules), func(i int) bool { return m.at[i].After(at) }) - 1
	if i < 0 {
		return 0
	}
	return m.joules[i] + m.watts[i]*int64(at.Sub(m.at[i])/time.Second)
}

// year simulates a leader and a follower that restarts from a snapshot every week.
type year struct {
	t        *testing.T
	dir      string
	state    *state.State
	bounds   *proof.Follower
	record   *Record
	recorder proof.Recorder
	meters   [6]meter
}

func (y *year) apply(at time.Time, c state.Command) {
	c.At, c.Version = workload.InstantOf(at), state.SchemaVersion
	data, err := state.Encode(c)
	if err == nil {
		c, err = state.Decode(data)
	}
	if err == nil {
		err = y.state.Apply(y.state.Index+1, c).Err()
	}
	if err != nil {
		y.t.Fatal(err)
	}
	y.record.Applied(y.state.Index, y.bounds.Applied(y.state, c))
}

func (y *year) restart() {
	var err error
	if y.record != nil {
		err = y.record.Close()
	}
	if err == nil {
		y.record, err = Open(y.dir)
	}
	if err != nil {
		y.t.Fatal(err)
	}
	y.record.From(y.state.Index)
	y.bounds = proof.Follow(y.state)
}

func (y *year) play(from, until time.Time) {
	dice := rand.New(rand.NewPCG(1, 2))
	y.restart()
	y.apply(from, state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: policy(y.t)}})
	looks := make([]proof.Sample, len(zones))
	for at, restarted := from, from; ; {
		for i := range looks {
			watts := 1_000_000 + dice.Int64N(7_000_000)
			if at == from || dice.IntN(2) == 0 {
				looks[i] = proof.Sample{Place: state.Place{Site: workload.SiteName(fmt.Sprint("s", i))}, Watts: watts}
				y.meters[i].draw(at, watts)
			}
		}
		now := workload.InstantOf(at)
		changed := y.recorder.Look(now, 24*workload.HourMillis, looks, proof.InForce(y.state.Policy, now, func(workload.SiteName) *int64 { return nil }))
		if last := at.After(until); last || changed || dice.IntN(8) == 0 {
			y.apply(at, state.Command{Metered: &state.PowerMetered{Spans: y.recorder.Take(last || changed)}})
			if last {
				return
			}
		}
		if at.Sub(restarted) > 7*24*time.Hour {
			restarted = at
			y.restart()
		}
		// Samples come seconds apart at first, then up to four hours.
		at = at.Add(time.Duration(1+dice.Int64N([]int64{20, 4 * 3600}[dice.IntN(2)])) * time.Second)
	}
}

// check reads a proof as a spreadsheet does, and holds each row and the sum against the meter.
func (y *year) check(q *Reader, c proof.Call, minutes int64) (rows int, worst float64) {
	first := c.Steps[0]
	r, err := proof.Plan(c, 0, minutes)
	if err != nil {
		y.t.Fatal(err)
	}
	r.Measure(q.Spans(first.Place))
	var file bytes.Buffer
	if err := sheet.WriteCSV(&file, r.Cells(proof.Origin{Orders: make([]audit.Entry, len(c.Steps))})); err != nil {
		y.t.Fatal(err)
	}
	reader := csv.NewReader(&file)
	reader.FieldsPerRecord = -1
	cells, err := reader.ReadAll()
	if err != nil {
		y.t.Fatal(err)
	}
	m := &y.meters[first.Site[1]-'0']
	compare := func(cell string, from, until time.Time) float64 {
		wh, err := strconv.ParseFloat(cell, 64)
		off := math.Abs(wh - float64(m.read(until)-m.read(from))/3600)
		worst = max(worst, off)
		if err != nil || off > 0.0011 {
			y.t.Fatalf("%s of %s, %s to %s: %q Wh are %f off the meter", first.Kind, first.Document, from, until, cell, off)
		}
		return wh
	}
	var rest float64
	for _, row := range cells {
		switch row[0] {
		case "drawn_wh":
			rest = compare(row[1], r.From.Time(), c.Until.Time())
		case "during":
			from, _ := time.Parse(time.RFC3339, row[2])
			seconds, _ := strconv.Atoi(row[3])
			rest -= compare(row[9], from, from.Add(time.Duration(seconds)*time.Second))
			rows++
		}
	}
	if rows == 0 || math.Abs(rest) > 0.0005 {
		y.t.Fatalf("%s of %s: %d rows leave %f Wh of the sum", first.Kind, first.Document, rows, rest)
	}
	return rows, worst
}

// Six sites in six zones and 20 contracts through 2028, with its leap day and all changes of the
// clocks. The short form plays the weeks with the leap day and the changes of spring.
func TestAYearEqualsTheMeter(t *testing.T) {
	from, until := time.Date(2027, 12, 29, 0, 0, 0, 0, time.UTC), time.Date(2029, 1, 4, 0, 0, 0, 0, time.UTC)
	if testing.Short() {
		from, until = time.Date(2028, 2, 24, 0, 0, 0, 0, time.UTC), time.Date(2028, 4, 6, 0, 0, 0, 0, time.UTC)
	}
	y := &year{t: t, dir: t.TempDir(), state: state.New()}
	y.play(from, until)
	defer y.record.Close()
	q := y.record.Read(t.Context())

	var got, want []string
	proofs, rows, worst, kinds := 0, 0, 0.0, map[proof.Kind]bool{}
	for i, c := range q.Calls("", workload.InstantOf(from), workload.InstantOf(until), -1) {
		first, minutes := c.Steps[0], proof.Minutes[i%4]
		if c.Until == 0 || first.At == workload.InstantOf(from) {
			continue // the play has only a part of it
		}
		if len(c.Steps) != 1 {
			t.Fatalf("%s has %d steps: a restart is no change", first.Document, len(c.Steps))
		}
		if first.Document.Kind == config.KindCalendar {
			got = append(got, fmt.Sprint(first.Document.Name, " ", first.Kind, " ", first.At, c.Until))
		} else {
			minutes = 30
		}
		n, off := y.check(q, c, minutes)
		proofs, rows, worst, kinds[first.Kind] = proofs+1, rows+n, max(worst, off), true
	}
	for i, c := range contracts() {
		zone, _ := time.LoadLocation(zones[c.site])
		for day := from.AddDate(0, 0, -2); day.Before(until); day = day.AddDate(0, 0, 1) {
			clock := func(minute int) time.Time {
				return time.Date(day.Year(), day.Month(), day.Day(), 0, minute, 0, 0, zone)
			}
			if day.Weekday() == c.day && clock(c.from).After(from) && clock(c.until).Before(until) {
				want = append(want, fmt.Sprint("c", i, " ", c.kind, " ", workload.InstantOf(clock(c.from)), workload.InstantOf(clock(c.until))))
			}
		}
	}
	for _, w := range want {
		if !slices.Contains(got, w) {
			t.Errorf("no proof of %s", w)
		}
	}
	if q.Err() != nil || len(got) != len(want) || len(kinds) != 6 {
		t.Errorf("%d windows are proven of %d; kinds %v; %v", len(got), len(want), kinds, q.Err())
	}
	t.Logf("%d proofs with %d rows; the greatest difference from the meter is %.4f Wh", proofs, rows, worst)
}
