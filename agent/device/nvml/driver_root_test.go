//go:build cgo && linux

package nvml

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/test/wait"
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
