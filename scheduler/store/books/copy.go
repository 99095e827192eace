package books

import (
	"context"
	"database/sql"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

// Day holds all rows of one day, for copying to another database. It is identical on every server that
// has read the history.
type Day struct {
	Date              int // yyyymmdd
	Hours, Days, Jobs []Fact
	Payments          []Lot // Payments are assigned to days in UTC.
}

// Fact is a row of the books. Hour and Job are 0 in tables that lack these keys.
type Fact struct {
	Hour workload.Instant
	Job  workload.JobID
	ledger.Dimensions
	Sums [sumCount]int64 // SumNames gives the order.
}

// SumNames are the amounts of a Fact, with their units. Money is in millionths, coins are
// in billionths, and work is in millions of hashes.
var SumNames = [sumCount]string{"device_ms", "watt_ms", "revenue_micro", "energy_micro", "unpriced_watt_ms", "unpriced_mining_ms", "unpriced_megahashes",
	"lost_ms", "lost_micro", "coins_nano", "unpriced_coins_nano", "estimated_watt_ms"}

// maxDailyPayments bounds the payments of one day.
const maxDailyPayments = 1_000_000

// markChanged marks days as changed.
func (b *Books) markChanged(days ...int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, day := range days {
		b.touched[day] = true
	}
}

// Touched lists the days that changed since its last call.
func (b *Books) Touched() []int {
	b.mu.Lock()
	defer b.mu.Unlock()
	var out []int
	for _, day := range slices.Sorted(maps.Keys(b.touched)) {
		out = append(out, int(day))
	}
	clear(b.touched)
	return out
}

// AllDays lists the days that have any row or payment.
func (b *Books) AllDays(ctx context.Context) ([]int, error) {
	tx, done, err := b.beginRead(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	days, err := queryInts(tx, "SELECT DISTINCT day FROM days")
	if err != nil {
		return nil, fmt.Errorf("reading the books: %w", err)
	}
	paid, err := queryInts(tx, "SELECT at / 86400000 * 86400000 FROM payments UNION SELECT at / 86400000 * 86400000 FROM told")
	if err != nil {
		return nil, fmt.Errorf("reading the books: %w", err)
	}
	for _, ms := range paid {
		days = append(days, dayOf(workload.Instant(ms).Time()))
	}
	slices.Sort(days)
	var out []int
	for _, day := range slices.Compact(days) {
		out = append(out, int(day))
	}
	return out, nil
}

// beginRead begins a read-only transaction, and returns a function that ends it.
func (b *Books) beginRead(ctx context.Context) (*sql.Tx, func(), error) {
	tx, err := b.db.BeginTx(ctx, &sql.TxOptions{ReadOnly: true})
	if err != nil {
		return nil, nil, fmt.Errorf("reading the books: %w", err)
	}
	return tx, func() { _ = tx.Rollback() }, nil // Nothing was written.
}

// Day returns what the books have of a day.
func (b *Books) Day(ctx context.Context, date int) (Day, error) {
	d := Day{Date: date}
	b.mu.Lock()
	past := b.marks.pastPart()
	b.mu.Unlock()
	tx, done, err := b.beginRead(ctx)
	if err != nil {
		return d, err
	}
	defer done()
	for _, t := range []struct {
		grain
		to *[]Fact
	}{{byHour, &d.Hours}, {byDay, &d.Days}, {byJob, &d.Jobs}} {
		if *t.to, err = t.facts(ctx, tx, date, past); err != nil {
			return d, fmt.Errorf("reading the books: %w", err)
		}
	}
	d.Payments, err = b.Payments(ctx, date, date, "", maxDailyPayments)
	return d, err
}

// facts returns a day's rows with their dimensions. Live and backfilled rows with the same dimensions
// are merged.
func (g grain) facts(ctx context.Context, tx *sql.Tx, date, past int) ([]Fact, error) {
	days, values := g.within(int64(date), int64(date))
	rows, err := tx.QueryContext(ctx, "SELECT "+g.at+` AS at, site, hall, entity, use, coin, model, tenant, person, sim, `+closedFix+`, `+summed+`
		FROM `+g.table+" t JOIN whose w ON w.id = t.who WHERE w.part IN (0, ?) AND "+days+
		" GROUP BY 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11 ORDER BY 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11", append([]any{past}, values...)...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var out []Fact
	for rows.Next() {
		var f Fact
		var at int64
		into := []any{&at, &f.Site, &f.Hall, &f.Entity, &f.Use, &f.Coin, &f.Model, &f.Tenant, &f.Person, &f.Sim, &f.Fix}
		for i := range f.Sums {
			into = append(into, &f.Sums[i])
		}
		if err := rows.Scan(into...); err != nil {
			return nil, err
		}
		switch g {
		case byHour:
			f.Hour = workload.Instant(at)
		case byJob:
			f.Job = workload.JobID(at)
		}
		out = append(out, f)
	}
	return out, rows.Err()
}
