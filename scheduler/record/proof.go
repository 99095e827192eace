package record

import (
	"context"
	"errors"
	"os"

	"github.com/sluice-project/sluice/scheduler/books"
	"github.com/sluice-project/sluice/scheduler/state"
)

// proof makes the books anew from the history, beside those of this server, to see that
// the months that were closed still have the digests that were signed. Without such months
// it does nothing.
type proof struct {
	months []state.ClosedMonth
	books  *books.Books
	dir    string
	rows   int // entered since they were last written
}

func proofOf(months []state.ClosedMonth) (*proof, error) {
	if len(months) == 0 {
		return &proof{}, nil
	}
	dir, err := os.MkdirTemp("", "sluice-books-")
	if err != nil {
		return nil, err
	}
	b, err := books.Open(dir)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return &proof{months: months, books: b, dir: dir}, nil
}

func (p *proof) follow(s *state.State) {
	if p.books != nil {
		s.KeepSheet()
	}
}

func (p *proof) add(index uint64, s *state.State) error {
	if p.books == nil {
		return nil
	}
	sheet := s.TakeSheet()
	p.books.Applied(index, sheet)
	if sheet == nil {
		return nil
	}
	if p.rows += len(sheet.Rows); p.rows < fillRows {
		return nil
	}
	p.rows = 0
	return p.books.Sync()
}

// compare names the first month that the history does not bear out.
func (p *proof) compare(ctx context.Context) (string, error) {
	for _, m := range p.months {
		digest, _, err := p.books.Digest(ctx, m.Month)
		if err != nil {
			return "", err
		}
		if digest != m.Digest {
			return "the books of " + state.MonthName(m.Month) + " are not those that " + m.By + " closed", nil
		}
	}
	return "", nil
}

func (p *proof) close() {
	if p.books != nil {
		p.books.Close()
		os.RemoveAll(p.dir)
	}
}
