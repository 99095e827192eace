package servercmd

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/cmd/sluice/setup"
	"github.com/sluice-project/sluice/scheduler"
	"github.com/sluice-project/sluice/test/expect"
)

func TestOnlyAServerThatOthersCanReachGetsTheMachinesNames(t *testing.T) {
	for addresses, want := range map[[2]string]string{
		{"localhost:7070", "[::1]:7080"}: "",
		{"127.0.0.1:7070", ":7080"}:      setup.Hostname(),
		{":7070", "localhost:7080"}:      setup.Hostname(),
	} {
		conf := withMachineNames(scheduler.Config{GRPC: addresses[0], HTTP: addresses[1]})
		expect.Equal(t, fmt.Sprint("the name and a search for the full one at ", addresses), []any{conf.Hostname, conf.FullName != nil},
			[]any{want, want != ""})
	}
}
