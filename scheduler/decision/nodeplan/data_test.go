package nodeplan

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheNodesOfAGangAreForcedToPauseAWholeNumberOfSecondsAfterTheirFirstTry(t *testing.T) {
	const (
		opened = workload.Instant(1e12)
		lead   = 2 * time.Second
	)
	for nodes, want := range map[int]time.Duration{1: 5700 * time.Millisecond, 2: lead + 3*time.Second} {
		v := busyNodes(t)
		j := v.Jobs.Ref(1)
		j.Spec.Checkpoint.NoPause = true
		j.FormerLinuxUser = &config.User{Account: "a1"}
		j.Copies = &state.Copies{Next: map[workload.CopyKind]state.NextCopy{workload.CopyFolder: {Lead: lead, ForceAt: opened + 5700}}}
		parts := []state.CopyPart{{Node: "n2"}, {Node: "n1", Rank: 1}}[:nodes]
		order := copyOrder(v, state.Upload{Job: 1, Opened: opened, Copy: state.Copy{Kind: workload.CopyFolder, Moments: true, Parts: parts}}, "n2")
		expect.Equal(t, fmt.Sprint(nodes, " nodes: forced after, no pause, account"), []any{order.ForceAt.Sub(opened), order.NoPause, order.Account},
			[]any{want, true, "a1"})
	}
}
