package place

import (
	"testing"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
)

func TestCompleteGuessesNoPlace(t *testing.T) {
	f := &Fleet{nodes: &sluicev1.ListNodesResponse{}, listed: []config.Scope{{Site: "north", Hall: "air", Rack: "r1", Node: "n01"}},
		devices: &sluicev1.ListGpusResponse{Gpus: []*sluicev1.Gpu{{Site: "north", Hall: "tank", Rack: "r1"}, {Site: "north", Hall: "tank", Rack: "r2"}}}}
	for _, c := range []struct {
		given config.Scope
		want  string
		code  int
	}{
		{config.Scope{Rack: "r2"}, "--site north --hall tank --rack r2", cli.ExitOK},
		{config.Scope{Hall: "air", Rack: "r1"}, "--site north --hall air --rack r1", cli.ExitOK},
		{config.Scope{Hall: "tank", Model: "S21"}, "--site north --hall tank --model S21", cli.ExitOK},
		{config.Scope{Rack: "r1"}, "--rack r1", cli.ExitUsage},
		{config.Scope{Rack: "r3"}, "--rack r3", cli.ExitNotFound},
	} {
		got, err := f.Complete(t.Context(), c.given)
		if Arguments(got) != c.want || cli.CodeOf(err) != c.code {
			t.Errorf("%s: got %s, %v; want %s and exit code %d", Arguments(c.given), Arguments(got), err, c.want, c.code)
		}
	}
}
