package guest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// callTimeout bounds one call of a guest's tool.
const callTimeout = 10 * time.Second

// Tool runs a program with some input, and returns its standard output.
type Tool func(ctx context.Context, input string, args ...string) ([]byte, error)

// FindTool looks for a guest's program in PATH. It passes over Sluice's own Slurm tools, which have the
// same names.
func FindTool(name string, env ...string) (Tool, error) {
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		path, err := exec.LookPath(filepath.Join(dir, name))
		if err != nil || !filepath.IsAbs(path) {
			continue
		}
		if target, _ := filepath.EvalSymlinks(path); strings.HasPrefix(filepath.Base(target), "sluice") {
			continue
		}
		return func(ctx context.Context, input string, args ...string) ([]byte, error) {
			return run(ctx, callTimeout, append([]string{path}, args...), env, input)
		}, nil
	}
	return nil, workload.Errorf(workload.NotFound, "the guest's %s is not in PATH", name).Hint("install it on this node, or add its folder to the agent's PATH")
}

// run executes a command. Its environment has nothing of the agent's but PATH, because variables
// such as SQUEUE_USERS would hide work.
func run(ctx context.Context, timeout time.Duration, argv, env []string, input string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "LC_ALL=C"}, env...)
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = "/", strings.NewReader(input), &stdout, &stderr
	// The command has its own group, so that the signal that stops a replica passes it by.
	cmd.SysProcAttr, cmd.WaitDelay = &syscall.SysProcAttr{Setpgid: true}, time.Second
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	err := cmd.Run()
	name := filepath.Base(argv[0])
	switch {
	case err == nil || errors.Is(err, exec.ErrWaitDelay):
		return stdout.Bytes(), nil
	case ctx.Err() != nil:
		return nil, fmt.Errorf("%s gave no answer in time", name)
	case stderr.Len() > 0:
		lines := strings.Split(strings.TrimSpace(stderr.String()), "\n")
		return nil, fmt.Errorf("%s: %s", name, workload.OneLine(lines[len(lines)-1], 300))
	}
	return nil, fmt.Errorf("%s: %w", name, err)
}
