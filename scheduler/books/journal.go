package books

import (
	"database/sql"
	"errors"
	"sync"

	"github.com/sluice-project/sluice/workload"
)

// JournalTables is the table that a Journal needs beside those of its entries.
const JournalTables = "CREATE TABLE marks(base INTEGER NOT NULL, last INTEGER NOT NULL, filled INTEGER NOT NULL);"

// Journal is a projection whose entries come from one entry of the log each and never change, so
// that they may be entered twice. Its methods may be called from any goroutine.
type Journal[T any] struct {
	DB    *sql.DB
	name  string
	enter func(*sql.Tx, []T) error

	writing sync.Mutex // one write at a time; taken before mu

	mu      sync.Mutex
	marks   reach
	last    uint64 // of the log
	entries []T
}

// reach says how far a journal goes: entries of the log behind Base came one by one, up
// to Last. Those up to Base are here once they are Filled in.
type reach struct {
	Base, Last uint64
	Filled     bool
}

// OpenJournal opens a journal in a directory, or begins it. One that cannot be read is begun anew.
func OpenJournal[T any](p Projection, dir string, enter func(*sql.Tx, []T) error) (*Journal[T], error) {
	var j *Journal[T]
	_, err := p.Open(dir, func(db *sql.DB) error {
		j = &Journal[T]{DB: db, name: p.Name, enter: enter, marks: reach{Filled: true}}
		err := db.QueryRow("SELECT base, last, filled FROM marks").Scan(&j.marks.Base, &j.marks.Last, &j.marks.Filled)
		j.last = j.marks.Last
		if errors.Is(err, sql.ErrNoRows) { // a new journal follows a log that begins
			return nil
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return j, nil
}

// From says that the state is now the one after an entry of the log. What lies between
// that and the last one known here has to be filled in. It does not wait.
func (j *Journal[T]) From(index uint64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if index > j.last {
		j.marks.Base, j.marks.Filled, j.last = index, false, index
	}
}

// Applied adds what an entry of the log brought. It does not wait.
func (j *Journal[T]) Applied(index uint64, entries []T) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if index <= j.last {
		return // it comes again, after a restart
	}
	j.last = index
	if j.entries = append(j.entries, entries...); len(j.entries) > MaxWaiting {
		j.entries, j.marks.Base, j.marks.Filled = nil, index, false
	}
}

// MaxWaiting bounds what waits for a disk that takes nothing: the history has it too.
const MaxWaiting = 100_000

// Pending reports whether there is anything to write for who asks.
func (j *Journal[T]) Pending() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return len(j.entries) > 0
}

// Sync writes what came so far, and how far it reaches.
func (j *Journal[T]) Sync() error {
	j.writing.Lock()
	defer j.writing.Unlock()
	j.mu.Lock()
	entries, m := j.entries, j.marks
	m.Last = j.last
	j.mu.Unlock()
	if len(entries) == 0 && m == j.saved() {
		return nil
	}
	if err := j.write(entries, m); err != nil {
		return workload.Errorf(workload.Internal, "writing %s: %w", j.name, err).Hint("look at the disk of this server; the missing entries are booked once the disk takes writes")
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.entries = j.entries[min(len(entries), len(j.entries)):]
	j.marks.Last = m.Last
	return nil
}

func (j *Journal[T]) saved() (m reach) {
	_ = j.DB.QueryRow("SELECT base, last, filled FROM marks").Scan(&m.Base, &m.Last, &m.Filled) // else it is written anew
	return m
}

func (j *Journal[T]) write(entries []T, m reach) error {
	tx, err := j.DB.Begin()
	if err != nil {
		return err
	}
	if err := errors.Join(j.enter(tx, entries), m.save(tx)); err != nil {
		return errors.Join(err, tx.Rollback())
	}
	return tx.Commit()
}

func (m reach) save(tx *sql.Tx) error {
	if _, err := tx.Exec("DELETE FROM marks"); err != nil {
		return err
	}
	_, err := tx.Exec("INSERT INTO marks VALUES (?, ?, ?)", m.Base, m.Last, m.Filled)
	return err
}

// Missing says up to which entry of the log the history has to fill the journal in; 0:
// nothing is missing.
func (j *Journal[T]) Missing() uint64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.marks.Filled {
		return 0
	}
	return j.marks.Base
}

// Fill adds what entries of the history brought.
func (j *Journal[T]) Fill(entries []T) error {
	j.writing.Lock()
	defer j.writing.Unlock()
	return j.write(entries, j.saved())
}

// Filled says that the history is in up to what was Missing.
func (j *Journal[T]) Filled(upTo uint64) error {
	j.mu.Lock()
	if j.marks.Base == upTo {
		j.marks.Filled = true
	}
	j.mu.Unlock()
	return j.Sync()
}

// Close writes what is left.
func (j *Journal[T]) Close() error { return errors.Join(j.Sync(), j.DB.Close()) }
