package miners

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/rate"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// A miner that is only measured learns no more of its caller than one that runs for the
// scheduler.
func TestAMeasuredMinerSeesNothingOfItsCaller(t *testing.T) {
	t.Setenv("SLUICE_TOKEN", "mine alone")
	seen := filepath.Join(t.TempDir(), "seen")
	order := workload.MineOrder{Coin: "c", Algorithm: "sha256d", Pool: "p", Wallet: "w", Miner: "nosy", Endpoints: []string{"stratum+tcp://127.0.0.1:1"},
		Command: []string{"/bin/sh", "-c", "env > " + seen + "; ls -A \"$HOME\" >> " + seen}}
	_, _, err := Measure(t.Context(), Measurement{Order: order, Device: workload.Device{UUID: "cpu", Driver: "cpu"}, Limit: time.Minute, Every: 10 * time.Millisecond, Out: os.Stderr})
	if err == nil || !strings.Contains(err.Error(), "ended by itself") {
		t.Errorf("measured: %v", err)
	}
	text, err := os.ReadFile(seen)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(text), "mine alone") || !strings.Contains(string(text), "PATH=") {
		t.Errorf("it sees\n%s", text)
	}
}

func TestAMinerIsMeasuredByItsOwnRate(t *testing.T) {
	for reply, want := range map[string]int64{`{"hashrate":62000000}`: 62_000_000_000, `{"hashrate":null}`: 0} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, reply) }))
		defer server.Close()
		m := Measurement{Order: workload.MineOrder{API: &workload.MinerAPI{Path: "/", Hashrate: "hashrate H/s"}},
			ByShares: true, Span: 20 * time.Millisecond, Limit: time.Minute, Every: 5 * time.Millisecond}
		if want == 0 {
			m.Limit = m.Span
		}
		var trial rate.Trial
		end, err := m.watch(t.Context(), part.Meta{Run: reconcile.Run{Mine: &m.Order}, Port: server.Listener.Addr().(*net.TCPAddr).Port}, &trial, nil)
		got, _ := trial.Result(m.ByShares)
		if want == 0 && workload.KindOf(err) != workload.Unavailable {
			t.Errorf("%s: got %v, want an error of the kind Unavailable", reply, err)
		}
		if want > 0 && (got.Hashrate != want || end != EndSpan) {
			t.Errorf("%s: got %d by %q, %v, want %d by %q", reply, got.Hashrate, end, err, want, EndSpan)
		}
	}
}

func TestWhatCannotBeMeasuredIsRefusedAtOnce(t *testing.T) {
	for name, order := range map[string]workload.MineOrder{
		"no rate":              {Command: []string{"/bin/true"}, API: &workload.MinerAPI{Path: "/", Accepted: "accepted"}},
		"a network machine":    {Command: []string{"sluice", "agent", "steer"}},
		"a cap without device": {Command: []string{"/bin/true"}, PowerCap: 200},
	} {
		_, _, err := Measure(t.Context(), Measurement{Order: order, Limit: time.Minute})
		if workload.KindOf(err) != workload.Invalid {
			t.Errorf("%s: got %v, want an error of the kind Invalid", name, err)
		}
	}
}

func TestABenchmarkSkipsAPoolThatIsDown(t *testing.T) {
	pool, err := net.Listen("tcp", "127.0.0.1:0")
	expect.NoError(t, err)
	defer pool.Close()
	down, up := "stratum+tcp://127.0.0.1:0", "stratum+tcp://"+pool.Addr().String()
	expect.Equal(t, "with a second pool", fromFirstReachable(t.Context(), []string{down, up}), []string{up})
	expect.Equal(t, "without any", fromFirstReachable(t.Context(), []string{down, down}), []string{down, down})
}
