package main

import (
	"cmp"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/client"
)

func (a *app) addRemoteFlags(cmd *cobra.Command) {
	f := cmd.PersistentFlags()
	f.StringVar(&a.remote.Addr, "addr", "", "servers, host:port[,host:port...]; tried in turn (SLUICE_ADDR)")
	f.StringVar(&a.remote.CACert, "cacert", "", "file with the servers' CA (SLUICE_CACERT)")
	f.StringVar(&a.remote.TokenFile, "token-file", "", "file with the token (SLUICE_TOKEN_FILE)")
	f.StringVar(&a.remote.Context, "context", "", "context of the configuration file (SLUICE_CONTEXT)")
	f.DurationVar(&a.remote.Timeout, "timeout", cli.DefaultTimeout, "longest wait for one answer")
}

// connect returns the client that all calls of a verb share; end closes it.
func (a *app) connect() (*client.Client, error) {
	if a.client != nil {
		return a.client, nil
	}
	c, err := a.dial(a.remote.Addr)
	a.client = c
	return c, err
}

// dial makes another client, of the servers that addr lists as --addr does.
func (a *app) dial(addr string) (*client.Client, error) {
	var terminal io.Writer
	if a.errTTY {
		terminal = a.err
	}
	r := a.remote
	r.Addr = addr
	return r.Dial(a.env, buildVersion(), terminal)
}

// allow gives a slow call more time, unless a person has set --timeout. It precedes connect.
func (a *app) allow(cmd *cobra.Command, timeout time.Duration) {
	if !cmd.Flags().Changed("timeout") {
		a.remote.Timeout = timeout
	}
}

func first(values ...string) string { return cmp.Or(values...) }

func firstLine(s string) string {
	line, _, _ := strings.Cut(s, "\n")
	return line
}
