package control

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// Ports of a miner. Zero is the usual one.
type Ports struct {
	RPC int // cgminer API, 4028
	Web int // HTTP, 80
	TLS int // HTTPS, 443
	V3  int // btminer API 3, 4433
}

func (p Ports) withDefaults() Ports {
	for to, standard := range map[*int]int{&p.RPC: 4028, &p.Web: 80, &p.TLS: 443, &p.V3: 4433} {
		if *to == 0 {
			*to = standard
		}
	}
	return p
}

// Limits of one exchange with a miner. A miner that is slow, silent or never
// stops costs its own caller these and no more.
const (
	dialTimeout    = 2 * time.Second
	replyTimeout   = 3 * time.Second
	idleTimeout    = time.Second            // without a byte
	idleRounds     = 3                      // then what came must do
	terminatorWait = 120 * time.Millisecond // for the NUL or the close after a whole reply
)

// exchange sends one request of the cgminer API and returns the reply's bytes.
// Connections are for one request. Unavailable: no connection, or no byte.
func exchange(ctx context.Context, host string, port int, request []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout(ctx)+dialTimeout)
	defer cancel()
	conn, err := dial(ctx, host, port)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	conn.SetWriteDeadline(time.Now().Add(idleTimeout))
	if _, err := conn.Write(request); err != nil {
		return nil, workload.Errorf(workload.Unavailable, "%s does not take a request: %w", host, err)
	}
	body, err := readReply(ctx, conn)
	switch {
	case len(body) == 0:
		return nil, workload.Errorf(workload.Unavailable, "%s gives no answer: %w", host, err)
	case len(body) > lenient.MaxBytes:
		return nil, workload.Errorf(workload.Invalid, "%s answers more than %d bytes", host, lenient.MaxBytes)
	}
	return body, nil
}

func dial(ctx context.Context, host string, port int) (net.Conn, error) {
	conn, err := connect(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
	if err != nil {
		return nil, workload.Errorf(workload.Unavailable, "%s: %w", host, err)
	}
	return conn, nil
}

// readReply reads until NUL, close, a whole object followed by silence, three
// idle seconds, too many bytes, or the deadline; what came before is returned.
func readReply(ctx context.Context, conn net.Conn) ([]byte, error) {
	var body []byte
	var scan replyScanner
	buf := make([]byte, 16<<10)
	for idle := 0; idle < idleRounds; {
		wait := idleTimeout
		if scan.balanced {
			wait = terminatorWait
		} else if len(body) == 0 {
			wait = answerTimeout(ctx) / idleRounds
		}
		deadline := time.Now().Add(wait)
		if end, ok := ctx.Deadline(); ok && end.Before(deadline) {
			deadline = end
		}
		conn.SetReadDeadline(deadline)
		n, err := conn.Read(buf)
		body = append(body, buf[:n]...)
		scan.add(buf[:n])
		switch {
		case scan.ended, len(body) > lenient.MaxBytes:
			return body, nil
		case err == nil:
			idle = 0
		case errors.Is(err, os.ErrDeadlineExceeded) && ctx.Err() == nil:
			if scan.balanced {
				return body, nil
			}
			idle++
		default: // closed, reset, or out of time
			return body, err
		}
	}
	return body, os.ErrDeadlineExceeded
}

// replyScanner follows the brackets of a reply as it arrives, so that a peer that
// neither ends with NUL nor closes is not waited for.
type replyScanner struct {
	depth             int
	inString, escaped bool // of a string
	began             bool
	balanced          bool // as many brackets closed as opened
	ended             bool // NUL seen after something
}

func (s *replyScanner) add(data []byte) {
	for _, c := range data {
		switch {
		case s.ended:
			return
		case c == 0:
			s.ended = s.began
			continue
		case s.escaped:
			s.escaped = false
		case s.inString:
			switch c {
			case '\\':
				s.escaped = true
			case '"':
				s.inString = false
			}
		case c == '"':
			s.inString = true
		case c == '{' || c == '[':
			s.depth++
		case c == '}' || c == ']':
			s.depth--
		}
		if c > ' ' {
			s.began = true
			s.balanced = s.depth <= 0 && !s.inString
		}
	}
}

// retryBelow: a reply of this size is no accident of timing.
const retryBelow = 256 << 10

// cgminerRequest sends a JSON command with an optional parameter. A reply that begins in
// its middle, as btminer's does with many errors, is asked for once more.
func cgminerRequest(ctx context.Context, host string, port int, name, parameter string) ([]byte, error) {
	request := map[string]string{"command": name}
	if parameter != "" {
		request["parameter"] = parameter
	}
	text, err := json.Marshal(request)
	if err != nil {
		return nil, workload.Errorf(workload.Internal, "request %s: %w", name, err)
	}
	body, err := exchange(ctx, host, port, text)
	if err == nil && len(body) < retryBelow && !isComplete(body) && ctx.Err() == nil && parameter == "" { // an order is not given twice
		if again, err := exchange(ctx, host, port, text); err == nil {
			return again, nil
		}
	}
	return body, err
}

// isComplete reports whether a reply has its head and its end.
func isComplete(body []byte) bool {
	if text := bytes.Trim(body, " \t\r\n\x00"); len(text) > 0 && text[0] == '{' && json.Valid(text) { // most are, and it costs little
		return true
	}
	r, err := lenient.Parse(body)
	return err == nil && !r.Truncated
}

// exchangeFrame exchanges one length-prefixed message of btminer API 3.
func exchangeFrame(ctx context.Context, conn net.Conn, request []byte) ([]byte, error) {
	stop := context.AfterFunc(ctx, func() { conn.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	conn.SetDeadline(time.Now().Add(answerTimeout(ctx)))
	head := binary.LittleEndian.AppendUint32(nil, uint32(len(request)))
	if _, err := conn.Write(append(head, request...)); err != nil {
		return nil, workload.Errorf(workload.Unavailable, "the miner does not take a request: %w", err)
	}
	if _, err := io.ReadFull(conn, head); err != nil {
		return nil, workload.Errorf(workload.Unavailable, "the miner gives no answer: %w", err)
	}
	n := binary.LittleEndian.Uint32(head)
	if n > lenient.MaxBytes {
		return nil, workload.Errorf(workload.Invalid, "reply of %d bytes exceeds %d", n, lenient.MaxBytes)
	}
	// Not allocated beforehand: the length is the peer's word.
	body, err := io.ReadAll(io.LimitReader(conn, int64(n)))
	if len(bytes.TrimSpace(body)) == 0 {
		return nil, workload.Errorf(workload.Unavailable, "the miner gives no answer: %w", errors.Join(err, io.ErrUnexpectedEOF))
	}
	return body, nil
}

// cgminerOrder sends a command of the cgminer API with a parameter and says what the miner answered.
// Denied: it refuses. Unavailable: no answer, which some orders never get.
func (m *Miner) cgminerOrder(ctx context.Context, name, parameter string) (lenient.Value, error) {
	body, err := cgminerRequest(ctx, m.Host, m.Ports.RPC, name, parameter)
	if err != nil {
		return lenient.Value{}, err
	}
	r, err := lenient.Parse(body)
	if err != nil {
		return lenient.Value{}, err
	}
	status := r.Value.Path("STATUS", "STATUS").Str()
	if status == "" { // {"STATUS":"RESTART"}
		status = r.Value.Get("STATUS").Str()
	}
	if status == "E" || status == "F" || status == "" {
		why := cmp.Or(r.Value.Path("STATUS", "Msg").Str(), "no reason")
		if m.Login.Password != "" { // some repeat it: "userpass err for ..."
			why = strings.ReplaceAll(why, m.Login.Password, "***")
		}
		return r.Value, workload.Errorf(workload.Denied, "%s refuses %s: %s", m.Host, name, parse.Sanitize(why, parse.MaxTextBytes))
	}
	return r.Value, nil
}
