package books

import (
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	_ "modernc.org/sqlite" // the driver

	"github.com/sluice-project/sluice/workload"
)

// connectionOptions give each connection a cache of 128 KiB, since the kernel caches the files too. SQLite's
// default would let a server grow with its databases, by 4 MiB for each connection.
const connectionOptions = "_pragma=journal_mode(wal)&_pragma=synchronous(full)&_pragma=busy_timeout(5000)&_pragma=cache_size(-128)&_txlock=immediate"

// Projection is a SQLite database derived from the history. It is rebuilt if it is missing, damaged or
// of another version.
type Projection struct {
	Name    string // Name appears in messages.
	File    string
	Tables  string // Tables is the schema, which must set user_version to Version.
	Version int
}

// Open opens the database in a directory and calls read. An unreadable database is recreated.
func (p Projection) Open(dir string, read func(*sql.DB) error) (*sql.DB, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	path := filepath.Join(dir, p.File)
	db, err := p.open(path, read)
	if err == nil {
		return db, nil
	}
	var errs []error
	for _, end := range []string{"", "-wal", "-shm"} {
		if err := os.Remove(path + end); err != nil && !errors.Is(err, os.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	if db, err = p.open(path, read); err != nil {
		return nil, workload.Errorf(workload.Internal, "%s in %s: %w", p.Name, dir, err).Hint("check the disk, and start this server again")
	}
	return db, nil
}

func (p Projection) open(path string, read func(*sql.DB) error) (_ *sql.DB, err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600) // SQLite would create the file world-readable.
	if err != nil {
		return nil, err
	}
	if err := f.Close(); err != nil {
		return nil, err
	}
	db, err := sql.Open("sqlite", "file:"+path+"?"+connectionOptions)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, db.Close())
		}
	}()
	var has int
	if err := db.QueryRow("PRAGMA user_version").Scan(&has); err != nil {
		return nil, err
	}
	switch has {
	case p.Version:
	case 0:
		if _, err := db.Exec(p.Tables); err != nil {
			return nil, err
		}
	default:
		return nil, fmt.Errorf("version %d of %s is not known", has, p.Name)
	}
	return db, read(db)
}
