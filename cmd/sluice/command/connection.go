package command

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/release"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
)

func (a *App) Members(ctx context.Context) (*sluicev1.GetMembersResponse, error) {
	c, err := a.Connect()
	if err != nil {
		return nil, err
	}
	return c.GetMembers(ctx, &sluicev1.GetMembersRequest{})
}

// ErrEnough ends repeat: what was waited for is there.
var ErrEnough = errors.New("enough")

func (a *App) ClusterStatus(ctx context.Context) (*sluicev1.Status, error) {
	c, err := a.Connect()
	if err != nil {
		return nil, err
	}
	return c.GetStatus(ctx, &sluicev1.GetStatusRequest{})
}

// PlayTimeout is the longest wait for a server that decides hour after hour.
const PlayTimeout = 10 * time.Minute

func (a *App) AddRemoteFlags(cmd *cobra.Command) {
	f := cmd.PersistentFlags()
	f.StringVar(&a.Remote.Addr, "addr", "", "servers, host:port[,host:port...]; tried in turn (SLUICE_ADDR)")
	f.StringVar(&a.Remote.CACert, "cacert", "", "file with the servers' CA (SLUICE_CACERT)")
	f.StringVar(&a.Remote.TokenFile, "token-file", "", "file with the token (SLUICE_TOKEN_FILE)")
	f.StringVar(&a.Remote.Context, "context", "", "context of the configuration file (SLUICE_CONTEXT)")
	f.DurationVar(&a.Remote.Timeout, "timeout", cli.DefaultTimeout, "longest wait for one answer")
}

// Connect returns the client that all calls of a verb share; end closes it.
func (a *App) Connect() (*client.Client, error) {
	if a.client != nil {
		return a.client, nil
	}
	c, err := a.Dial(a.Remote.Addr)
	a.client = c
	return c, err
}

// Dial makes another client, of the servers that addr lists as --addr does.
func (a *App) Dial(addr string) (*client.Client, error) {
	var terminal io.Writer
	if a.ErrTTY {
		terminal = a.Err
	}
	r := a.Remote
	r.Addr = addr
	return r.Dial(a.Env, release.Version(), terminal)
}

// Allow gives a slow call more time, unless a person has set --timeout. It precedes connect.
func (a *App) Allow(cmd *cobra.Command, timeout time.Duration) {
	if !cmd.Flags().Changed("timeout") {
		a.Remote.Timeout = timeout
	}
}
