package ledger

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestAPromiseWithoutPayEnds(t *testing.T) {
	b := New(noon)
	b.SetPromise("s", 100)
	b.Advance(noon + halfHour)
	b.SetPromise("s", 0)
	expect.Equal(t, "pay", b.Totals().Revenue, 50)
	expect.Equal(t, "promises", len(b.Promises), 0)
}
