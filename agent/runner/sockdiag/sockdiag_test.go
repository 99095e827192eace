//go:build linux

package sockdiag

import (
	"net"
	"slices"
	"testing"
)

func TestTheKernelCountsAConnectionsMessages(t *testing.T) {
	for _, address := range []string{"127.0.0.1:0", "[::1]:0"} {
		t.Run(address, func(t *testing.T) {
			l, err := net.Listen("tcp", address)
			if err != nil {
				t.Skip(err)
			}
			defer l.Close()
			conn, err := net.Dial("tcp", l.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			peer, err := l.Accept()
			if err != nil {
				t.Fatal(err)
			}
			defer peer.Close()
			for range 3 {
				conn.Write([]byte("share\n"))
				peer.Read(make([]byte, 16))
			}
			list, err := Established(0)
			i := slices.IndexFunc(list, func(s Socket) bool { return s.Remote.String() == l.Addr().String() })
			if i < 0 {
				t.Fatalf("got %v and %v, want a connection to %s", list, err, l.Addr())
			}
			if got := list[i]; got.Sent != 3 || got.Stalled || got.LocalPort != conn.LocalAddr().(*net.TCPAddr).Port {
				t.Errorf("got %+v, want 3 messages from %s", got, conn.LocalAddr())
			}
		})
	}
}

func FuzzParseSocket(f *testing.F) {
	f.Add(append(make([]byte, 72), 5, 0, 1, 0, 0, 0, 0, 0, 5, 0, inetDiagInfo, 0, 1))
	f.Fuzz(func(t *testing.T, data []byte) {
		if s, ok := parseSocket(data); ok && !s.Remote.IsValid() {
			t.Errorf("%x: got %+v, want an address", data, s)
		}
	})
}
