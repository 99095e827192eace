package e2e

import (
	"net"
	"os"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler"
)

// Systemd starts a rig's agent when the server is ready, so the server must know its tokens by then.
func TestNewLoneServerIsReadyWithItsFirstPolicy(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	notified, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: h.path("notify"), Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer notified.Close()
	s := h.newServer("s1", "--bootstrap")
	s.env = []string{"NOTIFY_SOCKET=" + h.path("notify")}
	if err := os.Mkdir(s.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := (scheduler.First{Admin: "ann", Policy: "kind: Tenant\nname: default\n"}).Save(s.dir); err != nil {
		t.Fatal(err)
	}
	s.start(h)
	notified.SetReadDeadline(time.Now().Add(30 * time.Second * patience))
	if _, err := notified.Read(make([]byte, 64)); err != nil {
		t.Fatalf("got %v, want READY=1", err)
	}
	if got, err := scheduler.LoadFirst(s.dir); err != nil || got.Admin != "" {
		t.Errorf("got %+v, %v still waiting; want the first tokens and policy in force", got, err)
	}
}
