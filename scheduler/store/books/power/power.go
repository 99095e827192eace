// Package power stores the draw of sites and halls, and the changes in their obligations, in a SQLite
// database on each server. Package proof produces these entries.
//
// Like the books, it is a projection of the log. A database that is missing, damaged or of another
// version is rebuilt from the history.
package power

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"iter"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/proof"
	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/workload"
)

// File is the database's name.
const File = "power.db"

// version must be raised when the tables or the output of proof.Follower change. A raise must carry the trends over (past.Extract).
const version = 3

const tables = books.JournalTables + `
CREATE TABLE spans(site TEXT NOT NULL, hall TEXT NOT NULL, grp TEXT NOT NULL, until INTEGER NOT NULL, ms INTEGER NOT NULL, low INTEGER NOT NULL, high INTEGER NOT NULL,
	wm INTEGER NOT NULL, estimated INTEGER NOT NULL, mining INTEGER NOT NULL, pooled INTEGER NOT NULL, source INTEGER NOT NULL,
	rise INTEGER NOT NULL, counted INTEGER NOT NULL, serving INTEGER NOT NULL, PRIMARY KEY(site, hall, grp, until)) WITHOUT ROWID;
CREATE TABLE edges(subject TEXT NOT NULL, entry INTEGER NOT NULL, part INTEGER NOT NULL, at INTEGER NOT NULL, ends INTEGER NOT NULL,
	id TEXT NOT NULL, site TEXT NOT NULL, name TEXT NOT NULL, event TEXT NOT NULL, source TEXT NOT NULL, edge TEXT NOT NULL, UNIQUE(subject, entry, part));
CREATE INDEX by_id ON edges(id);
CREATE INDEX by_name ON edges(name, at);
CREATE INDEX of_events ON edges(subject, at, site) WHERE event != '';
CREATE INDEX by_time ON edges(at);
PRAGMA user_version = 3;
`

// Record is the database of one server. Its methods may be called from any goroutine.
type Record struct{ *books.Journal[proof.Entry] }

// Open opens or creates the record in a directory. An unreadable database is recreated.
func Open(dir string) (*Record, error) {
	j, err := books.OpenJournal(books.Projection{Name: "the record of power", File: File, Tables: tables, Version: version}, dir, enter)
	if err != nil {
		return nil, err
	}
	return &Record{j}, nil
}

func enter(tx *sql.Tx, entries []proof.Entry) error {
	span, err := tx.Prepare("INSERT OR REPLACE INTO spans VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)")
	if err != nil {
		return err
	}
	defer span.Close()
	for _, e := range entries {
		for _, s := range e.Spans {
			if _, err := span.Exec(string(s.Site), string(s.Hall), s.Group, int64(s.Until()), s.Millis, s.Low, s.High, s.WattMillis, s.Estimated, s.Mining, s.Pooled, int64(s.Source), s.Rise, s.Counted, s.Serving); err != nil {
				return err
			}
		}
		for part, edge := range e.Edges {
			text, err := json.Marshal(edge)
			if err != nil {
				return err
			}
			subject := fmt.Sprintf("%s/%s/%s %s %s %s", edge.Site, edge.Hall, edge.Group, edge.Kind, edge.Document, edge.Event)
			if _, err := tx.Exec("INSERT OR REPLACE INTO edges VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
				subject, e.Index, part, edge.At, edge.Ends && !edge.Pause, edge.ID(), edge.Site, edge.Document.Name, edge.Event, edge.Source().Name, string(text)); err != nil {
				return err
			}
		}
	}
	return nil
}

// Reader runs queries on the record. It keeps the first error, so the caller checks only once.
type Reader struct {
	ctx context.Context
	db  *sql.DB
	err error
}

// Read returns a reader that sees everything the server has applied.
func (r *Record) Read(ctx context.Context) *Reader {
	q := &Reader{ctx: ctx, db: r.DB}
	if r.Pending() {
		q.err = r.Sync()
	}
	return q
}

// Err returns the first error of any query.
func (q *Reader) Err() error {
	if q.err != nil {
		return fmt.Errorf("reading the record of power: %w", q.err)
	}
	return nil
}

// rows scans each row of a query into the same variables.
func (q *Reader) rows(query string, values []any, into ...any) func(yield func() bool) {
	return func(yield func() bool) {
		if q.err != nil {
			return
		}
		rows, err := q.db.QueryContext(q.ctx, query, values...)
		q.err = err
		if err != nil {
			return
		}
		defer rows.Close()
		for rows.Next() {
			if q.err = rows.Scan(into...); q.err != nil || !yield() {
				return
			}
		}
		q.err = rows.Err()
	}
}

// Spans returns the spans of a place.
func (q *Reader) Spans(p state.Place) proof.Spans {
	return func(from, until workload.Instant) iter.Seq[state.Span] {
		return func(yield func(state.Span) bool) {
			s := state.Span{Place: p}
			for range q.rows("SELECT until - ms, ms, low, high, wm, estimated, mining, pooled, source, rise, counted, serving FROM spans WHERE site = ? AND hall = ? AND grp = ? AND until > ? ORDER BY until",
				[]any{p.Site, p.Hall, p.Group, from},
				(*int64)(&s.From), &s.Millis, &s.Low, &s.High, &s.WattMillis, &s.Estimated, &s.Mining, &s.Pooled, (*int)(&s.Source), &s.Rise, &s.Counted, &s.Serving) {
				if s.From >= until || !yield(s) {
					return
				}
			}
		}
	}
}

// Covered is a place with the time from its first span to the end of its last.
type Covered struct {
	state.Place
	From, Until workload.Instant
}

// Places lists the places that have spans, in order. It seeks to each place without scanning its spans.
func (q *Reader) Places() (all []Covered) {
	for after := (state.Place{}); ; {
		var c Covered
		for range q.rows(`SELECT site, hall, grp, until - ms, (SELECT max(until) FROM spans WHERE site = s.site AND hall = s.hall AND grp = s.grp) FROM spans s
			WHERE (site, hall, grp, until) > (?, ?, ?, 9223372036854775807) ORDER BY site, hall, grp, until LIMIT 1`,
			[]any{after.Site, after.Hall, after.Group}, &c.Site, &c.Hall, &c.Group, &c.From, &c.Until) {
			all = append(all, c)
		}
		after = c.Place
		if c.Site == "" {
			return all
		}
	}
}

// begins selects the edges b that begin a call other than an event: the edge before them ended one, or there is none.
const begins = `SELECT subject, entry, part FROM edges b WHERE NOT ends AND event = '' AND
	coalesce((SELECT ends FROM edges WHERE subject = b.subject AND (entry, part) < (b.entry, b.part) ORDER BY entry DESC, part DESC LIMIT 1), 1) AND `

// Calls lists the calls in force between two instants, oldest first. An empty site selects all sites, and a negative
// most all calls.
func (q *Reader) Calls(site workload.SiteName, from, until workload.Instant, most int) []proof.Call {
	all := q.calls(`at < ?1 AND ?3 IN ('', site) AND
		coalesce((SELECT at > max(?2, b.at) FROM edges WHERE subject = b.subject AND ends AND (entry, part) > (b.entry, b.part) ORDER BY entry, part LIMIT 1), 1)
		ORDER BY at, subject LIMIT ?4`, until, from, site, most)
	for _, c := range q.events(`?3 IN ('', site) GROUP BY subject HAVING min(at) < ?1 AND
		(max(at) > ?2 OR NOT (SELECT ends FROM edges WHERE subject = e.subject ORDER BY entry DESC, part DESC LIMIT 1)) ORDER BY subject`, until, from, site) {
		if c.Steps[0].At < until && (c.Until == 0 || c.Until > from) { // A change may have moved the event.
			all = append(all, c)
		}
	}
	slices.SortStableFunc(all, func(a, b proof.Call) int { return cmp.Compare(a.Steps[0].At, b.Steps[0].At) })
	if most >= 0 && len(all) > most {
		return all[:most]
	}
	return all
}

// Measure fills a report with the draw of its place, and with a baseline that avoids the site's other calls.
func (q *Reader) Measure(r *proof.Report) {
	first := r.Steps[0]
	var others []proof.Call
	if r.MeasuresBaseline() {
		others = q.Calls(first.Site, first.At-proof.Lookback, first.At+1, -1)
	}
	r.Measure(q.Spans(first.Place), others...)
}

// Find returns the call with an ID, or else the newest call of each subject whose document has that name. An event
// is also found by its ID at the VTN, and by the name of any of its orders.
func (q *Reader) Find(id string) []proof.Call {
	if found := q.calls("id = ? ORDER BY entry DESC, part DESC LIMIT 1", id); len(found) > 0 {
		return found
	}
	var subject string
	var subjects []string
	for range q.rows("SELECT DISTINCT subject FROM edges WHERE name = ? ORDER BY subject", []any{id}, &subject) {
		subjects = append(subjects, subject)
	}
	var found []proof.Call
	for _, subject := range subjects {
		found = append(found, q.calls("subject = ? ORDER BY entry DESC, part DESC LIMIT 1", subject)...)
	}
	if len(found) > 0 {
		return found
	}
	return q.events("? IN (id, name, event, source) GROUP BY subject ORDER BY subject", id)
}

// events returns the calls of the events that have edges e of some kind.
func (q *Reader) events(where string, values ...any) (all []proof.Call) {
	var subject string
	var subjects []string
	for range q.rows("SELECT subject FROM edges e WHERE event != '' AND "+where, values, &subject) {
		subjects = append(subjects, subject)
	}
	for _, subject := range subjects {
		if c := proof.EventCall(slices.Collect(q.edges(subject, 0, 0))); len(c.Steps) > 0 {
			all = append(all, c)
		}
	}
	return all
}

// edges yields the edges of a subject from one of them on, in the order of the log.
func (q *Reader) edges(subject string, entry, part int64) iter.Seq[proof.Edge] {
	return func(yield func(proof.Edge) bool) {
		var text []byte
		for range q.rows("SELECT edge FROM edges WHERE subject = ? AND (entry, part) >= (?, ?) ORDER BY entry, part", []any{subject, entry, part}, &text) {
			var e proof.Edge
			if q.err = json.Unmarshal(text, &e); q.err != nil || !yield(e) {
				return
			}
		}
	}
}

func (q *Reader) calls(where string, values ...any) (all []proof.Call) {
	type key struct {
		subject     string
		entry, part int64
	}
	var k key
	var firsts []key
	for range q.rows(begins+where, values, &k.subject, &k.entry, &k.part) {
		firsts = append(firsts, k)
	}
	for _, k := range firsts {
		var c proof.Call
		for e := range q.edges(k.subject, k.entry, k.part) {
			if e.Ends {
				c.Until = e.At
				break
			}
			// A starting server repeats the terms in force.
			if n := len(c.Steps); n == 0 || c.Steps[n-1].Terms != e.Terms || c.Steps[n-1].Text != e.Text {
				c.Steps = append(c.Steps, e)
			}
		}
		if len(c.Steps) > 0 {
			all = append(all, c)
		}
	}
	return all
}
