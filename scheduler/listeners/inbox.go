package listeners

import (
	"bytes"
	"encoding/binary"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/sluice-project/sluice/scheduler/identity"

	"golang.org/x/net/http2"
)

// inbox is a gRPC connection without a certificate that knows how much of its calls the
// server holds. gRPC reads a whole message, of up to 4 MiB, before it asks who sends it, and
// waits for its end for as long as the sender likes; it can be told no bound on all of them.
// Its tap handle sees headers alone, and a hall that enrols needs thousands of open calls without
// a name. So inbox counts the frames that pass, read by gRPC's own HTTP/2 library.
type inbox struct {
	net.Conn
	all  *identity.Held
	from string

	mu      sync.Mutex
	in, out frames
	calls   map[uint32]*message // that are not answered
	own     int                 // bytes of them
	tooLong bool                // one of them has a message that gRPC refuses
}

// tooLongPause is how long a connection waits that begins a message which is refused by its
// length. Up to a window of it arrives all the same, and has to be deciphered.
const tooLongPause = 100 * time.Millisecond

func newInbox(conn net.Conn, all *identity.Held) *inbox {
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
	_ = b.all.Add(b.from, b.own-before, 0) // fewer are never refused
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
	http2.FrameHeader // of the frame that passes

	skip int // bytes before the first frame
	head [9]byte
	got  int // bytes of the head that are there
	left int // of the frame
}

// follow tells of each frame when its head is whole, and then of its bytes as they come.
func (f *frames) follow(p []byte, tell func(f *frames, data []byte)) {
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
			f.FrameHeader, _ = http2.ReadFrameHeader(bytes.NewReader(f.head[:])) // it is whole
			f.left = int(f.Length)
		} else {
			data = p[:min(f.left, len(p))]
			f.left, p = f.left-len(data), p[len(data):]
		}
		tell(f, data)
		if f.left == 0 {
			f.got = 0
		}
	}
}

// message is the newest of a call. It counts until the next one begins, or the call is
// answered: what comes before it was taken already.
type message struct {
	head [5]byte
	got  int // bytes of the head that are there
	left int
	held int
}

// add says whether one begins that is too long.
func (m *message) add(data []byte, padded bool) (tooLong bool) {
	if padded { // no client of gRPC does: all of it counts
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
				tooLong = tooLong || m.left > MaxMessage
			}
			continue
		}
		n := min(m.left, len(data))
		m.left, m.held, data = m.left-n, m.held+n, data[n:]
	}
	return tooLong
}
