package e2e

import (
	"net"
	"sync"
	"testing"
)

// way is a connection of the test's own on loopback, which leads to one address and can
// be cut: what comes is refused, or is held and arrives late.
type way struct {
	listener net.Listener
	to       string

	mu     sync.Mutex
	opened chan struct{} // closed while data flows
	refuse bool
	conns  map[net.Conn]bool
}

func newWay(t testing.TB, to string) *way {
	t.Helper()
	l, err := net.Listen("tcp", ownHost()+":0")
	if err != nil {
		t.Fatal(err)
	}
	w := &way{listener: l, to: to, opened: make(chan struct{}), conns: map[net.Conn]bool{}}
	close(w.opened)
	t.Cleanup(func() {
		l.Close()
		w.heal()
		w.drop()
	})
	go func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			go w.carry(in)
		}
	}()
	return w
}

func (w *way) addr() string { return w.listener.Addr().String() }

// silence holds what is on its way, and what comes.
func (w *way) silence() {
	w.mu.Lock()
	defer w.mu.Unlock()
	select {
	case <-w.opened:
		w.opened = make(chan struct{})
	default:
	}
}

// cut ends what is on its way, and refuses what comes.
func (w *way) cut() {
	w.mu.Lock()
	w.refuse = true
	w.mu.Unlock()
	w.drop()
}

func (w *way) heal() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.refuse = false
	select {
	case <-w.opened:
	default:
		close(w.opened)
	}
}

func (w *way) drop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for c := range w.conns {
		c.Close()
	}
	clear(w.conns)
}

// keep notes a connection, unless the way is cut.
func (w *way) keep(c net.Conn) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.refuse {
		c.Close()
		return false
	}
	w.conns[c] = true
	return true
}

func (w *way) carry(in net.Conn) {
	defer in.Close()
	if !w.keep(in) {
		return
	}
	out, err := net.Dial("tcp", w.to)
	if err != nil || !w.keep(out) {
		return
	}
	defer out.Close()
	go w.flow(in, out)
	w.flow(out, in)
}

func (w *way) flow(from, to net.Conn) {
	defer to.Close()
	buf := make([]byte, 32<<10)
	for {
		n, err := from.Read(buf)
		w.mu.Lock()
		opened := w.opened
		w.mu.Unlock()
		<-opened
		if n > 0 {
			if _, err := to.Write(buf[:n]); err != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}
