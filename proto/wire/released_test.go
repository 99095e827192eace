package wire

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestOnlyAReleasedCommandLineLacksTheDefaultTotals(t *testing.T) {
	for agent, want := range map[string]bool{"sluice/0.8.0 grpc-go/1.70": true, UserAgent("0.9.0") + " grpc-go/1.70": false, "curl/8": false} {
		expect.Equal(t, agent, LacksDefaultTotals(agent), want)
	}
}
