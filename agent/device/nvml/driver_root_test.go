//go:build cgo && linux

package nvml

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

func TestALateDriverOfTheOperatorIsFoundAndPassedOn(t *testing.T) {
	r := newRig(t, func(c *Config) { c.Env = append(c.Env, "LD_LIBRARY_PATH=") })
	r.Set(nil, cardA)
	if _, err := r.d.Discover(t.Context()); err == nil {
		t.Skip("this machine has a driver of its own")
	}
	fake, _ := library()
	dir := filepath.Join(r.d.config.Root, operatorRoot, "usr/lib/x86_64-linux-gnu")
	err := errors.Join(os.MkdirAll(dir, 0o755), os.Symlink(fake, dir+"/libnvidia-ml.so.1"),
		os.WriteFile(dir+"/libcuda.so.1", nil, 0o644), os.WriteFile(dir+"/libc.so.6", nil, 0o644))
	if err != nil {
		t.Fatal(err)
	}
	if got := r.discover(t); len(got) != 1 {
		t.Fatalf("got %v, want one GPU", got)
	}
	access, err := r.d.Access(t.Context(), []string{"GPU-a"})
	links, _ := os.ReadDir(access.SearchDir)
	if got, want := fmt.Sprint(links), "[L libcuda.so.1 L libnvidia-ml.so.1]"; got != want {
		t.Errorf("got %s and %v, want %s", got, err, want)
	}
	env := device.WithSearchDir([]string{"PATH=/bin", "A=1", "PATH=/own"}, "/links")
	if got, want := fmt.Sprint(env), "[A=1 LD_LIBRARY_PATH=/links PATH=/own:/links]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAReleasedDriverHasNoHelper(t *testing.T) {
	r := newRig(t)
	r.Set(nil, cardA)
	r.discover(t)
	r.d.Release()
	_, sampled := r.d.Sample(t.Context(), "GPU-a")
	_, discovered := r.d.Discover(t.Context())
	for _, got := range []error{sampled, discovered, r.d.Examine(t.Context(), []string{"GPU-a"})} {
		if !errors.Is(got, errReleased) {
			t.Errorf("got %v, want %v", got, errReleased)
		}
	}
	wait.Until(t, "no helper lives", func() (bool, string) { return r.d.pool.stuck.Load() == 0, fmt.Sprint(r.d.pool.stuck.Load()) })
	r.Set(nil, cardA, cardB)
	r.d.Reopen()
	if got := r.discover(t); len(got) != 2 {
		t.Errorf("got %v, want two GPUs", got)
	}
}

// The Operator's driver has all nodes below its own root, and no nvidia-modprobe.
func TestTheNodesOfTheFoundDriverAreUsedAlsoAfterItsReload(t *testing.T) {
	root := tree(t.TempDir())
	r := newRig(t, func(c *Config) { c.Root, c.Modprobe = string(root), "/nonexistent" })
	r.Set(nil, cardA, cardB)
	root.write(t, "", operatorRoot+"/usr/lib64/libnvidia-ml.so.1", operatorRoot+"/dev/nvidia-caps/README")
	makeNode := func(name string, major, minor uint32) {
		path := filepath.Join(string(root), operatorRoot, "dev", name)
		os.Remove(path)
		err := unix.Mknod(path, unix.S_IFCHR, int(unix.Mkdev(major, minor)))
		if errors.Is(err, unix.EPERM) {
			t.Skip("needs the right to make device nodes")
		}
		expect.NoError(t, errors.Join(err, os.Chmod(path, 0o666)))
	}
	show := func(name string) string {
		var s unix.Stat_t
		expect.NoError(t, unix.Lstat(filepath.Join(string(root), "dev", name), &s))
		return fmt.Sprintf("%o %d:%d", s.Mode, unix.Major(s.Rdev), unix.Minor(s.Rdev))
	}
	for name, minor := range map[string]uint32{"nvidiactl": 255, "nvidia0": 0, "nvidia1": 1, "nvidia-caps/nvidia-cap1": 9} {
		makeNode(name, 195, minor)
	}
	for _, major := range []uint32{507, 234} {
		makeNode("nvidia-uvm", major, 0)
		expect.Equal(t, "the health", r.discover(t)["GPU-a"].Health, workload.Healthy)
		expect.Equal(t, "nvidia-uvm", show("nvidia-uvm"), fmt.Sprintf("20666 %d:0", major))
	}
	expect.Equal(t, "a capability", show("nvidia-caps/nvidia-cap1"), "20666 195:9")
	access, err := r.d.Access(t.Context(), []string{"GPU-a"})
	expect.NoError(t, err)
	expect.Equal(t, "a miner's nodes", root.show(access.Nodes...), "/dev/nvidia0")
	expect.Equal(t, "those closed to it", root.show(access.Foreign...),
		"/dev/nvidia1 /dev/nvidia-caps/nvidia-cap1 /run/nvidia/driver/dev/nvidia1 /run/nvidia/driver/dev/nvidia-caps/nvidia-cap1")
}
