package identity

import (
	"io"
	"sync"

	"github.com/sluice-project/sluice/workload"
)

const (
	// heldMost is how many bytes of requests that are not answered yet a server holds for one
	// address. Who is over it is cut off, but for small requests: others may sit there, too.
	heldMost  = 32 << 20
	heldSmall = 32 << 10
)

// Held counts what callers have sent of requests that are not answered yet, by address. A
// request may take its time to arrive, and nobody is asked who they are before it has. The
// zero value is ready.
type Held struct {
	mu sync.Mutex
	by map[string]int
}

// Add counts bytes more, or fewer. The error is of kind Exhausted where the address has too
// many and this sender, who has so many of them, is not the smallest.
func (h *Held) Add(address string, more, own int) error {
	if more == 0 {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.by == nil {
		h.by = map[string]int{}
	}
	if h.by[address] += more; h.by[address] == 0 {
		delete(h.by, address)
	}
	if more > 0 && own > heldSmall && h.by[address] > heldMost {
		return workload.Errorf(workload.Exhausted, "this address has sent %d MiB of requests that are not answered yet", heldMost>>20).Hint("send fewer large ones at once")
	}
	return nil
}

// Body counts what is read of a request's body until release.
func (h *Held) Body(address string, body io.ReadCloser) (counted io.ReadCloser, release func()) {
	b := &heldBody{ReadCloser: body, all: h, address: address}
	return b, func() { _ = h.Add(address, -b.own, 0) } // fewer are never refused
}

type heldBody struct {
	io.ReadCloser
	all     *Held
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
