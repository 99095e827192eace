package guest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheGuestsOwnToolsAreFoundBehindSluices(t *testing.T) {
	ours, theirs := t.TempDir(), t.TempDir()
	t.Setenv("PATH", ours+":"+theirs)
	for kind, want := range map[workload.Guest]workload.Kind{workload.GuestSlurm: workload.NotFound, workload.GuestKubernetes: workload.NotFound, "nomad": workload.Invalid} {
		_, err := Config{Kind: kind}.Complete("")
		expect.Equal(t, string(kind), workload.KindOf(err), want)
	}
	expect.NoError(t, os.WriteFile(ours+"/sluice-slurm", nil, 0o755))
	for _, name := range []string{"scontrol", "squeue", "scancel", "kubectl"} {
		expect.NoError(t, os.Symlink("sluice-slurm", filepath.Join(ours, name)))
		expect.NoError(t, os.Symlink("/bin/sh", filepath.Join(theirs, name)))
	}
	for kind, daemon := range map[workload.Guest]string{workload.GuestSlurm: "slurmd", workload.GuestKubernetes: "kubelet"} {
		c, err := Config{Kind: kind}.Complete("")
		expect.NoError(t, err)
		expect.Equal(t, "defaults", c, Config{Kind: kind, Guest: c.Guest, Poll: DefaultPoll, Stop: "systemctl stop " + daemon, Start: "systemctl start " + daemon})
	}
	t.Setenv("SQUEUE_USERS", "alice")
	s, err := newSlurm(Config{File: "my.conf"})
	expect.NoError(t, err)
	out, err := s.scancel(t.Context(), `echo "$SLURM_CONF$SQUEUE_USERS"`)
	expect.NoError(t, err)
	expect.Equal(t, "the tool's variables", string(out), "my.conf\n")
}

func TestAFailedToolSaysWhy(t *testing.T) {
	for _, c := range []struct {
		script  string
		timeout time.Duration
		want    string
	}{
		{"exit 3", time.Minute, "sh: exit status 3"},
		{"echo warning >&2; echo denied >&2; exit 1", time.Minute, "sh: denied"},
		{"sleep 60", 10 * time.Millisecond, "sh gave no answer in time"},
	} {
		_, err := run(t.Context(), c.timeout, []string{"/bin/sh"}, nil, c.script)
		expect.Equal(t, c.script, fmt.Sprint(err), c.want)
	}
}

// failingAt makes a tool fail the calls that contain a text.
func failingAt(text string, next Tool) Tool {
	return func(ctx context.Context, input string, args ...string) ([]byte, error) {
		if strings.Contains(strings.Join(args, " "), text) {
			return nil, errSilent
		}
		return next(ctx, input, args...)
	}
}

func TestSlurmNeedsEachToolUnderAnAbsolutePath(t *testing.T) {
	tools := []string{"scontrol", "squeue", "scancel"}
	for _, relative := range tools {
		dir := t.TempDir()
		t.Chdir(dir)
		t.Setenv("PATH", dir+":bin")
		for _, name := range tools {
			expect.NoError(t, os.WriteFile(name, nil, 0o755))
		}
		expect.NoError(t, os.Mkdir("bin", 0o755))
		expect.NoError(t, os.Rename(relative, "bin/"+relative))
		_, err := newSlurm(Config{})
		expect.Equal(t, relative, workload.KindOf(err), workload.NotFound)
	}
}
