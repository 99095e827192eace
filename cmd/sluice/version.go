package main

import (
	"encoding/json"
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/release"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// stamped is what the toolchain wrote into the program: a setting such as vcs.revision.
func stamped(key string) string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	return command.BuildSetting(info, key)
}

func versionVerb(a *command.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the version of this program",
		Args:  command.Arguments(),
		RunE: func(*cobra.Command, []string) error {
			if a.HumanReadable() {
				fmt.Fprintf(a.Out, "sluice %s %s %s/%s\n", release.Version(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
				return nil
			}
			if a.View.Format == "name" || a.View.Format == "csv" {
				return cli.Usagef("-o %s is supported only for lists", a.View.Format)
			}
			raw, err := json.Marshal(struct {
				Version string `json:"version"`
				Go      string `json:"go"`
				OS      string `json:"os"`
				Arch    string `json:"arch"`
				// Commands is the newest version of commands of the log that it reads.
				Commands int    `json:"commands"`
				Commit   string `json:"commit,omitempty"`
				Time     string `json:"time,omitempty"` // of the commit
				Modified bool   `json:"modified,omitempty"`
			}{release.Version(), runtime.Version(), runtime.GOOS, runtime.GOARCH, state.SchemaVersion, stamped("vcs.revision"), stamped("vcs.time"), stamped("vcs.modified") == "true"})
			if err != nil {
				return err
			}
			return a.ShowJSON(raw)
		},
	}
	a.AddViewFlags(cmd)
	cmd.PersistentPreRunE = func(*cobra.Command, []string) error { return a.CheckView() }
	return cmd
}
