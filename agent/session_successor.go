package agent

import (
	"context"
	"math/rand/v2"
	"time"

	pb "github.com/sluice-project/sluice/proto/sluicev1"
)

// successorPause is the least time between two rounds over servers of which none will watch the leader.
const successorPause = 10 * time.Second

// awaitSuccessor has another server watch the leader of a session, and returns the address of the
// server that replaces it. It returns "" when ctx ends. A leader that is cut off closes no
// connection, so its nodes would otherwise notice only its silence.
func (a *Agent) awaitSuccessor(ctx context.Context, leader string) string {
	spread := time.Duration(a.spread.Load() + 1) // A fleet's handshakes must not come at once.
	for pause := rand.N(spread); ; pause = successorPause + rand.N(10*spread) {
		select {
		case <-ctx.Done():
			return ""
		case <-time.After(pause):
		}
		servers := *a.servers.Load()
		first := rand.N(len(servers))
		for i := range servers {
			conn, err := a.config.dial(servers[(first+i)%len(servers)])
			if err != nil {
				continue
			}
			r, err := pb.NewAgentServiceClient(conn).AwaitLeader(ctx, &pb.AwaitLeaderRequest{Known: leader})
			conn.Close()
			if err == nil {
				return r.GetLeader()
			}
		}
	}
}
