package books

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/workload"
)

// Key is what rows can be told apart by.
type Key string

// keys are in the order in which people are told of them.
var keys = []Key{"year", "month", "day", "hour", "site", "hall", "entity", "use", "coin", "model", "tenant", "person", "job", "kind", "corrects", "entry"}

// Keys lists them.
func Keys() []Key { return slices.Clone(keys) }

// inTime are the keys that are no name.
func (k Key) inTime() bool { return slices.Contains([]Key{"year", "month", "day", "hour"}, k) }

// Question asks for the sums of some days, by some keys. Days are those of the site, as
// yyyymmdd, both included. Only rows with the values in Where count.
type Question struct {
	From, To int
	By       []Key
	Where    map[Key]string
	// Known: a correction of a closed month counts for that month, not for the day of its entry.
	Known bool
	// Most is how many rows are taken; where there are more, that is an error.
	Most int
}

// Row is one answer: the values of the keys, and what they come to.
type Row struct {
	Keys []string
	Totals
}

// Totals are what time came to. Money is in micro-units, and costs count positive.
type Totals struct {
	DeviceMillis int64
	WattHours    int64 // rounded to the nearest
	ledger.Accounts
	// What the amounts are without, as no price is known.
	UnpricedWattHours, UnpricedMiningMillis int64
	LostMillis                              int64 // device time whose work no checkpoint held
	Lost                                    workload.Money
	// Coins is what was mined, in billionths, as the difficulty told, and UnpricedCoins
	// the part without a price. Of several coins together they say nothing.
	Coins, UnpricedCoins int64
	EstimatedWattHours   int64 // of WattHours: nobody measured them
}

// grain is the smallest table that tells some keys apart.
func (q Question) grain() (grain, error) {
	has := func(k Key) bool {
		_, asked := q.Where[k]
		return asked || slices.Contains(q.By, k)
	}
	switch {
	case has("hour") && has("job"):
		return grain{}, workload.Errorf(workload.Invalid, "jobs are booked by the day, not by the hour").Hint("ask by job and day, or by hour and person")
	case has("hour"):
		return byHour, nil
	case has("job"):
		return byJob, nil
	}
	return byDay, nil
}

// check refuses what the books cannot tell apart.
func (q Question) check() error {
	var unknown []string
	for _, k := range q.By {
		if !slices.Contains(keys, k) {
			unknown = append(unknown, string(k))
		}
	}
	for k := range q.Where {
		if !slices.Contains(keys, k) || k.inTime() {
			unknown = append(unknown, string(k))
		}
	}
	if len(unknown) > 0 {
		slices.Sort(unknown)
		names := make([]string, len(keys))
		for i, k := range keys {
			names[i] = string(k)
		}
		return workload.Errorf(workload.Invalid, "the books know no %q", unknown[0]).Hint("they can be grouped by %s", strings.Join(names, ", "))
	}
	if q.Known && (slices.Contains(q.By, "day") || slices.Contains(q.By, "hour") || q.From%100 > 1 || midnight(q.To).AddDate(0, 0, 1).Day() != 1) {
		return workload.Errorf(workload.Invalid, "a correction names its month, not its day").Hint("ask for whole months, and not by day or hour")
	}
	return nil
}

// Ask answers a question, in the order of the keys. Only hours that are over count.
func (b *Books) Ask(ctx context.Context, q Question) ([]Row, error) {
	if err := q.check(); err != nil {
		return nil, err
	}
	grain, err := q.grain()
	if err != nil {
		return nil, err
	}
	sums, err := q.adder()
	if err != nil {
		return nil, err
	}
	if err := b.Sync(); err != nil {
		return nil, err
	}
	b.mu.Lock()
	past := b.marks.past()
	b.mu.Unlock()
	tx, done, err := b.reading(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	if err = sums.own(ctx, tx, past); err == nil {
		to := q.To
		if q.Known {
			to = LastDay
		}
		err = grain.read(ctx, tx, int64(q.From), int64(to), sums.add)
	}
	if workload.KindOf(err) == workload.Invalid {
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("reading the books: %w", err)
	}
	return sums.answer(), nil
}

// LastDay lies behind all days of the books.
const LastDay = 99991231

// midnight is the beginning of a day, yyyymmdd, in UTC.
func midnight(day int) time.Time {
	return time.Date(day/10000, time.Month(day/100%100), day%100, 0, 0, 0, 0, time.UTC)
}

// kinds are the values of the key "kind": what no device really did is told apart.
var kinds = map[string]string{"0": "real", "1": "simulated"}

// show is a key's value as people read it.
func (k Key) show(v string) string {
	switch {
	case k == "corrects" && v == "0":
		return ""
	case (k == "month" || k == "corrects") && len(v) == 6:
		return v[:4] + "-" + v[4:]
	case k == "day" && len(v) == 8:
		return v[:4] + "-" + v[4:6] + "-" + v[6:]
	case k == "hour":
		ms, _ := strconv.ParseInt(v, 10, 64) // a column of integers
		return time.UnixMilli(ms).UTC().Format(time.RFC3339)
	case k == "kind":
		return kinds[v]
	}
	return v
}

// value is what show showed, as the column has it.
func (k Key) value(shown string) string {
	if k == "kind" {
		for v, name := range kinds { // each has one: order does not matter
			if name == shown {
				return v
			}
		}
	}
	if k == "corrects" {
		if shown == "" {
			return "0"
		}
		return strings.ReplaceAll(shown, "-", "")
	}
	return shown
}
