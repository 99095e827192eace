package identity

import (
	"bytes"
	"io"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestABodyCountsUntilItIsReleased(t *testing.T) {
	var h PendingBytes
	expect.NoError(t, h.Add("a", maxHeld, 0))
	body, release := h.Body("a", io.NopCloser(bytes.NewReader(make([]byte, heldSmall+1))))
	_, err := io.ReadAll(body)
	expect.Equal(t, "a large body", workload.KindOf(err), workload.Exhausted)
	release()
	expect.Equal(t, "pending", h.byAddress["a"], maxHeld)
}
