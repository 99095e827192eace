package record

import (
	"context"
	"errors"
	"os"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/books"
)

// monthVerifier rebuilds the books from the history in a temporary directory, to check that the
// closed months still have their signed digests. It does nothing if no month is closed.
type monthVerifier struct {
	months []state.ClosedMonth
	books  *books.Books
	dir    string
	rows   int // It counts the rows added since the last write.
}

func newMonthVerifier(months []state.ClosedMonth) (*monthVerifier, error) {
	if len(months) == 0 {
		return &monthVerifier{}, nil
	}
	dir, err := os.MkdirTemp("", "sluice-books-")
	if err != nil {
		return nil, err
	}
	b, err := books.Open(dir)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return &monthVerifier{months: months, books: b, dir: dir}, nil
}

func (p *monthVerifier) follow(s *state.State) {
	if p.books != nil {
		s.KeepSheet()
	}
}

func (p *monthVerifier) add(index uint64, s *state.State) error {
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
func (p *monthVerifier) compare(ctx context.Context) (string, error) {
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

func (p *monthVerifier) close() {
	if p.books != nil {
		p.books.Close()
		os.RemoveAll(p.dir)
	}
}
