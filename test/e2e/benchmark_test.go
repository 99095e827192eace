package e2e

import (
	"strings"
	"testing"
	"time"
)

// frugalMiner is the practice miner on a quarter of a core.
const frugalMiner = `kind: Miner
name: practice
program: sluice
algorithms: [sha256d]
devices: [cpu]
args: [practice, miner, --pool, "{pool.endpoint}", --worker, "{wallet.address}", --api, "127.0.0.1:{api.port}", --duty-ppm, "250000"]
api: {kind: practice}
`

// A benchmark runs a real miner against a real pool, ends by its rule and gives
// an interval around what was seen.
func TestMinerBenchmark(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	var got struct {
		Miner, Algorithm, End string
		Hashrate, Low, High   int64
		Shares, Seconds       int64
		Watts                 int64
		HalfWidth             int64 `json:"half_width_ppm"`
	}
	args := []string{"miner", "benchmark", "--warm-up", "1s", "--limit", "50s", "--precision", "60%", "--data-dir", h.path("none")}
	if testing.Short() { // the built-in entry takes nine tenths of a core
		args = append(args, "-f", h.write("miner.yaml", frugalMiner))
	}
	began := time.Now()
	cli{h: h}.json(&got, args...)
	// Seconds counts from the last change of the rate, which a busy machine causes at any time.
	if took := time.Since(began); took < 10*time.Second {
		t.Errorf("it ended after %s, before the pool had settled", took)
	}
	if got.Miner != "practice" || got.Algorithm != "sha256d" || got.Shares < 4 || got.Seconds < 1 || got.End != "precision" || got.Low <= 0 || got.Low >= got.Hashrate || got.High <= got.Hashrate || got.Watts != -1 ||
		got.HalfWidth <= 0 || got.HalfWidth > 600_000 {
		t.Errorf("%+v", got)
	}
	if a := (cli{h: h}).run("", "miner", "benchmark", "--algorithm", "kawpow"); a.code == 0 || !strings.Contains(a.err, "give --pool") {
		t.Errorf("another algorithm without a pool: %d %s", a.code, a.err)
	}
}
