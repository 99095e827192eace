package listeners

import (
	"io"
	"net"
	"strings"
	"testing"
)

// One address may not take all connections, and a closed connection makes room.
func TestDoors(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	c := &limitedListener{Listener: l, plain: true}
	accepted := make(chan net.Conn, maxAnonymousConns+2)
	go func() {
		for {
			conn, err := c.Accept()
			if err != nil {
				return
			}
			accepted <- conn
		}
	}()
	dial := func() net.Conn {
		conn, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		return conn
	}
	var in []net.Conn
	for range maxAnonymousConns {
		defer dial().Close()
		in = append(in, <-accepted)
	}
	late := dial()
	defer late.Close()
	if told, err := io.ReadAll(late); err != nil || !strings.Contains(string(told), "Retry-After: 5") {
		t.Errorf("one too many is told %q, %v", told, err)
	}
	in[0].Close()
	in[0].Close() // A second Close has no effect.
	defer dial().Close()
	in = append(in, <-accepted)
	for _, conn := range in {
		conn.Close()
	}
	if len(c.limiter.byAddress) != 0 {
		t.Errorf("still counted: %v", c.limiter.byAddress)
	}
}
