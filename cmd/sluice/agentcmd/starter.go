package agentcmd

import (
	"debug/buildinfo"
	"log/slog"
	"path/filepath"
	"runtime/debug"

	"github.com/sluice-project/sluice/cmd/sluice/command"
)

// starter is the program that becomes shims and keepers of scripts: sluice-slurm, which holds
// them and little else, where it lies beside this one and is of the same build. Each start of
// a job takes three of them.
func starter(self string, log *slog.Logger) string {
	beside := filepath.Join(filepath.Dir(self), "sluice-slurm")
	there, err := buildinfo.ReadFile(beside)
	if err != nil {
		return self
	}
	here, ok := debug.ReadBuildInfo()
	if !ok || builtFrom(here) != builtFrom(there) {
		log.Warn("the program beside this one is of another build, and starts no jobs", "program", beside)
		return self
	}
	return beside
}

// builtFrom says what a program was built from.
func builtFrom(info *debug.BuildInfo) [4]string {
	return [4]string{info.Main.Version, command.BuildSetting(info, "vcs.revision"), command.BuildSetting(info, "vcs.modified"), command.BuildSetting(info, "-race")}
}
