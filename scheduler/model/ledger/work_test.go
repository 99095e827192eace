package ledger

import (
	"math/big"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestNegativeFiguresMakeNoWork(t *testing.T) {
	expect.Equal(t, "rate", WorkOf(-1, 1), Work{})
	expect.Equal(t, "time", WorkOf(1, -1), Work{})
	expect.Equal(t, "coins", WorkOf(1, 1).Units(big.NewRat(-1, 1)), 0)
}
