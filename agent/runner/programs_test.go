package runner

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Shells take the last of two equal names, and Python and C the first.
func TestEachVariableAppearsOnce(t *testing.T) {
	for _, profile := range []workload.Profile{workload.ProfileOpen, workload.ProfileTraining} {
		r := newRunner(t, t.TempDir(), "")
		s := spec("w1", time.Hour, "env")
		s.Profile = profile
		s.Env = []string{"MODE=first", "PATH=/venv/bin:/usr/bin", "MODE=last"}
		start(t, r, s)
		end(t, r)
		got := regexp.MustCompile(`(?m)^(PATH|MODE)=.*$`).FindAllString(logOf(t, r, s.ID), -1)
		if want := []string{"MODE=last", "PATH=/venv/bin:/usr/bin"}; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", profile, got, want)
		}
	}
}

func TestContainerStartsBelowItsWorkFolder(t *testing.T) {
	r, image := containers(t, Config{})
	s := inImage(image, "echo weights >model && cat model")
	s.UID = 1_900_000_042
	s.Dir = r.CodeDir(s.ID)
	start(t, r, s)
	e := end(t, r)
	if got := logOf(t, r, s.ID); got != "weights\n" {
		t.Errorf("got the log %q and the end %+v, want the model's text", got, e.Exit)
	}
}

// The script only opens the files that must stay closed, and writes nothing to them.
func TestMinerMayNameItsThreadsAndNothingElse(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	const script = `exec 2>/dev/null
printf cuda >/proc/self/task/$$/comm && echo own
sh -c 'printf cuda >/proc/self/task/$$/comm' && echo child
for file in /proc/sys/kernel/hostname /proc/sys/vm/swappiness /proc/1/oom_score_adj /proc/1/comm; do
	true >>$file && echo $file
done`
	for uid, want := range map[uint32]string{0: "own\n", 1_900_000_042: "own\nchild\n"} {
		r := newRunner(t, filepath.Join(folderIn(t, "/var", 0o711), "runs"), "")
		need(t, r, "landlock and a pid namespace", r.Available().Landlock > 0 && r.Available().PIDs)
		s := spec("w1", time.Hour, "sh", "-c", script)
		s.Profile, s.UID = workload.ProfileStrict, uid
		start(t, r, s)
		end(t, r)
		if got := logOf(t, r, s.ID); got != want {
			t.Errorf("account %d: got the writes %q, want %q", uid, got, want)
		}
	}
}
