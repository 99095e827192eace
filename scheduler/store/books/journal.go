package books

import (
	"database/sql"
	"errors"
	"sync"

	"github.com/sluice-project/sluice/workload"
)

// JournalTables is the table that a Journal needs beside those of its entries.
const JournalTables = "CREATE TABLE marks(base INTEGER NOT NULL, last INTEGER NOT NULL, filled INTEGER NOT NULL);"

// Journal is a projection of immutable entries. Each comes from one log entry, so inserting it twice
// is harmless. Its methods may be called from any goroutine.
type Journal[T any] struct {
	DB    *sql.DB
	name  string
	enter func(*sql.Tx, []T) error

	writing sync.Mutex // It serialises writes, and is locked before mu.

	mu      sync.Mutex
	marks   coverage
	last    uint64 // last is the index of the newest applied log entry.
	entries []T
}

// coverage records how much of the log a journal covers. Entries after Base, up to Last, arrived one by
// one. Those up to Base are present once Filled is true.
type coverage struct {
	Base, Last uint64
	Filled     bool
}

// OpenJournal opens or creates a journal in a directory. An unreadable database is recreated.
func OpenJournal[T any](p Projection, dir string, enter func(*sql.Tx, []T) error) (*Journal[T], error) {
	var j *Journal[T]
	_, err := p.Open(dir, func(db *sql.DB) error {
		j = &Journal[T]{DB: db, name: p.Name, enter: enter, marks: coverage{Filled: true}}
		err := db.QueryRow("SELECT base, last, filled FROM marks").Scan(&j.marks.Base, &j.marks.Last, &j.marks.Filled)
		j.last = j.marks.Last
		if errors.Is(err, sql.ErrNoRows) { // A new journal starts at the beginning of the log.
			return nil
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return j, nil
}

// From records that the state was restored to a log index. A gap before that index needs a backfill.
// It does not block.
func (j *Journal[T]) From(index uint64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if index > j.last {
		j.marks.Base, j.marks.Filled, j.last = index, false, index
	}
}

// Applied queues the entries that a log entry produced. It does not block.
func (j *Journal[T]) Applied(index uint64, entries []T) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if index <= j.last {
		return // The entry is being replayed after a restart.
	}
	j.last = index
	if j.entries = append(j.entries, entries...); len(j.entries) > MaxWaiting {
		j.entries, j.marks.Base, j.marks.Filled = nil, index, false
	}
}

// MaxWaiting bounds the queue while the disk refuses writes. Dropped entries are backfilled from the history.
const MaxWaiting = 100_000

// Pending reports whether any entries are queued.
func (j *Journal[T]) Pending() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return len(j.entries) > 0
}

// Sync writes the queued entries and the journal's progress.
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
		return workload.Errorf(workload.Internal, "writing %s: %w", j.name, err).Hint("check the disk of this server; the missing entries are booked once the disk is writable")
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.entries = j.entries[min(len(entries), len(j.entries)):]
	j.marks.Last = m.Last
	return nil
}

func (j *Journal[T]) saved() (m coverage) {
	_ = j.DB.QueryRow("SELECT base, last, filled FROM marks").Scan(&m.Base, &m.Last, &m.Filled) // After an error, Sync writes the marks again.
	return m
}

func (j *Journal[T]) write(entries []T, m coverage) error {
	tx, err := j.DB.Begin()
	if err != nil {
		return err
	}
	if err := errors.Join(j.enter(tx, entries), m.save(tx)); err != nil {
		return errors.Join(err, tx.Rollback())
	}
	return tx.Commit()
}

func (m coverage) save(tx *sql.Tx) error {
	if _, err := tx.Exec("DELETE FROM marks"); err != nil {
		return err
	}
	_, err := tx.Exec("INSERT INTO marks VALUES (?, ?, ?)", m.Base, m.Last, m.Filled)
	return err
}

// Missing returns the log index up to which the journal needs a backfill from the history, or 0.
func (j *Journal[T]) Missing() uint64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.marks.Filled {
		return 0
	}
	return j.marks.Base
}

// Fill inserts entries that were read from the history.
func (j *Journal[T]) Fill(entries []T) error {
	j.writing.Lock()
	defer j.writing.Unlock()
	return j.write(entries, j.saved())
}

// Filled completes the backfill up to the index that Missing returned.
func (j *Journal[T]) Filled(upTo uint64) error {
	j.mu.Lock()
	if j.marks.Base == upTo {
		j.marks.Filled = true
	}
	j.mu.Unlock()
	return j.Sync()
}

// Close writes the queued entries and closes the database.
func (j *Journal[T]) Close() error { return errors.Join(j.Sync(), j.DB.Close()) }
