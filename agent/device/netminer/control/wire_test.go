package control_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/emulate"
	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// What a peer does to the connection changes nothing of what is read, or is
// an error within bounded time and bytes.
func TestConnectionFaults(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		faults emulate.Faults
		reads  bool
	}{
		{"sound", emulate.Faults{}, true},
		{"single bytes", emulate.Faults{Chunk: 1}, true},
		{"single bytes without NUL", emulate.Faults{Chunk: 1, NoNUL: true}, true},
		{"never closes", emulate.Faults{Hold: true}, true},
		{"never closes, no NUL", emulate.Faults{Hold: true, NoNUL: true}, true},
		{"reset in the middle", emulate.Faults{ResetAfter: 420}, true}, // the beginning is used
		{"reset at once", emulate.Faults{ResetAfter: 1}, false},
		{"silent", emulate.Faults{Silent: true}, false},
		{"endless", emulate.Faults{Endless: true}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r, err := emulate.NewReplay("stock", []byte(minertest.StockAntminer))
			if err != nil {
				t.Fatal(err)
			}
			s, err := emulate.Serve(r, "127.0.0.1", control.Ports{}, c.faults)
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			m := control.NewMiner(s.Host, s.Ports, control.Identity{Family: parse.Antminer}, control.Login{})
			report, err := m.Read(ctx)
			if ctx.Err() != nil {
				t.Error("the reading took more than its limit")
			}
			if c.reads && (err != nil || report.Model != "Antminer S19j Pro") {
				t.Errorf("%+v, %v", report, err)
			}
			if c.reads && c.faults.ResetAfter == 0 && (report.Hashrate == nil || report.Hashrate.Text != "100000.5") {
				t.Errorf("%+v", report.Hashrate)
			}
			if c.name == "reset in the middle" && !report.Partial {
				t.Error("a reply that was cut off passes for whole")
			}
			if !c.reads && err == nil && c.name != "endless" { // which is cut off by bytes, or by time where it is slow
				t.Errorf("read %+v", report)
			}
			if c.name == "endless" && err == nil && !report.Partial {
				t.Errorf("read %+v", report)
			}
		})
	}
}

// Each recording, served in single bytes with a closing NUL, is identified
// and read to the same figures as the file.
func TestRecordingsOverTheWire(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob(filepath.Join(minertest.CaptureDir(t), "*.*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range files {
		if filepath.Ext(path) == ".md" {
			continue
		}
		t.Run(filepath.Base(path), func(t *testing.T) {
			t.Parallel()
			body, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			r, err := emulate.NewReplay(filepath.Base(path), body)
			if err != nil {
				t.Fatal(err)
			}
			s, err := emulate.Serve(r, "127.0.0.1", control.Ports{}, emulate.Faults{Chunk: 1})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			id, err := control.Identify(t.Context(), s.Host, s.Ports)
			if err != nil {
				t.Fatal(err)
			}
			want, err := parse.Replies(body)
			if err != nil {
				t.Fatal(err)
			}
			login := control.Login{}
			if r.RPC() == nil && r.Web() != nil && want.Family != parse.AxeOS {
				login.Password = "x" // its one page needs a login
			}
			got, err := control.NewMiner(s.Host, s.Ports, control.Identity{Family: want.Family}, login).Read(t.Context())
			if err != nil {
				if want.Family == parse.Braiins && login.Password != "" {
					return // a recording grants no token
				}
				t.Fatal(err)
			}
			if id.Family != want.Family && id.Family != parse.CGMiner {
				t.Errorf("identified as %s, is %s", id.Family, want.Family)
			}
			if got.Model != want.Model || minertest.Dump(got.Hashrate) != minertest.Dump(want.Hashrate) || minertest.Dump(got.Power) != minertest.Dump(want.Power) || minertest.Dump(got.Temperatures) != minertest.Dump(want.Temperatures) || minertest.Dump(got.Fans) != minertest.Dump(want.Fans) {
				t.Errorf("got  %s\nwant %s", minertest.Dump(got), minertest.Dump(want))
			}
		})
	}
}

func TestIdentify(t *testing.T) {
	t.Parallel()
	for _, f := range minertest.Families {
		t.Run(f.Name, func(t *testing.T) { serve(t, f.Kind, f.V3, nil, emulate.Faults{}) })
	}
	if _, err := control.Identify(t.Context(), "127.0.0.1", control.Ports{RPC: 1, Web: 1, TLS: 1, V3: 1}); workload.KindOf(err) != workload.Unavailable {
		t.Errorf("nothing there: %v", err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			fmt.Fprint(c, "SSH-2.0-dropbear\r\n")
			c.Close()
		}
	}()
	port := l.Addr().(*net.TCPAddr).Port
	if id, err := control.Identify(t.Context(), "127.0.0.1", control.Ports{RPC: port, Web: 1, TLS: 1, V3: 1}); workload.KindOf(err) != workload.NotFound {
		t.Errorf("no miner: %+v, %v", id, err)
	}
}

// An address that takes no connection is asked once, not for each page that a device of its
// family has: halls go dark by the hundred, and those that come back wait for the others.
func TestADarkAddressIsAskedOnce(t *testing.T) {
	t.Parallel()
	// A queue of no place that is full: the kernel drops all further requests to connect.
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(fd)
	if err := errors.Join(syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}), syscall.Listen(fd, 0)); err != nil {
		t.Fatal(err)
	}
	name, err := syscall.Getsockname(fd)
	if err != nil {
		t.Fatal(err)
	}
	port := name.(*syscall.SockaddrInet4).Port
	for {
		c, err := net.DialTimeout("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)), 300*time.Millisecond)
		if err != nil {
			break
		}
		defer c.Close()
	}
	m := control.NewMiner("127.0.0.1", control.Ports{RPC: port, Web: port}, control.Identity{Family: parse.Vnish}, control.Login{})
	var dials atomic.Int32
	_, err = m.Read(control.WithDialer(t.Context(), func(ctx context.Context, network, address string) (net.Conn, error) {
		dials.Add(1)
		return (&net.Dialer{Timeout: 100 * time.Millisecond}).DialContext(ctx, network, address)
	}))
	if workload.KindOf(err) != workload.Unavailable || dials.Load() != 1 {
		t.Errorf("got %v after %d connections, want Unavailable after one", err, dials.Load())
	}
}

// TestEPICSpeaksHTTP where others speak the cgminer API.
func TestEPICSpeaksHTTP(t *testing.T) {
	var asked []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked = append(asked, r.URL.Path)
		w.Write([]byte(map[string]string{"/summary": `{"Status":{"Operating State":"Idling"},"Software":"x"}`, "/capabilities": `{"Model":"Antminer S19","Max HBs":3}`}[r.URL.Path]))
	}))
	defer server.Close()
	at := netip.MustParseAddrPort(strings.TrimPrefix(server.URL, "http://"))
	r, err := control.NewMiner(at.Addr().String(), control.Ports{RPC: int(at.Port())}, control.Identity{Family: parse.EPIC}, control.Login{}).Read(t.Context())
	if err != nil || r.Model != "Antminer S19" || r.State != parse.StateAsleep || !slices.Contains(asked, "/network") {
		t.Errorf("%+v after %q, %v", r, asked, err)
	}
}
