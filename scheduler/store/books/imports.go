package books

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/report/settle"
	"github.com/sluice-project/sluice/workload"
)

// Import is a booked file with its payments, oldest first.
type Import struct {
	ledger.Import
	File        string
	Lots        []Lot // A file of withdrawals has none.
	First, Last workload.Instant
}

// ImportID derives an import's short ID from a text that identifies it.
func ImportID(of string) string {
	sum := sha256.Sum256([]byte(of))
	return hex.EncodeToString(sum[:5])
}

// importOf returns the ID of a payment's import. Older releases stored none, so each of their files
// counts as one import.
func importOf(p ledger.Payment) string {
	if p.Import != "" {
		return p.Import
	}
	return ImportID("file " + p.File)
}

// enterImports records who booked an import and who undid it. The result does not depend on the order
// in which the log and the history deliver these events.
func enterImports(tx *sql.Tx, all []ledger.Import) error {
	for _, i := range all {
		if _, err := tx.Exec("INSERT INTO imports VALUES (?, 0, '', 0, 0, '', 0, '') ON CONFLICT DO NOTHING", i.ID); err != nil {
			return err
		}
		if _, err := tx.Exec("UPDATE imports SET entry = ?2, person = ?3, at = ?4 WHERE id = ?1 AND ?2 > 0 AND (entry = 0 OR entry > ?2)", i.ID, i.Index, i.By, i.At); err != nil {
			return err
		}
		if _, err := tx.Exec("UPDATE imports SET undone = 1, undone_by = ?2, undone_at = ?3, because = ?4 WHERE id = ?1 AND ?5 AND (NOT undone OR undone_at > ?3)",
			i.ID, i.UndoneBy, i.UndoneAt, i.Because, i.Undone); err != nil {
			return err
		}
	}
	return nil
}

func importsOf(ctx context.Context, tx *sql.Tx) (map[string]ledger.Import, error) {
	rows, err := tx.QueryContext(ctx, "SELECT id, entry, person, at, undone, undone_by, undone_at, because FROM imports")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	out := map[string]ledger.Import{}
	for rows.Next() {
		var i ledger.Import
		if err := rows.Scan(&i.ID, &i.Index, &i.By, &i.At, &i.Undone, &i.UndoneBy, &i.UndoneAt, &i.Because); err != nil {
			return nil, err
		}
		out[i.ID] = i
	}
	return out, rows.Err()
}

// Imports lists all imports, oldest first, including undone ones. Their lots are not priced.
func (b *Books) Imports(ctx context.Context) (out []Import, err error) {
	err = b.read(ctx, func(tx *sql.Tx) error {
		imports, err := importsOf(ctx, tx)
		if err != nil {
			return err
		}
		told, err := reportedPayments(ctx, tx)
		place := map[string]int{}
		for _, l := range told {
			l.Import = importOf(l.Payment)
			i, known := place[l.Import]
			if !known {
				i, place[l.Import] = len(out), len(out)
				out = append(out, Import{Import: imports[l.Import], File: l.File, First: l.At})
				out[i].ID = l.Import
			}
			out[i].Last = l.At
			if l.IsReceipt() {
				out[i].Lots = append(out[i].Lots, Lot{Entry: l})
			}
		}
		return err
	})
	return out, err
}

// Import returns the import with an ID, and prices its lots. Each lot has the income that it brings today.
func (b *Books) Import(ctx context.Context, id string) (Import, error) {
	all, err := b.Imports(ctx)
	if err != nil {
		return Import{}, err
	}
	i := slices.IndexFunc(all, func(i Import) bool { return i.ID == id })
	if i < 0 {
		return Import{}, workload.Errorf(workload.NotFound, "there is no import %.40q", id).Hint("sluice payment imports")
	}
	entries, err := b.settlement(ctx)
	if err != nil {
		return Import{}, err
	}
	settled := settle.ByKey(entries)
	for n, l := range all[i].Lots {
		all[i].Lots[n].Change = settled[l.Key].Change
	}
	return all[i], b.read(ctx, func(tx *sql.Tx) error { return priceLots(ctx, tx, all[i].Lots) })
}
