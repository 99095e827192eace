package runner

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/test/wait"
)

// frozen mounts a small file system and returns its directory and a call that
// freezes it: who writes then sleeps in the kernel until it is thawed.
func frozen(t *testing.T) (dir string, freeze, thaw func()) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root to freeze a file system")
	}
	for _, tool := range []string{"mkfs.ext4", "mount", "umount"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("needs %s", tool)
		}
	}
	base := t.TempDir()
	image, dir := filepath.Join(base, "image"), filepath.Join(base, "frozen")
	f, err := os.Create(image)
	if err == nil {
		err = f.Truncate(4 << 20)
		f.Close()
	}
	if err == nil {
		err = os.Mkdir(dir, 0o755)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, argv := range [][]string{{"mkfs.ext4", "-q", "-F", image}, {"mount", "-o", "loop", image, dir}} {
		if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
			t.Skipf("%s: %v: %s", argv[0], err, out)
		}
	}
	d, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	const fifreeze, fithaw = 0xC0045877, 0xC0045878
	thaw = func() { unix.IoctlSetInt(int(d.Fd()), fithaw, 0) }
	t.Cleanup(func() {
		thaw()
		d.Close()
		for range 100 {
			if exec.Command("umount", dir).Run() == nil {
				return
			}
			time.Sleep(50 * time.Millisecond)
		}
		t.Error("the file system cannot be unmounted")
	})
	return dir, func() {
		if err := unix.IoctlSetInt(int(d.Fd()), fifreeze, 0); err != nil {
			t.Skipf("freeze: %v", err)
		}
	}, thaw
}

// A process that sleeps in the kernel outlives every signal: the run ends, and
// its end names who is left.
func TestC6UnkillableProcessIsNamed(t *testing.T) {
	for _, main := range []bool{true, false} {
		dir, freeze, thaw := frozen(t)
		r := newRunnerWith(t, Config{Root: t.TempDir(), Sweep: 300 * time.Millisecond})
		script := "echo ready; while :; do echo x >> " + dir + "/f; done"
		if !main {
			script = "(" + script + ") & wait"
		}
		s := spec("w1", time.Hour, "sh", "-c", script)
		start(t, r, s)
		wait.Until(t, "it writes", func() bool { _, err := os.Stat(dir + "/f"); return err == nil })
		freeze()
		wait.Until(t, "it sleeps in the kernel", func() bool { return asleep(dir) })
		if err := r.Stop("w1", 0, 0); err != nil {
			t.Fatal(err)
		}
		e := end(t, r)
		if len(e.Exit.Stuck) != 1 || !e.Exit.Stuck[0].Alive() || e.Exit.Code != 137 && e.Exit.Code != 143 {
			t.Fatalf("main %v: end %+v", main, e.Exit)
		}
		thaw()
		wait.Until(t, "it dies once it wakes", func() bool { return !e.Exit.Stuck[0].Alive() })
	}
}

// asleep reports whether a process that names part on its command line sleeps
// uninterruptibly.
func asleep(part string) bool {
	lines, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, l := range lines {
		cmd, _ := os.ReadFile(l)
		stat, _ := os.ReadFile(filepath.Join(filepath.Dir(l), "stat"))
		if strings.Contains(string(cmd), part) && strings.Contains(string(stat), ") D ") {
			return true
		}
	}
	return false
}
