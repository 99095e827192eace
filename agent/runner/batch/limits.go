package batch

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// Ulimit is the limit of one resource, as a shell sets it.
type Ulimit struct {
	What int    `json:"what"`
	Soft uint64 `json:"soft"`
	Hard uint64 `json:"hard"`
}

// resources is the number of resource limits that Linux knows.
const resources = 16

// ulimits returns the limits of a process.
func ulimits(pid int) (all []Ulimit) {
	for what := range resources {
		var l unix.Rlimit
		if unix.Prlimit(pid, what, nil, &l) == nil {
			all = append(all, Ulimit{what, l.Cur, l.Max})
		}
	}
	return all
}

// CallersUlimits returns the limits that the calling script has set for srun. Go raises this process's
// soft limit of open files, so that one is read from the script.
func CallersUlimits() []Ulimit { return withFileLimitOf(os.Getppid()) }

func withFileLimitOf(pid int) []Ulimit {
	all := ulimits(0)
	for _, l := range ulimits(pid) {
		if l.What == unix.RLIMIT_NOFILE && l.What < len(all) {
			all[l.What] = l
		}
	}
	return all
}

// usualUlimits returns the limits that this process's children start with. It reads them from a waiting
// shell, because the script may have changed its own already.
func usualUlimits() []Ulimit {
	cmd := exec.Command("/bin/sh", "-c", "read -r _")
	in, err := cmd.StdinPipe()
	if err != nil || cmd.Start() != nil {
		return nil
	}
	defer cmd.Wait()
	defer in.Close()
	return withFileLimitOf(cmd.Process.Pid)
}

// changedUlimits returns the limits that differ from the usual ones.
func changedUlimits(limits, usual []Ulimit) []Ulimit {
	return slices.DeleteFunc(slices.Clone(limits), func(l Ulimit) bool { return len(usual) == 0 || slices.Contains(usual, l) })
}

// startWithUlimits starts a command with its own limits, and passes those that cannot be set to tell. A shell
// waits until they are set, because a program reads some of them only at its start.
func startWithUlimits(limits []Ulimit, cmd *exec.Cmd, tell func(string)) error {
	if len(limits) == 0 {
		return cmd.Start()
	}
	file := cmd.Path
	if !filepath.IsAbs(file) {
		file = filepath.Join(cmd.Dir, file)
	}
	if err := unix.Access(file, unix.X_OK); err != nil {
		return err // The shell would report this in its own wording.
	}
	there, here, err := os.Pipe() // The shell signals that it has started.
	if err != nil {
		return err
	}
	defer there.Close()
	defer here.Close()
	set, goOn, err := os.Pipe() // The shell waits here until the limits are set.
	if err != nil {
		return err
	}
	defer set.Close()
	defer goOn.Close()
	fd := 3 + len(cmd.ExtraFiles)
	cmd.ExtraFiles = append(cmd.ExtraFiles, here, set)
	cmd.Args = append([]string{"sh", "-c", fmt.Sprintf(`echo >&%d; read -r _ <&%d; exec "$@" %d>&- %d<&-`, fd, fd+1, fd, fd+1), "sh", cmd.Path}, cmd.Args[1:]...)
	cmd.Path = "/bin/sh"
	if err := cmd.Start(); err != nil {
		return err
	}
	here.Close()
	// Wait for the shell: a process that is still in exec gets its previous stack limit back.
	there.Read(make([]byte, 1))
	for _, l := range limits {
		if err := unix.Prlimit(cmd.Process.Pid, l.What, &unix.Rlimit{Cur: l.Soft, Max: l.Hard}, nil); err != nil {
			tell(fmt.Sprintf("srun: warning: the ulimit of resource %d is not that of the script: %v", l.What, err))
		}
	}
	return nil
}
