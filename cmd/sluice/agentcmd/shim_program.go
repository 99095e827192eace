package agentcmd

import (
	"debug/buildinfo"
	"log/slog"
	"path/filepath"
	"runtime/debug"

	"github.com/sluice-project/sluice/cmd/sluice/command"
)

// chooseShimProgram returns the path of the program from which the agent starts a workload's helper processes
// (shims and script keepers). That is the small sluice-slurm if one of the same build lies beside self,
// and otherwise self. Size matters because each start of a job runs three helpers.
func chooseShimProgram(self string, log *slog.Logger) string {
	beside := filepath.Join(filepath.Dir(self), "sluice-slurm")
	there, err := buildinfo.ReadFile(beside)
	if err != nil {
		return self
	}
	here, ok := debug.ReadBuildInfo()
	if !ok || buildIdentity(here) != buildIdentity(there) {
		log.Warn("the companion binary is from a different build and is not used to start jobs", "program", beside)
		return self
	}
	return beside
}

// buildIdentity returns the settings that identify a program's build.
func buildIdentity(info *debug.BuildInfo) [4]string {
	return [4]string{info.Main.Version, command.BuildSetting(info, "vcs.revision"), command.BuildSetting(info, "vcs.modified"), command.BuildSetting(info, "-race")}
}
