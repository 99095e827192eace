// Package jobproc has the processes around a job: `sluice shim DIR` is a shim, `sluice slurm
// batch` the keeper of a script. Both programs can become them.
package jobproc

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/sluice-project/sluice/agent/runner/batch"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload/slurm"
)

// Run becomes the process that a command line calls for and returns its exit code. It reports
// false for every other command line.
func Run(args []string) (code int, ran bool) {
	if dir, ok := shimOf(args); ok {
		return shim.Main(dir), true
	}
	if script, ok := scriptOf(args); ok {
		return keep(script), true
	}
	if verb, rest := visitOf(args); verb != "" {
		return visit(verb, rest), true
	}
	return 0, false
}

// shimOf returns what a shim is called with. Under the name of one of Slurm's tools
// the word is a script's.
func shimOf(args []string) (dir string, ok bool) {
	if len(args) != 3 || args[1] != "shim" || strings.HasPrefix(args[2], shim.StepPrefix) || slices.Contains(slurm.Tools, filepath.Base(args[0])) {
		return "", false
	}
	return args[2], true
}

// scriptOf returns the arguments of a batch script whose keeper this process is to be.
func scriptOf(args []string) (script []string, ok bool) {
	if len(args) < 3 || args[1] != "slurm" || args[2] != "batch" || slices.Contains(slurm.Tools, filepath.Base(args[0])) {
		return nil, false
	}
	if script = args[3:]; len(script) > 0 && script[0] == "--" {
		script = script[1:]
	}
	return script, true
}

// visitOf returns what a process in the place of a batch script is called for: to enter it
// with a command, to run one in its container, or to send a signal to what it runs.
func visitOf(args []string) (verb string, rest []string) {
	if len(args) < 5 || args[1] != "slurm" || (args[2] != "enter" && args[2] != "within" && args[2] != "signal") || args[3] != "--" || slices.Contains(slurm.Tools, filepath.Base(args[0])) {
		return "", nil
	}
	return args[2], args[4:]
}

func visit(verb string, args []string) int {
	if verb == "signal" {
		scope, step, sig, err := batch.ParseSignalArgs(args)
		if err == nil {
			var reached int
			if reached, err = batch.Signal(os.Getenv, scope, step, sig); err == nil {
				fmt.Println(reached)
				return 0
			}
		}
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	if verb == "within" {
		code, err := shim.Within(args)
		if err != nil {
			fmt.Fprintln(os.Stderr, "srun: error: container:", err)
			return 125
		}
		return code
	}
	self, err := shim.Program()
	if err == nil {
		err = batch.Enter(batch.Config{Env: os.Environ(), Self: self}, args)
	}
	fmt.Fprintln(os.Stderr, "error:", err)
	return 127
}

// keep is the process of a batch job on each of its nodes.
func keep(script []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	self, err := shim.Program()
	code := 1
	if err == nil {
		code, err = batch.Run(ctx, batch.Config{Args: script, Env: os.Environ(), Self: self, Shims: slurm.Tools, Last: slurm.StandIns, Out: os.Stdout})
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "error: batch job: %v\n", err)
		return 1
	}
	return code
}
