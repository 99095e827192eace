package agent

import (
	"net"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestABenchmarkSkipsAPoolThatIsDown(t *testing.T) {
	pool, err := net.Listen("tcp", "127.0.0.1:0")
	expect.NoError(t, err)
	defer pool.Close()
	down, up := "stratum+tcp://127.0.0.1:0", "stratum+tcp://"+pool.Addr().String()
	expect.Equal(t, "with a second pool", fromFirstReachable(t.Context(), []string{down, up}), []string{up})
	expect.Equal(t, "without any", fromFirstReachable(t.Context(), []string{down, down}), []string{down, down})
}
