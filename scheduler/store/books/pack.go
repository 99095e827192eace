package books

import (
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// The rows of past days are also stored in packed form. A yearly report sums millions of rows, and
// SQLite returns single rows slowly. Packs are only a cache: without one, the rows are read from their
// table. Code that changes a row must drop the packs of its day.

// grain is a table whose rows are packed.
type grain struct {
	table string
	at    string // at is the key column besides day and who.
	span  int64  // span is 1 if a pack holds a day, and 100 if it holds a month.
}

var (
	byHour = grain{"hours", "hour", 1}
	byDay  = grain{"days", "0", 100}
	byJob  = grain{"jobs", "job", 1}
)

// openPacks drops all packs if another release changed the books without updating them. The row "last"
// holds the log index for which the packs are valid.
func openPacks(db *sql.DB, last uint64) error {
	_, err := db.Exec("DELETE FROM packs WHERE NOT EXISTS (SELECT 1 FROM packs WHERE grain = 'last' AND span = ?)", last)
	return err
}

// setPacksIndex records the log index for which the packs are valid.
func setPacksIndex(tx *sql.Tx, last uint64) error {
	if _, err := tx.Exec("DELETE FROM packs WHERE grain = 'last'"); err != nil {
		return err
	}
	_, err := tx.Exec("INSERT INTO packs VALUES ('last', ?, '')", last)
	return err
}

// touch drops the packs of days whose rows change, and marks these days to be copied again.
func (b *Books) touch(tx *sql.Tx, days ...int64) error {
	for _, day := range days {
		if _, err := tx.Exec("DELETE FROM packs WHERE grain <> 'last' AND span IN (?1, ?1 / 100)", day); err != nil {
			return err
		}
	}
	b.mu.Lock()
	b.needsPacking = b.needsPacking || len(days) > 0
	b.mu.Unlock()
	b.markChanged(days...)
	return nil
}

// queryInts runs a query that returns one column of integers.
func queryInts(tx *sql.Tx, query string, values ...any) ([]int64, error) {
	rows, err := tx.Query(query, values...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var out []int64
	for rows.Next() {
		var day int64
		if err := rows.Scan(&day); err != nil {
			return nil, err
		}
		out = append(out, day)
	}
	return out, rows.Err()
}

// entry is one row of a grain.
type entry struct {
	day, at, who int64
	sums         [sumCount]int64
}

const sumCount = 12

// These are the indexes in entry.sums, in the order of the constant sums.
const (
	ofMillis = iota
	ofWattMillis
	ofRevenue
	ofEnergy
	ofUnpricedWattMillis
	ofUnpricedMillis
	ofUnpricedWork
	ofLostMillis
	ofLost
	ofCoins
	ofUnpricedCoins
	ofEstimatedWattMillis
)

// encode appends a row to a pack: its keys as deltas from the previous row, then its nonzero sums.
func (e *entry) encode(pack []byte, before *entry) []byte {
	pack = binary.AppendVarint(pack, e.day-before.day)
	pack = binary.AppendVarint(pack, e.at-before.at)
	pack = binary.AppendUvarint(pack, uint64(e.who))
	var has uint64
	for i, v := range e.sums {
		if v != 0 {
			has |= 1 << i
		}
	}
	pack = binary.AppendUvarint(pack, has)
	for _, v := range e.sums {
		if v != 0 {
			pack = binary.AppendVarint(pack, v)
		}
	}
	return pack
}

// unpacker reads a pack from its beginning.
type unpacker struct {
	rest []byte
	bad  bool
}

func (u *unpacker) unsigned() uint64 {
	v, n := binary.Uvarint(u.rest)
	if n <= 0 {
		u.rest, u.bad = nil, true
		return 0
	}
	u.rest = u.rest[n:]
	return v
}

func (u *unpacker) signed() int64 {
	v := u.unsigned()
	return int64(v>>1) ^ -int64(v&1)
}

// decode decodes the next row into e, which must hold the previous row.
func (e *entry) decode(u *unpacker) {
	e.day += u.signed()
	e.at += u.signed()
	e.who = int64(u.unsigned())
	has := u.unsigned()
	u.bad = u.bad || has >= 1<<sumCount
	e.sums = [sumCount]int64{}
	for ; has != 0 && !u.bad; has &= has - 1 {
		e.sums[bits.TrailingZeros64(has)] = u.signed()
	}
}

// within returns the SQL condition for a range of days.
func (g grain) within(from, to int64) (text string, values []any) {
	text, values = "day BETWEEN ? AND ?", []any{from, to}
	if g == byHour { // That table is indexed by hour, and no time zone is a whole day from UTC.
		text += " AND hour BETWEEN ? AND ?"
		values = append(values, midnight(int(from)).AddDate(0, 0, -1).UnixMilli(), midnight(int(to)).AddDate(0, 0, 2).UnixMilli())
	}
	return text, values
}

// rows calls each for the rows of some days, from the table itself.
func (g grain) rows(ctx context.Context, tx *sql.Tx, from, to int64, each func(*entry) error) error {
	days, values := g.within(from, to)
	found, err := tx.QueryContext(ctx, "SELECT day, "+g.at+", who, "+sums+" FROM "+g.table+" WHERE "+days, values...)
	if err != nil {
		return err
	}
	defer found.Close()
	var e entry
	into := []any{&e.day, &e.at, &e.who}
	for i := range e.sums {
		into = append(into, &e.sums[i])
	}
	for found.Next() {
		if err := found.Scan(into...); err != nil {
			return err
		}
		if err := each(&e); err != nil {
			return err
		}
	}
	return found.Err()
}

// read calls each for the rows of some days, packed or not.
func (g grain) read(ctx context.Context, tx *sql.Tx, from, to int64, each func(*entry) error) error {
	packs, err := tx.QueryContext(ctx, "SELECT span, rows FROM packs WHERE grain = ? AND span BETWEEN ? AND ? ORDER BY span", g.table, from/g.span, to/g.span)
	if err != nil {
		return err
	}
	defer packs.Close()
	type gap struct{ from, to int64 }
	var open []gap
	next := from // next is the first day that no pack has covered yet.
	for packs.Next() {
		var span int64
		var pack sql.RawBytes
		if err := packs.Scan(&span, &pack); err != nil {
			return err
		}
		if begin := span * g.span; next < begin {
			open = append(open, gap{next, begin - 1})
		}
		next = (span + 1) * g.span
		e, u := entry{}, unpacker{rest: pack}
		for len(u.rest) > 0 {
			e.decode(&u)
			if u.bad {
				return fmt.Errorf("the pack %d of the %s is damaged", span, g.table)
			}
			if from <= e.day && e.day <= to {
				if err := each(&e); err != nil {
					return err
				}
			}
		}
	}
	if err := errors.Join(packs.Err(), packs.Close()); err != nil {
		return err
	}
	for _, days := range append(open, gap{next, to}) {
		if days.from <= days.to {
			if err := g.rows(ctx, tx, days.from, days.to, each); err != nil {
				return err
			}
		}
	}
	return nil
}

// packAge is the age at which a day is packed. Its rows seldom change after that, in any time zone.
const packAge = 48 * time.Hour

// Pack packs the past, a day or a month at a time, and calls rest after each pack.
func (b *Books) Pack(ctx context.Context, rest func()) error {
	b.mu.Lock()
	until, loose := dayOf(b.marks.At.Time().Add(-packAge)), b.needsPacking
	b.needsPacking = false
	b.mu.Unlock()
	if until == b.packed && !loose {
		return nil
	}
	for _, g := range []grain{byHour, byDay, byJob} {
		spans, err := b.unpacked(ctx, g, until)
		if err != nil {
			return fmt.Errorf("packing the books: %w", err)
		}
		for _, span := range spans {
			if err := b.pack(ctx, g, span); err != nil {
				return fmt.Errorf("packing the books: %w", err)
			}
			rest()
			if ctx.Err() != nil {
				return ctx.Err()
			}
		}
	}
	b.packed = until
	return nil
}

// dayOf is the date of a moment in UTC, as yyyymmdd.
func dayOf(at time.Time) int64 {
	y, m, d := at.UTC().Date()
	return int64(y*10000 + int(m)*100 + d)
}

// unpacked lists the spans before a day that have no pack. The newest come first, because they are
// queried most.
func (b *Books) unpacked(ctx context.Context, g grain, until int64) ([]int64, error) {
	rows, err := b.db.QueryContext(ctx, "SELECT DISTINCT day / ?1 AS span FROM days WHERE day < ?2 / ?1 * ?1 AND day / ?1 NOT IN (SELECT span FROM packs WHERE grain = ?3) ORDER BY span DESC", g.span, until, g.table)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var out []int64
	for rows.Next() {
		var span int64
		if err := rows.Scan(&span); err != nil {
			return nil, err
		}
		out = append(out, span)
	}
	return out, rows.Err()
}

func (b *Books) pack(ctx context.Context, g grain, span int64) error {
	b.writing.Lock()
	defer b.writing.Unlock()
	return b.write(func(tx *sql.Tx) error {
		pack, before := []byte{}, entry{}
		if err := g.rows(ctx, tx, span*g.span, (span+1)*g.span-1, func(e *entry) error {
			pack = e.encode(pack, &before)
			before = *e
			return nil
		}); err != nil {
			return err
		}
		_, err := tx.Exec("INSERT INTO packs VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET rows = excluded.rows", g.table, span, pack)
		return err
	})
}

// energySum holds a sum of energy as watt-hours plus watt-milliseconds. In watt-milliseconds alone, a
// large fleet's year would overflow an int64.
type energySum struct{ whole, millis int64 }

func (h *energySum) add(wm int64) {
	h.whole, h.millis = h.whole+wm/workload.HourMillis, h.millis+wm%workload.HourMillis
}
