package listeners

import (
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
)

func TestAnotherServersMetricsAddressOpensNoWiderNetwork(t *testing.T) {
	t.Parallel()
	own := []net.Addr{&net.IPNet{IP: net.ParseIP("192.0.2.2"), Mask: net.CIDRMask(120, 128)}}
	for shared, want := range map[string]string{
		"0.0.0.0:7090":        "0.0.0.0:7090",
		"127.0.0.1:7090":      "127.0.0.1:7090",
		"192.0.2.1:7090":      "192.0.2.2:7090",
		"203.0.113.1:7090":    "198.51.100.2:7090",
		"s1.example.org:7090": "198.51.100.2:7090",
	} {
		expect.Equal(t, shared, localAddress(shared, "198.51.100.2:7070", own), want)
	}
}

func TestAMetricsAddressThatThisMachineCanUseStaysAsItIs(t *testing.T) {
	t.Parallel()
	network := func(ip string) net.Addr { return &net.IPNet{IP: net.ParseIP(ip), Mask: net.CIDRMask(120, 128)} }
	own := []net.Addr{&net.UnixAddr{}, network("192.0.2.2"), network("192.0.2.3")}
	for _, shared := range []string{":7090", "localhost:7090", "192.0.2.2:7090", "no port"} {
		expect.Equal(t, shared, localAddress(shared, "198.51.100.2:7070", own), shared)
	}
}

func TestABusyMetricsPortIsReportedUntilItCanBeOpened(t *testing.T) {
	t.Parallel()
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	expect.NoError(t, err)
	defer busy.Close()
	var shared atomic.Pointer[string]
	shared.Store(new(busy.Addr().String()))
	s := &Service{conf: Config{SharedMetrics: func() string { return *shared.Load() }, Credential: &identity.Credential{},
		Logger: slog.New(slog.DiscardHandler)}}
	trouble := func() string {
		var d sluicev1.DescribeResponse
		s.AddStatus(t.Context(), nil, &d)
		return d.MetricsTrouble
	}
	var running sync.WaitGroup
	running.Go(func() { _ = s.followMetrics(t.Context()) }) // It ends with the context's error.
	t.Cleanup(running.Wait)
	wait.Until(t, "the report", func() bool { return strings.Contains(trouble(), "address already in use") })
	shared.Store(new("127.0.0.1:0"))
	wait.Until(t, "the end of the report", func() bool { return trouble() == "" })
}
