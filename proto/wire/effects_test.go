package wire

import (
	"testing"

	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
)

func TestALowerPowerLimitNamesTheJobsThatMayRunOutOfTime(t *testing.T) {
	const paced = "job 1, job 2 will get another power limit on 8 GPUs"
	e := &pb.PlannedEffect{Kind: "job-pace", Jobs: []string{"1", "2"}, Devices: 8}
	expect.Equal(t, "without a time limit", describeJobEffect(e), paced)
	e.TimeLimitedJobs = []string{"2"}
	expect.Equal(t, "with one", describeJobEffect(e), paced+"; job 2 will run slower, and may reach the time limit unfinished")
}
