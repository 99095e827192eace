// Command sluice-slurm holds the parts of sluice that start thousands of times: Slurm's tools and the
// processes around a job. It has no server in it, so it starts in a fraction of the time. It leaves
// everything else, srun included, to the program sluice beside it.
package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"

	"github.com/sluice-project/sluice/cmd/sluice/jobproc"
	"github.com/sluice-project/sluice/cmd/sluice/release"
	"github.com/sluice-project/sluice/cmd/sluice/slurmtools"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

func main() {
	// A tool asks one question, and a shim waits for one process. With more processors the
	// runtime wakes a thread for each goroutine that could run.
	runtime.GOMAXPROCS(1)
	if code, ran := jobproc.Run(os.Args); ran {
		os.Exit(code)
	}
	args := os.Args
	if filepath.Base(args[0]) == "sluice-slurm" && len(args) > 1 {
		if args = args[1:]; !slices.Contains(slurm.Tools, args[0]) { // Other arguments mean what they mean to sluice.
			args = append([]string{"sluice"}, args...)
		}
	}
	name := filepath.Base(args[0])
	if slurmtools.Has(name) {
		debug.SetGCPercent(400) // Most tools exit before there is garbage worth collecting.
		os.Exit(slurmtools.Process(release.Version(), pinImage, name, args[1:]))
	}
	err := execSluice(name, args)
	fmt.Fprintf(os.Stderr, "%s: error: %v\n", name, err)
	os.Exit(1)
}

// pinImage runs sluice to resolve an image's tag, because this program has no registry client.
func pinImage(ctx context.Context, image string) (string, error) {
	path, err := findSluice()
	if err != nil {
		return "", err
	}
	var out strings.Builder
	cmd := exec.CommandContext(ctx, path, "slurm", "image", image)
	cmd.Stdout, cmd.Stderr = &out, os.Stderr
	if err := cmd.Run(); err != nil {
		return "", workload.Errorf(workload.Invalid, "nothing was submitted")
	}
	return strings.TrimSpace(out.String()), nil
}

// execSluice replaces this process with sluice. It returns only on failure.
func execSluice(name string, args []string) error {
	path, err := findSluice()
	if err != nil {
		return fmt.Errorf("%s needs the program sluice, which is neither in this program's folder nor on PATH", name)
	}
	return syscall.Exec(path, args, os.Environ())
}

func findSluice() (string, error) {
	if self, err := os.Executable(); err == nil {
		beside := filepath.Join(filepath.Dir(self), "sluice")
		if _, err := os.Stat(beside); err == nil {
			return beside, nil
		}
	}
	return exec.LookPath("sluice")
}
