package e2e

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// below lists every live process that runs a program of a directory or stands in
// it.
func below(dir string) []alive {
	pids, _ := filepath.Glob("/proc/[0-9]*")
	var out []alive
	for _, proc := range pids {
		pid, err := strconv.Atoi(filepath.Base(proc))
		if err != nil || pid == os.Getpid() {
			continue
		}
		exe, _ := os.Readlink(proc + "/exe")
		cwd, _ := os.Readlink(proc + "/cwd")
		if !strings.HasPrefix(exe, dir+"/") && !strings.HasPrefix(cwd+"/", dir+"/") {
			continue
		}
		if ticks, state := startTicks(pid); ticks != 0 && state != 'Z' && state != 'X' {
			args, _ := os.ReadFile(proc + "/cmdline")
			out = append(out, alive{pid, ticks, strings.Split(strings.TrimRight(string(args), "\x00"), "\x00"), cwd})
		}
	}
	return out
}

// endAll kills what belongs to a directory until nothing has been there for some
// looks: a process in the middle of an exec shows no program,
// and one that is killed may have started another an instant before.
func endAll(dir string) (ended []alive) {
	for quiet, late := 0, time.Now().Add(time.Minute); quiet < 3 && time.Now().Before(late); time.Sleep(10 * time.Millisecond) {
		left := below(dir)
		if quiet++; len(left) > 0 {
			quiet = 0
		}
		for _, p := range left {
			syscall.Kill(p.pid, syscall.SIGKILL)
		}
		ended = append(ended, left...)
	}
	return ended
}

// sweepVerb makes the test binary a process that outlives the tests, whatever
// ends them, and then ends what they left.
const sweepVerb = "sweep"

func sweepMain(dir string) int {
	io.Copy(io.Discard, os.Stdin) // until the tests are gone
	ended := endAll(dir)
	for _, p := range ended {
		fmt.Println("the tests left behind:", p)
	}
	if err := os.RemoveAll(dir); err != nil {
		fmt.Println(err)
		return 1
	}
	return min(len(ended), 1)
}

// sweeper starts that process. The function it returns has it do its work and
// returns its exit code: 1 where something was left.
func sweeper(dir string) (tidy func() int, err error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(self, sweepVerb, dir)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	tests, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return func() int {
		tests.Close()
		cmd.Wait()
		return cmd.ProcessState.ExitCode()
	}, nil
}
