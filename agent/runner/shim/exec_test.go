//go:build linux

package shim

import (
	"bufio"
	"net"
	"path/filepath"
	"testing"
)

// An agent that is killed with an answer on its way ends the conversation, and not the shim.
func TestAKilledCallerEndsNothing(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("unix", filepath.Join(t.TempDir(), "s"))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	caller, err := net.Dial("unix", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := conn.Write([]byte("unread")); err != nil {
		t.Fatal(err)
	}
	caller.Close()
	if _, err := bufio.NewReader(&execConn{UnixConn: conn.(*net.UnixConn)}).ReadSlice('\n'); err == nil {
		t.Error("a caller that has gone was heard")
	}
}
