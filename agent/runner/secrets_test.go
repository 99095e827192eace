package runner

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

const canary = "canary-7f3a"

// given starts a run with a secret of each form and returns what it printed. It holds the
// run while it looks for the value in every file below the root.
func given(t *testing.T, r *Runner, s Spec) string {
	t.Helper()
	s.Secrets = &shim.Secrets{Env: []string{"HF_TOKEN=" + canary}, Files: map[string][]byte{"deploy-key": []byte(canary + "\n\x00")}}
	run := start(t, r, s)
	wait.Until(t, "it runs", func() bool { return strings.Contains(logOf(t, r, s.ID), "ready") })
	nowhere(t, filepath.Dir(r.config.Root))
	if err := os.WriteFile(filepath.Join(r.WorkDir(s.ID), "go"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if e := end(t, r); e.Exit.Code != 0 {
		t.Errorf("ended %+v: %s", e.Exit, logOf(t, r, s.ID))
	}
	var file shim.Spec
	if err := shim.ReadJSON(run.Dir, shim.SpecFile, &file); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the files are gone", func() bool {
		left, _ := os.ReadDir(file.SecretsDir)
		return len(left) == 0
	})
	nowhere(t, filepath.Dir(r.config.Root))
	return logOf(t, r, s.ID)
}

// nowhere looks for the value in every file below a directory.
func nowhere(t *testing.T, dir string) {
	t.Helper()
	files := 0
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return nil //nolint:nilerr // gone since
		}
		files++
		if data, _ := os.ReadFile(path); bytes.Contains(data, []byte(canary)) {
			t.Errorf("%s holds a secret", path)
		}
		return nil
	})
	if err != nil || files < 3 {
		t.Errorf("%d files searched, %v", files, err)
	}
}

// tell says of the secrets only what they look like.
const tell = `echo "$HF_TOKEN" | wc -c; wc -c < "$SLUICE_SECRETS/deploy-key"; stat -c %a "$SLUICE_SECRETS/deploy-key"; echo ready; while ! [ -e "$HOME/go" ] && ! [ -e go ]; do sleep 0.02; done`

// A job finds its secrets in variables and files, under every way to set it apart, and
// nothing on the disk has them.
func TestSecretsReachTheWorkloadAlone(t *testing.T) {
	root := t.TempDir()
	bare := surveyed()
	bare.PIDs, bare.Mounts, bare.IPC = false, false, false
	for name, c := range map[string]struct {
		config  Config
		profile workload.Profile
	}{
		"training": {Config{}, workload.ProfileTraining}, "strict": {Config{}, workload.ProfileStrict},
		"open": {Config{}, workload.ProfileOpen}, "no namespaces": {Config{Available: &bare}, workload.ProfileTraining},
	} {
		t.Run(name, func(t *testing.T) {
			c.config.Root = filepath.Join(root, strings.ReplaceAll(name, " ", "-"), "runs")
			r := newRunnerWith(t, c.config)
			s := spec("w1", time.Hour, "sh", "-c", tell)
			s.Profile = c.profile
			if got := given(t, r, s); !strings.HasPrefix(got, "12\n13\n400\nready\n") {
				t.Errorf("it says %q", got)
			}
		})
	}
}

func TestSecretsReachAContainer(t *testing.T) {
	r, image := containers(t, Config{})
	s := inImage(image, `[ ${#HF_TOKEN} = 11 ] && [ -s "$SLUICE_SECRETS/deploy-key" ] && echo ready; while ! [ -e "$HOME/go" ]; do sleep 0.02; done`)
	s.UID = 1_900_000_042
	if got := given(t, r, s); !strings.HasPrefix(got, "ready\n") {
		t.Errorf("it says %q", got)
	}
}
