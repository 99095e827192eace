package identity

import (
	"io"
	"sync"

	"github.com/sluice-project/sluice/workload"
)

const (
	// maxHeld bounds the bytes of unanswered requests from one address. Beyond it only requests up to
	// heldSmall pass, because other callers may share the address.
	maxHeld   = 32 << 20
	heldSmall = 32 << 10
)

// PendingBytes counts the bytes of unanswered requests by address. A request may arrive slowly, and its
// sender is authenticated only afterwards. The zero value is ready to use.
type PendingBytes struct {
	mu        sync.Mutex
	byAddress map[string]int
}

// Add changes an address's count by more, which may be negative. own is this sender's total. The
// error is of kind Exhausted if the address is over its limit and own is not small.
func (h *PendingBytes) Add(address string, more, own int) error {
	if more == 0 {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.byAddress == nil {
		h.byAddress = map[string]int{}
	}
	if h.byAddress[address] += more; h.byAddress[address] == 0 {
		delete(h.byAddress, address)
	}
	if more > 0 && own > heldSmall && h.byAddress[address] > maxHeld {
		return workload.Errorf(workload.Exhausted, "this address has reached the limit of %d MiB of pending requests", maxHeld>>20).Hint("send fewer large requests at the same time")
	}
	return nil
}

// Body counts what is read of a request's body until release.
func (h *PendingBytes) Body(address string, body io.ReadCloser) (counted io.ReadCloser, release func()) {
	b := &heldBody{ReadCloser: body, all: h, address: address}
	return b, func() { _ = h.Add(address, -b.own, 0) } // A decrease never fails.
}

type heldBody struct {
	io.ReadCloser
	all     *PendingBytes
	address string
	own     int
}

func (b *heldBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.own += n
	if over := b.all.Add(b.address, n, b.own); over != nil {
		return n, over
	}
	return n, err
}
