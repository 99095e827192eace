package books

import (
	"context"
	"database/sql"

	"github.com/sluice-project/sluice/workload"
)

// Since leaves out what was booked for an earlier tenant of the same name. The zero value leaves out nothing.
type Since struct {
	Hour workload.Instant // It is the first hour that counts.
	Job  workload.JobID   // It is the first job that counts, in a query by job.
}

// readSince is like read, but skips the rows before Since.
func (q Question) readSince(ctx context.Context, tx *sql.Tx, g grain, each func(*entry) error) error {
	since := q.Since
	from := func(first int64) func(*entry) error {
		return func(e *entry) error {
			if e.at < first {
				return nil
			}
			return each(e)
		}
	}
	switch {
	case q.ByJob():
		return q.read(ctx, tx, g, from(int64(since.Job)))
	case q.has("hour"):
		return q.read(ctx, tx, g, from(int64(since.Hour)))
	}
	// Only the days around that hour need their hours. No time zone is a whole day from UTC.
	day := func(offset int) int { return int(dayOf(since.Hour.Time().UTC().AddDate(0, 0, offset))) }
	last := day(1)
	if !q.Known {
		last = min(last, q.To)
	}
	inTime := from(int64(since.Hour))
	err := byHour.read(ctx, tx, int64(max(q.From, day(-1))), int64(last), func(e *entry) error {
		if q.Until != 0 && e.at >= int64(q.Until) {
			return nil
		}
		return inTime(e)
	})
	if err != nil {
		return err
	}
	q.From = max(q.From, day(2))
	return q.read(ctx, tx, g, each)
}

// corrects reports whether a closed month, as yyyymm, has hours from before Since.
func (s Since) corrects(month int64) bool {
	return s.Hour != 0 && month != 0 && month <= int64(dayOf(s.Hour.Time().UTC()))/100
}
