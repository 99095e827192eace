package sessions

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

func TestEachReleaseIsKnownByItsHello(t *testing.T) {
	for want, hello := range map[state.AgentVersion]*sluicev1.Hello{
		state.Version4:      {},
		state.Version10:     {Attends: true},
		state.Version12:     {Attends: true, ReadsBulks: true},
		state.SchemaVersion: {Attends: true, ReadsBulks: true, Schema: wire.AgentSchema},
	} {
		if got := agentVersion(hello); got != want {
			t.Errorf("%v: got version %d, want %d", hello, got, want)
		}
	}
}
