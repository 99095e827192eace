package books

import (
	"context"
	"database/sql"
	"fmt"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

// enterDelivered adds the work delivered to pools: monthly for each worker, and daily for all together. The daily rows
// explain a difference to the ledger, so they lack the rejected work that the ledger has left out too.
func enterDelivered(tx *sql.Tx, part int, all []ledger.DeliveredWork) error {
	type key struct {
		day    int
		coin   workload.CoinName
		pool   workload.PoolName
		worker string
	}
	sums := map[key]*ledger.Figures{}
	for _, h := range all {
		keys := []key{{h.Day, h.Coin, h.Pool, ""}}
		if h.Worker != "" {
			keys = append(keys, key{h.Day / 100 * 100, h.Coin, h.Pool, h.Worker})
		}
		for _, k := range keys {
			if sums[k] == nil {
				sums[k] = &ledger.Figures{}
			}
			sums[k].Add(h.Figures)
		}
		sums[keys[0]].Add(ledger.Figures{Expected: -h.Deducted, Refused: -h.Deducted})
	}
	for k, f := range sums { // The order does not matter for sums.
		if _, err := tx.Exec(`INSERT INTO handed VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO UPDATE SET ms = ms + excluded.ms, expected = expected + excluded.expected,
			slow = slow + excluded.slow, refused = refused + excluded.refused, accepted = accepted + excluded.accepted, rejected = rejected + excluded.rejected`,
			k.day, k.coin, k.pool, k.worker, part, f.Millis, f.Expected, f.Slow, f.Refused, f.Accepted, f.Rejected); err != nil {
			return err
		}
	}
	return nil
}

// DeliveredWork returns the work delivered to pools between two days (yyyymmdd). The totals for each worker
// cover the whole months of these days.
func (b *Books) DeliveredWork(ctx context.Context, from, to int) (pools, workers []ledger.DeliveredWork, err error) {
	if err := b.syncForReading(ctx); err != nil {
		return nil, nil, err
	}
	b.mu.Lock()
	past := b.marks.pastPart()
	b.mu.Unlock()
	if pools, err = b.queryDelivered(ctx, "0", "worker = '' AND part IN (0, ?) AND day BETWEEN ? AND ?", past, from, to); err == nil {
		workers, err = b.queryDelivered(ctx, "0", "worker <> '' AND part IN (0, ?) AND day BETWEEN ? AND ?", past, from/100*100, to/100*100)
	}
	return pools, workers, err
}

func (b *Books) queryDelivered(ctx context.Context, day, where string, values ...any) ([]ledger.DeliveredWork, error) {
	rows, err := b.db.QueryContext(ctx, "SELECT "+day+`, coin, pool, worker, sum(ms), sum(expected), sum(slow), sum(refused), sum(accepted), sum(rejected)
		FROM handed WHERE `+where+" GROUP BY 1, 2, 3, 4 ORDER BY 1, 2, 3, 4", values...)
	if err != nil {
		return nil, fmt.Errorf("reading the books: %w", err)
	}
	defer rows.Close()
	var out []ledger.DeliveredWork
	for rows.Next() {
		var h ledger.DeliveredWork
		if err := rows.Scan(&h.Day, &h.Coin, &h.Pool, &h.Worker, &h.Millis, &h.Expected, &h.Slow, &h.Refused, &h.Accepted, &h.Rejected); err != nil {
			return nil, fmt.Errorf("reading the books: %w", err)
		}
		out = append(out, h)
	}
	return out, rows.Err()
}
