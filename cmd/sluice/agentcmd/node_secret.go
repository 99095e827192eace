package agentcmd

import (
	"context"
	"path/filepath"

	"github.com/sluice-project/sluice/agent"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/auth/nodesecret"
)

// joinToken returns the given token, or trades the secret for one if the node has no certificate.
func joinToken(ctx context.Context, conf agent.Config, given string, secret nodesecret.File) (string, error) {
	if given != "" || secret == "" {
		return given, nil
	}
	if _, err := identity.LoadCredential(filepath.Join(conf.DataDir, "identity")); err == nil {
		return "", nil
	}
	return secret.AwaitToken(ctx, conf.Servers, string(conf.Node), conf.Log)
}
