// Package sandbox keeps the processes of tests apart, and ends those that a test leaves behind.
// A process belongs to the directory that holds its program or its working directory.
package sandbox

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Process is a process as /proc shows it. A pid alone is no identity.
type Process struct {
	Pid   int
	Ticks uint64
	Args  []string
	Dir   string
}

// StartTicks is field 22 of /proc/PID/stat, which with the pid names a process
// for as long as the machine is up, and its state; 0 when there is none.
func StartTicks(pid int) (uint64, byte) {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	i := bytes.LastIndexByte(data, ')')
	if err != nil || i < 0 {
		return 0, 0
	}
	f := bytes.Fields(data[i+1:])
	if len(f) < 20 {
		return 0, 0
	}
	ticks, _ := strconv.ParseUint(string(f[19]), 10, 64)
	return ticks, f[0][0]
}

// Below lists every live process that runs a program of a directory or stands in
// it.
func Below(dir string) []Process {
	pids, _ := filepath.Glob("/proc/[0-9]*")
	var out []Process
	for _, proc := range pids {
		pid, err := strconv.Atoi(filepath.Base(proc))
		if err != nil || pid == os.Getpid() {
			continue
		}
		exe, _ := os.Readlink(proc + "/exe")
		cwd, _ := os.Readlink(proc + "/cwd")
		if !strings.HasPrefix(exe, dir+"/") && !standsIn(proc, cwd, dir) {
			continue
		}
		if ticks, state := StartTicks(pid); ticks != 0 && state != 'Z' && state != 'X' {
			args, _ := os.ReadFile(proc + "/cmdline")
			out = append(out, Process{pid, ticks, strings.Split(strings.TrimRight(string(args), "\x00"), "\x00"), cwd})
		}
	}
	return out
}

// standsIn reports whether a process works below dir. A job sees its folder at another path, through a bind mount.
// The kernel names a mount's source from the root of its file system, so only the last element of dir is compared.
// A test's own file system has its path as its name.
func standsIn(proc, cwd, dir string) bool {
	if !strings.HasPrefix(cwd, workload.JobDir) {
		return strings.HasPrefix(cwd+"/", dir+"/")
	}
	table, _ := os.ReadFile(proc + "/mountinfo")
	for line := range strings.Lines(string(table)) {
		fields := strings.Fields(line)
		if len(fields) < 5 {
			continue
		}
		point := fields[4]
		if strings.HasPrefix(cwd+"/", point+"/") && strings.Contains(line, "/"+filepath.Base(dir)+"/") {
			return true
		}
	}
	return false
}

// EndAll kills what belongs to a directory until nothing has been there for some
// looks: a process in the middle of an exec shows no program,
// and one that is killed may have started another an instant before.
func EndAll(dir string) (ended []Process) {
	for quiet, late := 0, time.Now().Add(time.Minute); quiet < 3 && time.Now().Before(late); time.Sleep(10 * time.Millisecond) {
		left := Below(dir)
		if quiet++; len(left) > 0 {
			quiet = 0
		}
		for _, p := range left {
			syscall.Kill(p.Pid, syscall.SIGKILL)
		}
		ended = append(ended, left...)
	}
	return ended
}

// UnmountAll detaches every file system that is mounted below a directory, the newest first.
func UnmountAll(dir string) error {
	table, err := os.ReadFile("/proc/self/mounts")
	if err != nil {
		return err
	}
	// The kernel writes these characters of a path in octal.
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)
	for _, line := range slices.Backward(strings.Split(string(table), "\n")) {
		fields := strings.Fields(line)
		if len(fields) < 2 {
			continue
		}
		if point := unescape.Replace(fields[1]); strings.HasPrefix(point, dir+"/") {
			err = errors.Join(err, syscall.Unmount(point, syscall.MNT_DETACH))
		}
	}
	return err
}

// SweepVerb makes the test binary a process that outlives the tests, whatever
// ends them, and then ends and unmounts what they left.
const SweepVerb = "sweep"

// SweepMain is that process.
func SweepMain(dir string) int {
	// Whatever ends the tests may also signal their children, and close their output.
	signal.Ignore(syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM, syscall.SIGPIPE)
	io.Copy(io.Discard, os.Stdin) // until the tests are gone
	ended := EndAll(dir)
	for _, p := range ended {
		fmt.Println("the tests left behind:", p.Pid, strings.Join(p.Args, " "))
	}
	if err := errors.Join(UnmountAll(dir), os.RemoveAll(dir)); err != nil {
		fmt.Println(err)
		return 1
	}
	return min(len(ended), 1)
}

// Sweeper starts that process. The function it returns has it do its work and
// returns its exit code: 1 where something was left.
func Sweeper(dir string) (tidy func() int, err error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(self, SweepVerb, dir)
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

// hosts counts loopback addresses: each server has one of its own, so that no
// outgoing connection can take its port while it is down.
var hosts atomic.Uint32

// OwnHost returns a loopback address that nobody else is given.
func OwnHost() string {
	n, pid := hosts.Add(1), os.Getpid()
	return fmt.Sprintf("127.%d.%d.%d", 2+pid%250, pid/250%250, 1+n%254) // the hosts of the round before are long gone
}
