package books

import (
	"context"
	"database/sql"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
)

// A service is no dimension of the rows. Its rows are those of its replicas, which the books have by job.

// enterReplica notes the service of a row's job, if it has one.
func enterReplica(tx *sql.Tx, k ledger.Key) error {
	if k.Service == "" {
		return nil
	}
	_, err := tx.Exec("INSERT INTO replicas VALUES (?1, ?2) ON CONFLICT DO UPDATE SET service = ?2 WHERE service <> ?2", uint64(k.Job), k.Service)
	return err
}

// loadServices loads the service of each replica that a question about services counts.
func (a *aggregator) loadServices(ctx context.Context, tx *sql.Tx) error {
	if !a.has("service") {
		return nil
	}
	only, filtered := a.Where["service"]
	rows, err := tx.QueryContext(ctx, "SELECT job, service FROM replicas WHERE NOT ? OR service = ?", filtered, only)
	if err != nil {
		return err
	}
	defer rows.Close()
	a.services = map[int64]string{}
	for rows.Next() {
		var job int64
		var service string
		if err := rows.Scan(&job, &service); err != nil {
			return err
		}
		a.services[job] = service
	}
	return rows.Err()
}
