//go:build real

package real

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/sandbox"
)

// machineVariable tells a test that it runs on its own machine, and where Debian's packages lie.
const machineVariable = "SLUICE_REAL_MACHINE"

// machineAddress is the machine's address besides loopback. It belongs to a range for documentation.
const machineAddress = "192.0.2.1"

// onOwnMachine runs the calling test again, as the host n1 with a network and mounts of its own. It reports
// whether this is that second run. The process ids stay the host's, because NVML reports those.
//
// The packages are laid over /usr there. The host therefore gets neither their daemons nor their commands.
func onOwnMachine(t *testing.T, packages ...string) bool {
	t.Helper()
	return runAgain(t, packages, func() {})
}

// onOwnMachineInBackground is onOwnMachine for a test that mostly waits. The second run starts at once and
// overlaps all later tests, whereas t.Parallel alone would delay it until the serial ones have ended.
func onOwnMachineInBackground(t *testing.T, packages ...string) bool {
	t.Helper()
	return runAgain(t, packages, t.Parallel)
}

// runAgain does the work of onOwnMachine, and calls meanwhile once the second run has started.
func runAgain(t *testing.T, packages []string, meanwhile func()) bool {
	t.Helper()
	if root := os.Getenv(machineVariable); root != "" {
		setUpMachine(t, root)
		return true
	}
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	self, err := os.Executable()
	check(t, err)
	cmd := exec.Command(self, "-test.v", "-test.timeout=0", "-test.run=^"+t.Name()+"$", fmt.Sprint("-all=", *all), fmt.Sprint("-wait=", timeout))
	cmd.Env = append(os.Environ(), machineVariable+"="+unpackDebian(t, packages), "SLUICE_BIN="+binary)
	var printed strings.Builder
	output := io.MultiWriter(t.Output(), &printed)
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = output, output, 10*time.Second
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWUTS, Unshareflags: syscall.CLONE_NEWNS}
	check(t, cmd.Start())
	// The open file keeps the kernel from giving the namespace's number to another.
	network, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", cmd.Process.Pid))
	check(t, err)
	defer network.Close()
	name, err := os.Readlink(fmt.Sprintf("/proc/self/fd/%d", network.Fd()))
	check(t, err)
	meanwhile()
	err = cmd.Wait()
	endNetwork(name)
	if _, theirs, failed := strings.Cut(printed.String(), failuresHeading); failed {
		failures.Store(t.Name(), strings.TrimPrefix(theirs, t.Name()+": "))
	}
	check(t, err)
	return false
}

// unpackDebian returns a folder with those of the packages and their dependencies that the host lacks.
// NAME/RELEASE takes one package from another release, without its dependencies.
func unpackDebian(t *testing.T, packages []string) string {
	t.Helper()
	cache, err := cacheDir()
	check(t, err)
	root := filepath.Join(cache, fmt.Sprintf("debian-%.4x", sha256.Sum256([]byte(strings.Join(packages, " ")))))
	if _, err := os.Stat(root); err == nil {
		return root
	}
	check(t, os.MkdirAll(cache, 0o755))
	work, err := os.MkdirTemp(cache, "debian-new-")
	check(t, err)
	defer os.RemoveAll(work)
	const script = `set -eu
mkdir -p partial root/usr
fetch() { apt-get install -y -qq --no-install-recommends --download-only --reinstall -o Debug::NoLocking=1 -o Dir::Cache::archives="$PWD" "$@"; }
other() {
  apt-get -qq -o Dir::Etc::sourcelist="$PWD/other.list" -o Dir::Etc::sourceparts=- -o Dir::State::lists="$PWD/lists" -o Dir::Cache="$PWD/cache" "$@"
}
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -m1 '/debian/$' || true)
own=
for name; do
  case $name in
  */*)
    mkdir -p lists/partial cache
    echo "deb [target=Packages signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror ${name#*/} main" >other.list
    other update
    other download "$name" ;;
  *) own="$own $name" ;;
  esac
done
fetch $own || { apt-get update -qq && fetch $own; }
for deb in *.deb; do dpkg-deb -x "$deb" root; done
for dir in bin sbin lib; do if [ -d root/$dir ]; then mkdir -p root/usr/$dir && cp -a root/$dir/. root/usr/$dir; fi; done`
	cmd := exec.Command("sh", append([]string{"-c", script, "sh"}, packages...)...)
	cmd.Dir = work
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("Debian's %s: %v\n%s", strings.Join(packages, ", "), err, out)
	}
	if err := os.Rename(filepath.Join(work, "root"), root); err != nil && !os.IsExist(err) {
		t.Fatal(err)
	}
	return root
}

// kubeletSysctls are the settings of the whole kernel that a kubelet overwrites.
var kubeletSysctls = []string{"vm/overcommit_memory", "vm/panic_on_oom", "kernel/panic", "kernel/panic_on_oops", "kernel/keys/root_maxkeys", "kernel/keys/root_maxbytes"}

// setUpMachine sends every write to the system's folders and settings into memory.
func setUpMachine(t *testing.T, root string) {
	t.Helper()
	for _, kind := range []string{"net", "mnt", "uts"} {
		own, _ := os.Readlink("/proc/self/ns/" + kind)
		if parent, _ := os.Readlink(fmt.Sprintf("/proc/%d/ns/%s", os.Getppid(), kind)); parent == "" || own == parent {
			t.Fatalf("%s is set, but the test has no %s namespace of its own", machineVariable, kind)
		}
	}
	network, err := os.Readlink("/proc/self/ns/net")
	check(t, err)
	t.Cleanup(func() { endNetwork(network) })
	check(t, syscall.Sethostname([]byte("n1")))
	check(t, syscall.Mount("tmpfs", "/run", "tmpfs", 0, "mode=755"))
	for dir, lower := range map[string]string{"/usr": root + "/usr:/usr", "/etc": "/etc", "/var/lib": "/var/lib", "/var/log": "/var/log"} {
		layer := "/run/layers" + dir
		check(t, os.MkdirAll(layer+"/upper", 0o755))
		check(t, os.MkdirAll(layer+"/work", 0o755))
		check(t, syscall.Mount("overlay", dir, "overlay", 0, fmt.Sprintf("lowerdir=%s,upperdir=%s/upper,workdir=%s/work", lower, layer, layer)))
	}
	check(t, os.WriteFile("/etc/hosts", []byte("127.0.0.1 localhost\n"+machineAddress+" n1 n2\n"), 0o644))
	check(t, os.RemoveAll("/etc/resolv.conf"))
	check(t, os.WriteFile("/etc/resolv.conf", nil, 0o644))
	for _, name := range kubeletSysctls {
		value, err := os.ReadFile("/proc/sys/" + name)
		check(t, err)
		shield := filepath.Join("/run/layers", filepath.Base(name))
		check(t, os.WriteFile(shield, value, 0o644))
		check(t, syscall.Mount(shield, "/proc/sys/"+name, "", syscall.MS_BIND, ""))
	}
	if out, err := exec.Command("sh", "-c", "busybox ip link set lo up && busybox ip address add "+machineAddress+"/32 dev lo").CombinedOutput(); err != nil {
		t.Fatalf("the machine's network: %v\n%s", err, out)
	}
}

// inNetwork lists the live processes of a network namespace, other than this one.
func inNetwork(name string) (pids []int) {
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil || pid == os.Getpid() {
			continue
		}
		if network, _ := os.Readlink("/proc/" + e.Name() + "/ns/net"); network == name {
			pids = append(pids, pid)
		}
	}
	return pids
}

// endNetwork kills the processes of a test's machine. It spares the sweeper, which ends with the test.
func endNetwork(name string) {
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		left := 0
		for _, pid := range inNetwork(name) {
			if args := commandLine(pid); len(args) < 2 || args[1] != sandbox.SweepVerb {
				syscall.Kill(pid, syscall.SIGKILL)
				left++
			}
		}
		if left == 0 {
			return
		}
	}
}

func commandLine(pid int) []string {
	data, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return strings.Split(strings.TrimRight(string(data), "\x00"), "\x00")
}
