// Package books keeps what the accounts came to by all that a company asks them by:
// site, hall, legal entity, use, coin, model, tenant, person and job, for years, in a
// SQLite database of each server.
//
// It is a projection of the log. The state tells what each command booked
// (state.KeepSheet), and that is added up here; a database that is missing, damaged or
// of another version is made anew from the history. Until that is through, the hours
// that the accounts keep themselves stand in, which know no hall, model, person or job.
package books

import (
	"database/sql"
	"errors"
	"sync"

	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/workload"
)

// Parts say how rows came here. Seeds and filled ones are of the same time: only the
// seeds count until all is filled in, only the others afterwards.
const (
	live   = 0
	seeded = 1
	filled = 2
)

// Books is the database of one server. Its methods may be called from any goroutine.
type Books struct {
	db *sql.DB

	writing sync.Mutex // one write at a time; taken before mu
	ids     map[whose]int64
	packed  int64 // the day before which all was packed when Pack was last called

	mu     sync.Mutex
	marks  marks
	sheet  ledger.Sheet // entered, and not written yet
	last   uint64       // of the log, in sheet
	anew   *anew        // how the books are to begin first
	closed bool
	// touched are the days whose rows have changed since somebody asked, loose: since they
	// were packed.
	touched map[int64]bool
	loose   bool

	unusual unusualDays
}

type whose struct {
	part int
	ledger.Whose
}

// marks say how far the books reach: entries of the log behind Base are entered one by
// one, up to Last. Those up to Base are seeded, until they are Filled.
type marks struct {
	Base, Last uint64
	Filled     bool
	At         workload.Instant // the log's time at Last
}

// Open opens the books in a directory, or begins them. Books that cannot be read are
// begun anew.
func Open(dir string) (*Books, error) {
	var b *Books
	_, err := Projection{"the books", "books.db", tables, version}.Open(dir, func(db *sql.DB) error {
		b = &Books{db: db, ids: map[whose]int64{}, touched: map[int64]bool{}}
		if err := b.loadMarks(); err != nil {
			return err
		}
		if _, err := db.Exec(later); err != nil {
			return err
		}
		return openPacks(db, b.marks.Last)
	})
	if err != nil {
		return nil, err
	}
	return b, nil
}

// anew is how books begin: after an entry of the log, with what the accounts keep.
type anew struct {
	index uint64
	seeds *ledger.Sheet
}

// From says that the state is now the one after an entry of the log, whose accounts seed
// books that did not follow it so far. It does not wait.
func (b *Books) From(index uint64, accounts func() *ledger.Sheet) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.sheet, b.last, b.anew = ledger.Sheet{}, b.marks.Last, nil
	if b.marks.Base <= index && index <= b.marks.Last {
		return // entries up to Last come again, and are passed over
	}
	b.last, b.anew = index, &anew{index, accounts()}
}

// seed makes the books those of a state that they did not follow.
func (b *Books) seed(tx *sql.Tx, from *anew) error {
	for _, table := range emptied {
		if _, err := tx.Exec("DELETE FROM " + table); err != nil {
			return err
		}
	}
	clear(b.ids)
	return b.enter(tx, seeded, from.seeds)
}

// Applied adds what an entry of the log booked; nil: nothing. It does not wait.
func (b *Books) Applied(index uint64, sheet *ledger.Sheet) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if index <= b.last {
		return // it comes again, after a restart
	}
	b.last = index
	if sheet != nil {
		b.sheet.Join(sheet)
	}
}

// Sync writes what was entered so far.
func (b *Books) Sync() error {
	b.writing.Lock()
	defer b.writing.Unlock()
	b.mu.Lock()
	sheet, begun, m := b.sheet, b.anew, b.marks
	if begun != nil {
		m = marks{Base: begun.index, Filled: begun.index == 0, At: begun.seeds.At}
	}
	m.Last, m.At = b.last, max(m.At, sheet.At)
	if m == b.marks || b.closed {
		b.mu.Unlock()
		return nil
	}
	b.sheet, b.anew = ledger.Sheet{}, nil
	b.mu.Unlock()
	err := b.write(func(tx *sql.Tx) error {
		if begun != nil {
			if err := b.seed(tx, begun); err != nil {
				return err
			}
		}
		if err := b.enter(tx, live, &sheet); err != nil {
			return err
		}
		if err := b.correct(tx, sheet.Corrections, m); err != nil {
			return err
		}
		return m.save(tx)
	})
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case err == nil && b.anew == nil:
		b.marks = m
	case err == nil: // another state came meanwhile
	case b.anew == nil: // a database that is full or gone is no reason to stop deciding
		sheet.Join(&b.sheet)
		b.sheet, b.anew = sheet, begun
	}
	if err != nil {
		return workload.Errorf(workload.Internal, "writing the books: %w", err).Hint("check this server's disk; the missing entries are added once it can be written")
	}
	return nil
}

func (b *Books) write(do func(*sql.Tx) error) error {
	tx, err := b.db.Begin()
	if err != nil {
		return err
	}
	if err := do(tx); err != nil {
		clear(b.ids) // some may be of this transaction
		return errors.Join(err, tx.Rollback())
	}
	return tx.Commit()
}

// Close writes what is left.
func (b *Books) Close() error {
	err := b.Sync()
	b.mu.Lock()
	b.closed = true
	b.mu.Unlock()
	return errors.Join(err, b.db.Close())
}

// Missing says up to which entry of the log the history has to fill the books in; 0:
// nothing is missing.
func (b *Books) Missing() uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.marks.Filled || b.anew != nil {
		return 0
	}
	return b.marks.Base
}
