package listeners

import (
	"bytes"
	"encoding/binary"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"

	"golang.org/x/net/http2"
)

// inbox wraps a gRPC connection without a certificate, and counts the request bytes that the server
// holds for it. gRPC reads a whole message, up to 4 MiB, before it authenticates the sender. It
// waits as long as the sender likes, and has no limit on the total. Its tap handle sees only
// headers, and an enrolling hall needs thousands of anonymous calls. So inbox counts the passing
// frames, with gRPC's own HTTP/2 library.
type inbox struct {
	net.Conn
	all  *identity.PendingBytes
	from string

	mu      sync.Mutex
	in, out frames
	calls   map[uint32]*message // It holds the unanswered calls.
	own     int                 // It counts their bytes.
	tooLong bool                // One of them has a message that gRPC refuses.
}

// tooLongPause delays a connection that begins an oversized message. gRPC refuses the message, but
// up to a window of it still arrives and must be decrypted.
const tooLongPause = 100 * time.Millisecond

func newInbox(conn net.Conn, all *identity.PendingBytes) *inbox {
	return &inbox{Conn: conn, all: all, from: identity.AddressOf(conn.RemoteAddr()), in: frames{skip: len(http2.ClientPreface)}, calls: map[uint32]*message{}}
}

func (b *inbox) Read(p []byte) (int, error) {
	n, err := b.Conn.Read(p)
	b.mu.Lock()
	before := b.own
	b.in.follow(p[:n], b.received)
	over, tooLong := b.all.Add(b.from, b.own-before, b.own), b.tooLong
	b.tooLong = false
	b.mu.Unlock()
	if tooLong {
		time.Sleep(tooLongPause)
	}
	if over != nil {
		return 0, errors.Join(over, b.Close())
	}
	return n, err
}

func (b *inbox) Write(p []byte) (int, error) {
	n, err := b.Conn.Write(p)
	b.mu.Lock()
	defer b.mu.Unlock()
	before := b.own
	b.out.follow(p[:n], b.sent)
	_ = b.all.Add(b.from, b.own-before, 0) // A decrease never fails.
	return n, err
}

func (b *inbox) Close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	_ = b.all.Add(b.from, -b.own, 0)
	b.own, b.calls = 0, nil
	return b.Conn.Close()
}

func (b *inbox) received(f *frames, data []byte) {
	call := f.StreamID
	switch m := b.calls[call]; {
	case f.Type == http2.FrameHeaders && m == nil && b.calls != nil:
		b.calls[call] = &message{}
	case f.Type == http2.FrameRSTStream:
		b.answered(call)
	case f.Type == http2.FrameData && m != nil:
		before := m.held
		b.tooLong = m.add(data, f.Flags.Has(http2.FlagDataPadded)) || b.tooLong
		b.own += m.held - before
	}
}

func (b *inbox) sent(f *frames, _ []byte) {
	if f.left == 0 && (f.Type == http2.FrameRSTStream || (f.Type <= http2.FrameHeaders && f.Flags.Has(http2.FlagDataEndStream))) {
		b.answered(f.StreamID)
	}
}

func (b *inbox) answered(call uint32) {
	if m := b.calls[call]; m != nil {
		b.own -= m.held
		delete(b.calls, call)
	}
}

// frames follows one direction of a connection.
type frames struct {
	http2.FrameHeader // It belongs to the current frame.

	skip int // This many bytes precede the first frame.
	head [9]byte
	got  int // This many bytes of head have arrived.
	left int // This many bytes of the frame remain.
}

// follow calls visit when a frame's header is complete, and again for each piece of its payload.
func (f *frames) follow(p []byte, visit func(f *frames, data []byte)) {
	n := min(f.skip, len(p))
	f.skip, p = f.skip-n, p[n:]
	for len(p) > 0 {
		var data []byte
		if f.got < len(f.head) {
			n := copy(f.head[f.got:], p)
			f.got, p = f.got+n, p[n:]
			if f.got < len(f.head) {
				return
			}
			f.FrameHeader, _ = http2.ReadFrameHeader(bytes.NewReader(f.head[:])) // The header is complete, so this cannot fail.
			f.left = int(f.Length)
		} else {
			data = p[:min(f.left, len(p))]
			f.left, p = f.left-len(data), p[len(data):]
		}
		visit(f, data)
		if f.left == 0 {
			f.got = 0
		}
	}
}

// message tracks the newest message of a call. It counts until the next one begins or the call is
// answered. Earlier messages have been consumed. It counts in full from its head on, so that a sender
// beyond the limit is cut off before gRPC has buffered anything for it.
type message struct {
	head [5]byte
	got  int // This many bytes of head have arrived.
	left int
	held int

	tooLong bool // gRPC refuses the message at its head, so only the bytes that arrive count.
}

// add counts data, and reports whether it begins an oversized message.
func (m *message) add(data []byte, padded bool) (tooLong bool) {
	if padded { // No gRPC client pads, so all of the data counts.
		m.held += len(data)
		return false
	}
	for len(data) > 0 {
		if m.got == len(m.head) && m.left == 0 {
			m.got, m.held = 0, 0
		}
		if m.got < len(m.head) {
			n := copy(m.head[m.got:], data)
			m.got, data = m.got+n, data[n:]
			if m.got == len(m.head) {
				m.left = int(binary.BigEndian.Uint32(m.head[1:]))
				m.tooLong = m.left > MaxMessage
				tooLong = tooLong || m.tooLong
				if !m.tooLong {
					m.held += m.left
				}
			}
			continue
		}
		n := min(m.left, len(data))
		m.left -= n
		data = data[n:]
		if m.tooLong {
			m.held += n
		}
	}
	return tooLong
}
