package main

import (
	"encoding/json"
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/release"
	"github.com/sluice-project/sluice/scheduler/state"
)

// version is set by the release build. Package release knows what any other build is.
var version string

func buildVersion() string { return release.Version(version) }

// stamped is what the toolchain wrote into the program: a setting such as vcs.revision.
func stamped(key string) string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	return buildSetting(info, key)
}

func buildSetting(info *debug.BuildInfo, key string) string {
	for _, s := range info.Settings {
		if s.Key == key {
			return s.Value
		}
	}
	return ""
}

func versionVerb(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the version of this program",
		Args:  arguments(),
		RunE: func(*cobra.Command, []string) error {
			if a.forPeople() {
				fmt.Fprintf(a.out, "sluice %s %s %s/%s\n", buildVersion(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
				return nil
			}
			if a.view.format == "name" || a.view.format == "csv" {
				return usagef("-o %s is for lists", a.view.format)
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
			}{buildVersion(), runtime.Version(), runtime.GOOS, runtime.GOARCH, state.SchemaVersion, stamped("vcs.revision"), stamped("vcs.time"), stamped("vcs.modified") == "true"})
			if err != nil {
				return err
			}
			return a.showJSON(raw)
		},
	}
	a.addViewFlags(cmd)
	cmd.PersistentPreRunE = func(*cobra.Command, []string) error { return a.checkView() }
	return cmd
}
