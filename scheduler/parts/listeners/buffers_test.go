package listeners

import (
	"testing"

	"google.golang.org/grpc/mem"
)

func TestAMessageTakesAtMostTwiceItsSize(t *testing.T) {
	for size := 16 << 10; size < 1<<20; size *= 2 {
		if got := cap(*mem.DefaultBufferPool().Get(size + 1)); got > 2*size {
			t.Errorf("a message of %d bytes takes %d, want at most %d", size+1, got, 2*size)
		}
	}
}
