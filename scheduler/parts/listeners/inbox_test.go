package listeners

import (
	"bytes"
	"encoding/binary"
	"io"
	"math/rand/v2"
	"net"
	"testing"

	"golang.org/x/net/http2"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/test/expect"
)

// partialMessage returns the first bytes of a gRPC message of a given length.
func partialMessage(length, there int) []byte {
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

// The bytes of unanswered calls are counted the same, however the stream is split into reads.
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
	half := partialMessage(5000, 3000)
	check(f.WriteSettings(), head(1), f.WriteData(1, false, half[:3]), f.WriteData(1, false, half[3:]), // Only 3000 of 5000 bytes arrive.
		head(3), f.WriteData(3, true, partialMessage(700, 700)), // This message is complete but unanswered.
		head(5), f.WriteData(5, false, append(partialMessage(900, 900), partialMessage(40, 10)...)), f.WritePing(false, [8]byte{}), // This stream carries a second message.
		head(7), f.WriteData(7, true, partialMessage(800, 800)), head(9), f.WriteData(9, false, partialMessage(99, 1)), f.WriteRSTStream(9, http2.ErrCodeCancel),
		head(11), f.WriteDataPadded(11, false, partialMessage(100, 20), make([]byte, 4)))
	check(answers.WriteSettingsAck(), answers.WriteHeaders(http2.HeadersFrameParam{StreamID: 3, BlockFragment: []byte("x"), EndHeaders: true}), // The answer is not finished.
		answers.WriteHeaders(http2.HeadersFrameParam{StreamID: 7, BlockFragment: []byte("x"), EndHeaders: true, EndStream: true}))
	const want = 5000 + 700 + 40 + 5 + 20 + 4 + 1 // Padding counts, with its length byte.
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		b := newInbox(silent{in: bytes.NewReader(wire.Bytes())}, &identity.PendingBytes{})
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

// A sender that is cut off only after it has filled its buffers would hand the room to the next one, and leave garbage each time.
func TestAMessageBeyondTheLimitIsRefusedAtItsFirstBytes(t *testing.T) {
	var wire bytes.Buffer
	wire.WriteString(http2.ClientPreface)
	f := http2.NewFramer(&wire, nil)
	expect.NoError(t, f.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: []byte("xx"), EndHeaders: true}))
	expect.NoError(t, f.WriteData(1, false, partialMessage(MaxMessage, 100)))
	var pending identity.PendingBytes
	admitted := 0
	for range 200 {
		if _, err := io.ReadAll(newInbox(silent{in: bytes.NewReader(wire.Bytes())}, &pending)); err == nil {
			admitted++
		}
	}
	expect.Equal(t, "messages of 4 MiB within 32 MiB", admitted, 8)
}
