// Package trail keeps what people changed, as package audit tells it, in a SQLite database
// of each server, so that a question by person, object or time need not read the history.
//
// Like the books it is a projection of the log: what is missing, damaged or of another
// version is made anew from the history, which alone is proof.
package trail

import (
	"database/sql"
	"encoding/json"

	"github.com/sluice-project/sluice/scheduler/audit"
	"github.com/sluice-project/sluice/scheduler/books"
)

// version is that of the table and of what package audit tells: raise it with either.
const version = 1

const tables = books.JournalTables + `
CREATE TABLE entries(entry INTEGER NOT NULL, part INTEGER NOT NULL, at INTEGER NOT NULL, actor TEXT NOT NULL, origin TEXT NOT NULL, client TEXT NOT NULL,
	what TEXT NOT NULL, kind TEXT NOT NULL, name TEXT NOT NULL, fields TEXT NOT NULL, why TEXT NOT NULL, document TEXT NOT NULL, PRIMARY KEY(entry, part)) WITHOUT ROWID;
CREATE INDEX by_actor ON entries(actor, entry);
CREATE INDEX by_object ON entries(kind, name, entry);
PRAGMA user_version = 1;
`

const file = "trail.db"

// Trail is the database of one server. Its methods may be called from any goroutine.
type Trail struct{ *books.Journal[audit.Entry] }

// Open opens the trail in a directory, or begins it. One that cannot be read is begun anew.
func Open(dir string) (*Trail, error) {
	j, err := books.OpenJournal(books.Projection{Name: "the trail of changes", File: file, Tables: tables, Version: version}, dir, enter)
	if err != nil {
		return nil, err
	}
	return &Trail{j}, nil
}

func enter(tx *sql.Tx, entries []audit.Entry) error {
	for _, e := range entries {
		fields, err := json.Marshal(e.Fields)
		if err != nil {
			return err
		}
		if _, err := tx.Exec("INSERT OR REPLACE INTO entries VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
			e.Index, e.Part, e.At, e.Actor, e.From, e.Client, e.What, e.Kind, e.Name, string(fields), e.Why, e.Document); err != nil {
			return err
		}
	}
	return nil
}
