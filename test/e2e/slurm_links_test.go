package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// Slurm's tools answer alike through a link to sluice, to sluice-slurm, and to a sluice that
// stands alone. A script on standard input reaches the job on each way.
func (s *slurmSite) everyLinkAnswersAlike(t *testing.T) {
	alone := s.h.path("alone", "sluice")
	if err := os.Mkdir(filepath.Dir(alone), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Link(binary, alone); err != nil {
		t.Fatal(err)
	}
	held := s.sbatch("--hold", "-G1", "-J", "held", "--wrap", "true")
	defer s.tool("scancel", held)
	for i, to := range []struct{ name, program string }{{"sluice", s.h.exe}, {"sluice-slurm", s.h.exe + "-slurm"}, {"sluice alone", alone}} {
		links := t.TempDir()
		for _, tool := range []string{"sbatch", "squeue"} {
			if err := os.Symlink(to.program, filepath.Join(links, tool)); err != nil {
				t.Fatal(err)
			}
		}
		code, file := 3+i, fmt.Sprintf("link-%d.out", i)
		a := s.shell(links, fmt.Sprintf("sbatch --wait <<EOF\n#!/bin/sh\n#SBATCH -G1 -o %s\necho it ran\nexit %d\nEOF\n", file, code))
		if a.code != code || !strings.HasPrefix(a.out, "Submitted batch job ") || s.read(file) != "it ran\n" {
			t.Errorf("%s: sbatch --wait: %+v, want exit code %d; the job wrote %q", to.name, a, code, s.read(file))
		}
		want := answer{out: held + " held PENDING JobHeldUser\n"}
		if a := s.shell(links, "squeue -h -j "+held+" -o '%i %j %T %r'"); a != want {
			t.Errorf("%s: squeue: %+v, want %+v", to.name, a, want)
		}
	}
}

// shell runs a line as a person types it, with a directory of links first on PATH.
func (s *slurmSite) shell(links, line string) answer {
	s.h.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", line)
	var out, errOut strings.Builder
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = s.work, s.environ(links), &out, &errOut, 10*time.Second
	if err := cmd.Run(); cmd.ProcessState == nil {
		s.h.t.Fatalf("%s: %v", line, err)
	}
	return answer{out: out.String(), err: errOut.String(), code: cmd.ProcessState.ExitCode()}
}
