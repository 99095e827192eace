package runner

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/wait"
)

// A shim counts what all processes of its workload use, also what has ended before anybody
// asked, whatever way there is to hold them together.
func TestUsageOfAWorkload(t *testing.T) {
	t.Parallel()
	for _, contain := range []string{"", shim.ContainGroup} {
		r := newRunner(t, t.TempDir(), contain)
		// The child holds 80 MB until a look has found them, and one before it has used processor time.
		start(t, r, spec("w1", time.Minute, "/bin/sh", "-c", `sh -c 'i=0; while [ $i -lt 200000 ]; do i=$((i+1)); done'
			head -c 80000000 /dev/zero | { tail -c 80000000 | (until [ -e seen ]; do sleep 0.1; done; cat >/dev/null); }`))
		var seen shim.Usage
		wait.Until(t, "the memory is seen", func() bool {
			if s, err := r.Status("w1"); err == nil && s.Usage != nil {
				seen = *s.Usage
			}
			return seen.Memory > 70_000_000 && seen.UserMs > 0
		})
		if err := os.WriteFile(filepath.Join(r.WorkDir("w1"), "seen"), nil, 0o644); err != nil {
			t.Fatal(err)
		}
		e := end(t, r)
		u := e.Exit.Usage
		if u == nil || u.Peak < seen.Memory || u.Peak > 400_000_000 || u.UserMs < seen.UserMs || u.UserMs > 60_000 || u.Memory != 0 {
			t.Errorf("contained by %q: %+v at the end, %+v while it ran", e.Exit.Contain, u, seen)
		}
		r.Release("w1", false)
	}
}
