package books

import (
	"context"
	"database/sql"
)

// PaidCoins lists the coins of all payments, in ascending order.
func (b *Books) PaidCoins(ctx context.Context) (coins []string, err error) {
	err = b.read(ctx, func(tx *sql.Tx) error {
		rows, err := tx.QueryContext(ctx, "SELECT coin FROM payments UNION SELECT coin FROM told ORDER BY coin")
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			var coin string
			if err := rows.Scan(&coin); err != nil {
				return err
			}
			coins = append(coins, coin)
		}
		return rows.Err()
	})
	return coins, err
}
