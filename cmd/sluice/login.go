package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// loginTimeout is longer than a server waits for a person at the provider.
const loginTimeout = 90 * time.Second

func loginVerb(a *app) *cobra.Command {
	return a.operator(&cobra.Command{
		Use:   "login",
		Short: "Log in at the company's login provider, from any terminal",
		Long: "Log in at the company's login provider, from any terminal. Open the printed\n" +
			"address in a browser on any machine, and type the code. The login applies to these\n" +
			"servers until it expires or you run `sluice logout`. SLUICE_TOKEN and token files\n" +
			"take precedence.",
		Args: arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			file, err := a.loginFile()
			if err != nil {
				return err
			}
			a.remote.Anonymous = true
			a.allow(cmd, loginTimeout)
			c, err := a.connect()
			if err != nil {
				return err
			}
			began, err := c.BeginLogin(cmd.Context(), &sluicev1.BeginLoginRequest{})
			if err != nil {
				return err
			}
			fmt.Fprintf(a.err, "open %s\nand type %s\n", clean(began.GetVerificationUri()), clean(began.GetUserCode()))
			if all := began.GetVerificationUriComplete(); all != "" {
				fmt.Fprintf(a.err, "or open %s\n", clean(all))
			}
			for {
				done, err := c.FinishLogin(cmd.Context(), &sluicev1.FinishLoginRequest{DeviceCode: began.GetDeviceCode(), IntervalMs: began.GetIntervalMs()})
				if err != nil {
					return err
				}
				if done.GetPending() {
					if ends := began.GetExpiresMs(); ends != 0 && time.Now().UnixMilli() >= ends {
						return &cli.Exit{Code: cli.ExitFailed, Err: workload.Errorf(workload.Denied, "the code was not entered in time").Hint("sluice login")}
					}
					continue
				}
				if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(done.GetToken()+"\n"), 0o600)); err != nil {
					return err
				}
				fmt.Fprintf(a.out, "logged in as %s until %s: %s\n", clean(done.GetName()), a.at(done.GetExpiresMs()), strings.Join(done.GetRoles(), ", "))
				return nil
			}
		},
	})
}

func logoutVerb(a *app) *cobra.Command {
	return a.operator(&cobra.Command{
		Use:   "logout",
		Short: "End the login of this terminal, on every server",
		Args:  arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			file, err := a.loginFile()
			if err != nil {
				return err
			}
			c, err := a.connect()
			if err != nil {
				return err
			}
			m, err := c.EndLogin(cmd.Context(), &sluicev1.EndLoginRequest{})
			if kind := workload.KindOf(err); err != nil && kind != workload.Denied { // it was over already
				return err
			}
			if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			fmt.Fprintf(a.out, "%s is logged out\n", clean(first(m.GetName(), "who was here")))
			return nil
		},
	})
}

// loginFile is where the login at these servers is kept.
func (a *app) loginFile() (string, error) {
	file, err := a.remote.LoginFile(a.env)
	if err != nil {
		return "", cli.Misconfigured(err)
	}
	return file, nil
}
