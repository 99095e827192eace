// Package trail stores the entries of package audit in a SQLite database on each server, so a query by
// person, object or time need not read the history.
//
// Like the books, it is a projection of the log. A database that is missing, damaged or of another
// version is rebuilt from the history. Only the history serves as proof.
package trail

import (
	"database/sql"
	"encoding/json"

	"github.com/sluice-project/sluice/scheduler/report/audit"
	"github.com/sluice-project/sluice/scheduler/store/books"
)

// version must be raised when the table or the output of package audit changes.
const version = 2

const tables = books.JournalTables + `
CREATE TABLE entries(entry INTEGER NOT NULL, part INTEGER NOT NULL, at INTEGER NOT NULL, actor TEXT NOT NULL, origin TEXT NOT NULL, client TEXT NOT NULL,
	what TEXT NOT NULL, kind TEXT NOT NULL, name TEXT NOT NULL, fields TEXT NOT NULL, why TEXT NOT NULL, document TEXT NOT NULL, tenant TEXT NOT NULL,
	PRIMARY KEY(entry, part)) WITHOUT ROWID;
CREATE INDEX by_actor ON entries(actor, entry);
CREATE INDEX by_object ON entries(kind, name, entry);
CREATE INDEX by_tenant ON entries(tenant, entry);
PRAGMA user_version = 2;
`

const file = "trail.db"

// Trail is the database of one server. Its methods may be called from any goroutine.
type Trail struct{ *books.Journal[audit.Entry] }

// Open opens or creates the trail in a directory. An unreadable database is recreated.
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
		if _, err := tx.Exec("INSERT OR REPLACE INTO entries VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
			e.Index, e.Part, e.At, e.Actor, e.From, e.Client, e.What, e.Kind, e.Name, string(fields), e.Why, e.Document, e.Tenant); err != nil {
			return err
		}
	}
	return nil
}
