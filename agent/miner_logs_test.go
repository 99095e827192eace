package agent

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/agent/parts/access"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

func TestAMinersLogOutlastsItsRunWithoutSecrets(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	c := config(t.TempDir(), l.address)
	run(t, c)
	l.connected(1)
	request := func(r *pb.LogRequest) {
		r.Device = "n1/0"
		l.mu.Lock()
		defer l.mu.Unlock()
		l.stream.Send(&pb.ServerMessage{Body: &pb.ServerMessage_Log{Log: r}})
	}
	line := func(n uint64) string { return fmt.Sprintf("run %d ******** %s\n", n, strings.Repeat("*", 32)) }
	for n := uint64(1); n <= 3; n++ {
		request(&pb.LogRequest{Id: n, Run: int64(n), Follow: true})
		order := minerOf(0, workload.Epoch(n))
		order.Mine.Password = fmt.Sprint("secret-", n)
		order.Mine.Command = []string{"/bin/sh", "-c", fmt.Sprintf("echo run %d {pool.password} {api.token}; sleep 600; true", n)}
		l.send(private, nil, order)
		wait.Until(t, "the running miner's line arrives", func() bool {
			l.mu.Lock()
			defer l.mu.Unlock()
			return len(l.logs) > 0 && l.logs[len(l.logs)-1].GetId() == n
		})
		l.send(private, nil)
		l.awaitLog(n, line(n))
	}
	request(&pb.LogRequest{Id: 4})
	l.awaitLog(4, line(3))
	request(&pb.LogRequest{Id: 5, Previous: true})
	l.awaitLog(5, line(2))
	wait.Until(t, "the oldest log goes", func() bool {
		return len(access.MinerRuns("n1/0", filepath.Join(c.DataDir, access.MinerLogsDir))) == access.KeptMinerLogs
	})
}

func TestACrashedMinersLogStaysOnceItsDeviceIsParked(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	c := config(t.TempDir(), l.address)
	run(t, c)
	l.connected(1)
	order := minerOf(0, 1)
	order.Mine.Command = []string{"/bin/sh", "-c", "echo out of memory; exit 3"}
	l.send(private, nil, order)
	wait.Until(t, "the crashed miner's log is kept", func() bool {
		return len(access.MinerRuns("n1/0", filepath.Join(c.DataDir, access.MinerLogsDir))) > 0
	})
	l.send(private, nil)
	l.mu.Lock()
	l.stream.Send(&pb.ServerMessage{Body: &pb.ServerMessage_Log{Log: &pb.LogRequest{Id: 1, Device: "n1/0", Follow: true}}})
	l.mu.Unlock()
	l.awaitLog(1, "out of memory\n")
}
