package agentcmd

import (
	"log/slog"

	"github.com/spf13/pflag"

	"github.com/sluice-project/sluice/agent/fill"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
)

// kubernetesFlags say how the agent reaches the Kubernetes that owns its node.
type kubernetesFlags struct{}

func (*kubernetesFlags) add(*pflag.FlagSet) {}

func (*kubernetesFlags) source(string, *slog.Logger) (fill.Source, error) {
	return nil, cli.Usagef("--fill kubernetes is not part of this build")
}
