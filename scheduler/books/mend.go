package books

import (
	"database/sql"

	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/workload"
)

// mends tells a price that takes the place of another from one that was missing. It has a fix,
// and nothing was without a price.
func (l late) mends() bool { return l.fix != 0 && l.wm == 0 && l.ms == 0 }

// taker is a row that gets a share of a correction.
type taker struct {
	who, day, job   int64
	part            int
	wm, revenue, ms int64
	share           share
}

// mend books a correction in rows of its own, for each hall, model and person of the hour's line,
// in two parts of the books. It returns the share of the second.
func (b *Books) mend(tx *sql.Tx, l late, first, second int) (rest late, err error) {
	rest = l
	rest.energy, rest.revenue = 0, 0
	if l.energy == 0 && l.revenue == 0 {
		return rest, nil
	}
	rows, err := takers(tx, `SELECT t.who, t.day, 0, w.part, t.wm, t.revenue, t.ms FROM hours t JOIN whose w ON w.id = t.who
		WHERE t.hour = ? AND w.part IN (?, ?) AND w.site = ? AND w.use = ? AND w.coin = ? AND w.tenant = ? AND w.sim = ? AND (w.fix = 0 OR t.ms > 0)
		ORDER BY w.hall, w.model, w.entity, w.person, w.part`, l.hour, first, second, l.line.Site, l.line.Use, l.line.Coin, l.line.Tenant, l.line.Sim)
	if err != nil {
		return rest, err
	}
	shareOut(rows, share{energy: l.energy, revenue: l.revenue})
	for _, r := range rows {
		if r.part != live {
			rest.energy, rest.revenue = rest.energy+r.share.energy, rest.revenue+r.share.revenue
		}
		if err := b.mendRow(tx, l, r); err != nil {
			return rest, err
		}
	}
	return rest, nil
}

// mendRow books the share of one row. Jobs are kept by the day, so they share it by what they
// drew on that day.
func (b *Books) mendRow(tx *sql.Tx, l late, r taker) error {
	if l.fix == ledger.InMonth {
		l.now, l.day = l.hour, int(r.day)
	}
	if err := b.touch(tx, int64(l.day)); err != nil {
		return err
	}
	who, err := amender(tx, r.who, l.fix)
	if err == nil {
		err = amendDay(tx, who, l, r.share)
	}
	if err != nil || (l.line.Tenant == "" && l.line.Use != workload.Training) {
		return err
	}
	jobs, err := takers(tx, "SELECT who, day, job, 0, wm, revenue, ms FROM jobs WHERE day = ? AND who = ? ORDER BY job", r.day, r.who)
	if err != nil {
		return err
	}
	shareOut(jobs, r.share)
	for _, j := range jobs {
		if err := amendJob(tx, who, j.job, l, j.share); err != nil {
			return err
		}
	}
	return nil
}

func takers(tx *sql.Tx, query string, values ...any) ([]taker, error) {
	rows, err := tx.Query(query, values...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var out []taker
	for rows.Next() {
		var t taker
		if err := rows.Scan(&t.who, &t.day, &t.job, &t.part, &t.wm, &t.revenue, &t.ms); err != nil {
			return nil, err
		}
		out = append(out, t)
	}
	return out, rows.Err()
}

// shareOut gives rows the energy by what they drew, and the revenue by what they earned or, where
// that is nothing, by their time.
func shareOut(rows []taker, all share) {
	drawn, earned, time := make([]int64, len(rows)), make([]int64, len(rows)), make([]int64, len(rows))
	some := false
	for i, r := range rows {
		drawn[i], earned[i], time[i], some = r.wm, r.revenue, r.ms, some || r.revenue > 0
	}
	if !some {
		earned = time
	}
	energy, revenue := apportion(all.energy, drawn), apportion(all.revenue, earned)
	for i := range rows {
		rows[i].share = share{energy: energy[i], revenue: revenue[i]}
	}
}

// apportion parts an amount by weights, to the last unit. Without any weight the last gets it.
func apportion(amount int64, weights []int64) []int64 {
	out := make([]int64, len(weights))
	var left int64
	for _, w := range weights {
		left = workload.AddClamped(left, max(w, 0))
	}
	for i, w := range weights {
		w = max(w, 0)
		if i == len(weights)-1 {
			out[i] = amount
		} else if w > 0 {
			out[i] = workload.MulDiv(amount, w, left, workload.Down)
		}
		amount, left = amount-out[i], left-w
	}
	return out
}
