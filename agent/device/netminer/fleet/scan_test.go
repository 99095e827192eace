package fleet_test

import (
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/emulate"
	"github.com/sluice-project/sluice/agent/device/netminer/fleet"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

func FuzzTargets(f *testing.F) {
	f.Add("192.0.2.0/24,198.51.100.7")
	f.Add("2001:db8::/120")
	f.Fuzz(func(t *testing.T, s string) {
		if list, err := fleet.Targets(s); err == nil && len(list) > 65_536 {
			t.Error(len(list))
		}
	})
}

// Ranges are only parsed here.
func TestRangesOfAddresses(t *testing.T) {
	for text, want := range map[string]int{"10.0.1.10-10.0.1.99": 90, "10.0.1.10-99": 90, "10.0.1.10 - 10.0.1.12, 10.0.1.12": 3, "10.0.1.250-10.0.2.5": 12, "10.0.1.7-7": 1,
		"10.0.1.99-10": -1, "10.0.1.10-": -1, "-10.0.1.10": -1, "10.0.1.10-256": -1, "10.0.0.0-10.1.0.0": -1, "hall-1": -1, "10.0.1.1-::1": -1, "10.0.0.0/16,10.1.0.0/16,10.2.0.0/16": -1} {
		list, err := fleet.Targets(text)
		if (want < 0 && workload.KindOf(err) != workload.Invalid) || (want >= 0 && (err != nil || len(list) != want)) {
			t.Errorf("%s: %d addresses, %v", text, len(list), err)
		}
	}
	logins, err := control.ParseLogins("10.0.0.0/16 root wide\n10.0.1.10-99 root narrow\n")
	for addr, want := range map[string]string{"10.0.1.9": "wide", "10.0.1.10": "narrow", "10.0.1.99": "narrow", "10.0.1.100": "wide"} {
		if got := logins.For(netip.MustParseAddr(addr), parse.Antminer).Password; err != nil || got != want {
			t.Errorf("%s: %q, %v", addr, got, err)
		}
	}
}

func FuzzRanges(f *testing.F) {
	f.Add("10.0.1.10-99, 10.0.2.0/30")
	f.Add("255.255.255.250 - 255.255.255.255")
	f.Fuzz(func(t *testing.T, text string) {
		list, err := fleet.Targets(text)
		if err == nil && (len(list) > 65_536 || !slices.IsSortedFunc(list, netip.Addr.Compare) || slices.Contains(list, netip.Addr{})) {
			t.Errorf("%q gives %d addresses", text, len(list))
		}
	})
}

func TestTargets(t *testing.T) {
	for in, n := range map[string]int{"192.0.2.0/24": 254, "192.0.2.7": 1, "192.0.2.7,192.0.2.7 192.0.2.8/32": 2, "192.0.2.0/31": 2, "192.0.2.0/30": 2, "2001:db8::/126": 4, "": 0} {
		if list, err := fleet.Targets(in); err != nil || len(list) != n {
			t.Errorf("%q: %d, %v", in, len(list), err)
		}
	}
	for _, in := range []string{"10.0.0.0/8", "miner.example", "192.0.2.0/33", "::/0", "0.0.0.0/0"} {
		if list, err := fleet.Targets(in); workload.KindOf(err) != workload.Invalid {
			t.Errorf("%q: %d, %v", in, len(list), err)
		}
	}
}

// A /24 in which every other address holds a miner; the time is a figure of
// the benchmark, this is that all are found and nothing else is asked.
func TestScanOfANetwork(t *testing.T) {
	t.Parallel()
	ports, servers := network(t)
	list, err := fleet.Targets("127.86.3.0/24")
	if err != nil {
		t.Fatal(err)
	}
	found := map[netip.Addr]parse.Family{}
	began := time.Now()
	if err := fleet.Scan(t.Context(), list, ports, func(f fleet.Found) { found[f.Addr] = f.Family }); err != nil {
		t.Fatal(err)
	}
	t.Logf("%d of %d addresses answer, %v", len(found), len(list), time.Since(began).Round(time.Millisecond))
	if len(found) != servers {
		t.Errorf("found %d of %d", len(found), servers)
	}
	for a, f := range found {
		if f == "" {
			t.Errorf("%s is no miner", a)
		}
	}
}

// network serves miners at every other address of 127.86.3.0/24.
func network(t testing.TB) (control.Ports, int) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port := l.Addr().(*net.TCPAddr).Port
	l.Close()
	n := 0
	var mu sync.Mutex
	for i := 1; i < 255; i += 2 {
		m, err := emulate.NewModel(parse.Whatsminer, false)
		if err != nil {
			t.Fatal(err)
		}
		s, err := emulate.Serve(m, "127.86.3."+strconv.Itoa(i), control.Ports{RPC: port}, emulate.Faults{})
		if err != nil {
			t.Skipf("127.86.3.%d cannot be listened on: %v", i, err)
		}
		mu.Lock()
		n++
		mu.Unlock()
		t.Cleanup(func() { s.Close() })
	}
	return control.Ports{RPC: port, Web: 1, TLS: 1, V3: 1}, n
}

func BenchmarkScanOfANetwork(b *testing.B) {
	ports, servers := network(b)
	list, err := fleet.Targets("127.86.3.0/24")
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		found := 0
		if err := fleet.Scan(b.Context(), list, ports, func(fleet.Found) { found++ }); err != nil || found != servers {
			b.Fatal(found, err)
		}
	}
}
