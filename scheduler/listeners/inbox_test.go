package listeners

import (
	"bytes"
	"encoding/binary"
	"io"
	"math/rand/v2"
	"net"
	"testing"

	"golang.org/x/net/http2"

	"github.com/sluice-project/sluice/scheduler/identity"
)

// letterOf is a message of gRPC of a length, of which only some bytes are there.
func letterOf(length, there int) []byte {
	b := make([]byte, 5+there)
	binary.BigEndian.PutUint32(b[1:], uint32(length))
	return b
}

// silent is a connection that has nobody at its other end.
type silent struct {
	net.Conn
	in *bytes.Reader
}

func (s silent) Read(p []byte) (int, error)  { return s.in.Read(p) }
func (s silent) Write(p []byte) (int, error) { return len(p), nil }
func (s silent) Close() error                { return nil }
func (s silent) RemoteAddr() net.Addr        { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1)} }

// However the bytes of a connection are cut into pieces, what it has open is counted the same.
func TestInboxCountsWhatIsNotAnswered(t *testing.T) {
	var wire, back bytes.Buffer
	wire.WriteString(http2.ClientPreface)
	f, answers := http2.NewFramer(&wire, nil), http2.NewFramer(&back, nil)
	check := func(errs ...error) {
		t.Helper()
		for _, err := range errs {
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	head := func(call uint32) error {
		return f.WriteHeaders(http2.HeadersFrameParam{StreamID: call, BlockFragment: []byte("xx"), EndHeaders: true})
	}
	half := letterOf(5000, 3000)
	check(f.WriteSettings(), head(1), f.WriteData(1, false, half[:3]), f.WriteData(1, false, half[3:]), // 3000 of 5000
		head(3), f.WriteData(3, true, letterOf(700, 700)), // whole, and not answered yet
		head(5), f.WriteData(5, false, append(letterOf(900, 900), letterOf(40, 10)...)), f.WritePing(false, [8]byte{}), // the second of a stream
		head(7), f.WriteData(7, true, letterOf(800, 800)), head(9), f.WriteData(9, false, letterOf(99, 1)), f.WriteRSTStream(9, http2.ErrCodeCancel),
		head(11), f.WriteDataPadded(11, false, letterOf(100, 20), make([]byte, 4)))
	check(answers.WriteSettingsAck(), answers.WriteHeaders(http2.HeadersFrameParam{StreamID: 3, BlockFragment: []byte("x"), EndHeaders: true}), // more is to come
		answers.WriteHeaders(http2.HeadersFrameParam{StreamID: 7, BlockFragment: []byte("x"), EndHeaders: true, EndStream: true}))
	const want = 3000 + 700 + 10 + 5 + 20 + 4 + 1 // padding counts, with its length
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		b := newInbox(silent{in: bytes.NewReader(wire.Bytes())}, &identity.Held{})
		for {
			if _, err := b.Read(make([]byte, 1+r.IntN(1500))); err == io.EOF {
				break
			}
		}
		for out := back.Bytes(); len(out) > 0; {
			n := min(1+r.IntN(20), len(out))
			if _, err := b.Write(out[:n]); err != nil {
				t.Fatal(err)
			}
			out = out[n:]
		}
		if b.own != want || len(b.calls) != 4 {
			t.Fatalf("seed %d: %d bytes of %d calls, want %d", seed, b.own, len(b.calls), want)
		}
	}
}
