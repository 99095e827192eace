package batch

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Users and their programs search a job's output for Slurm's messages about how it ended, so these
// messages match Slurm's.

// endMessage describes how a process ended.
func endMessage(s *os.ProcessState) string {
	ws, ok := s.Sys().(syscall.WaitStatus)
	if !ok || !ws.Signaled() {
		return exitMessage(s.ExitCode())
	}
	text := ws.Signal().String()
	text = strings.ToUpper(text[:1]) + text[1:]
	if ws.CoreDump() {
		text += " (core dumped)"
	}
	return text
}

func exitMessage(code int) string { return "Exited with exit code " + strconv.Itoa(code) }

// NotStarted returns the message and exit code for a program that could not be started. The code is a
// shell's, whereas Slurm uses the error number.
func NotStarted(program string, err error) (words string, code int) {
	errno, code := syscall.ENOENT, 126
	if errors.Is(err, exec.ErrNotFound) {
		code = 127
	} else if errors.Is(err, fs.ErrPermission) {
		errno = syscall.EACCES
	}
	errors.As(err, &errno)
	text := errno.Error()
	return fmt.Sprintf("slurmstepd: error: execve(): %s: %s%s", program, strings.ToUpper(text[:1]), text[1:]), code
}

// cancelMessage returns the line that is written when a job or a step is told to end.
func cancelMessage(what, node string, late bool) string {
	why := ""
	if late {
		why = " DUE TO TIME LIMIT"
	}
	return fmt.Sprintf("slurmstepd: error: *** %s ON %s CANCELLED AT %s%s ***", what, node, time.Now().Format("2006-01-02T15:04:05"), why)
}
