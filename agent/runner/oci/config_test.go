package oci

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	cdi "tags.cncf.io/container-device-interface/specs-go"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestConfigureGolden(t *testing.T) {
	mode := uint32(0o666)
	c := Container{Root: "/runs/j1/root", Image: Image{Config: ImageConfig{Env: []string{"PATH=/image", "A=image", "LD_LIBRARY_PATH=/cuda"}, WorkingDir: "/image"}},
		Hostname: "n1", Args: []string{"python", "train.py"}, Env: []string{"A=ours", "B=x=y", "bad"}, UID: 1000, GID: 100,
		Binds: []workload.Mount{{Host: "/data/job", Path: "/data/job"}, {Host: "/data/shared", Path: "/data", ReadOnly: true}}, Tmp: "/runs/j1/tmp",
		Edits: Edits{Env: []string{"NVIDIA=1"}, Devices: []Device{{Path: "/dev/nvidia1", Type: "c", Major: 195, Minor: 1, Mode: &mode}}, Groups: []uint32{44},
			Mounts: []Mount{bind("/usr/lib/libcuda.so.550", "/run/nvidia-driver/lib/libcuda.so.1", "ro")}, Hooks: []*cdi.Hook{{HookName: "createContainer", Path: "/usr/bin/hook", Args: []string{"hook", "x"}}}},
		Seccomp: &Seccomp{Default: "SCMP_ACT_ALLOW", Architectures: []string{"SCMP_ARCH_X86_64"}, Syscalls: []SeccompRule{{Names: []string{"bpf"}, Action: "SCMP_ACT_ERRNO", Errno: 1}}}}
	for name, edit := range map[string]func(*Container){"container": func(*Container) {}, "sealed": func(c *Container) { c.NoNetwork, c.Cwd = true, "/data/job" }} {
		d := c
		edit(&d)
		data, err := json.MarshalIndent(Configure(d), "", "  ")
		if err != nil {
			t.Fatal(err)
		}
		data = append(data, '\n')
		golden := filepath.Join("testdata", name+".json")
		if *update {
			os.MkdirAll("testdata", 0o755)
			os.WriteFile(golden, data, 0o644)
		}
		want, err := os.ReadFile(golden)
		if err != nil || !bytes.Equal(data, want) {
			t.Errorf("%s differs from its golden file, %v:\n%s", name, err, data)
		}
	}
}

func TestTheDriversLibrariesExtendTheLibraryPath(t *testing.T) {
	image := Image{Root: t.TempDir()}
	if err := errors.Join(os.MkdirAll(image.Root+"/usr/lib64", 0o755), os.Symlink("other", image.Root+"/usr/lib64/libcuda.so")); err != nil {
		t.Fatal(err)
	}
	files := device.Files{LibraryDir: "/driver", Libraries: map[string]string{"libcuda.so.1": "/host/libcuda.so.580.95", "libcuda.so": "/host/libcuda.so.580.95"}}
	e, err := DeviceEdits(image, "/dev", device.Access{Files: func([]string) (device.Files, error) { return files, nil }}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, m := range e.Mounts {
		got = append(got, m.Destination)
	}
	if want := []string{"/driver/libcuda.so", "/driver/libcuda.so.1", "/usr/lib64/libcuda.so.1"}; !slices.Equal(got, want) {
		t.Errorf("mounts: got %q, want %q", got, want)
	}
	const name = "LD_LIBRARY_PATH="
	for _, c := range []struct{ image, job, want string }{
		{"", "", "/driver"},
		{name + "/plugin:/cuda", "", "/plugin:/cuda:/driver"},
		{name + "/plugin", name + "/project", "/project:/driver"},
		{name + "/plugin", name, "/driver"}, // An empty entry would stand for the working directory.
	} {
		image.Config.Env = []string{c.image}
		env := Configure(Container{Image: image, Env: []string{c.job}, Edits: e}).Process.Env
		if got := strings.Join(env, " "); got != name+c.want {
			t.Errorf("image %q, job %q: got %s, want %s", c.image, c.job, got, c.want)
		}
	}
}

func TestAMissingNodeIsTheHostsFault(t *testing.T) {
	dev := t.TempDir()
	_, err := DeviceEdits(Image{}, dev, device.Access{Nodes: []string{dev + "/nvidia0"}}, nil)
	if !errors.As(err, new(HostError)) {
		t.Errorf("got %v, want a HostError", err)
	}
}

func TestAContainerSeesItsOwnCgroupsReadOnly(t *testing.T) {
	plain := Configure(Container{})
	got := Configure(Container{Cgroups: "/runs/j1/cgroups"})
	view := slices.DeleteFunc(got.Mounts, func(m Mount) bool { return m.Destination != "/sys/fs/cgroup" })
	expect.Equal(t, "the mount", view, []Mount{bind("/runs/j1/cgroups", "/sys/fs/cgroup", "ro")})
	expect.Equal(t, "the namespaces", got.Linux.Namespaces, append(plain.Linux.Namespaces, Namespace{"cgroup"}))
}
