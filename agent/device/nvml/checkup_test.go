//go:build cgo && linux

package nvml

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/checkup"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// thisNode runs test programs under shims that are this test's program.
func thisNode() checkup.Node {
	n := checkup.Node{Shim: []string{os.Args[0], "shim"}}
	n.Available = shim.Survey(n.Shim)
	return n
}

// withCUDA puts a stand-in for CUDA beside the stand-in for NVML.
func withCUDA(t *testing.T, r *rig) {
	t.Helper()
	dir := t.TempDir()
	if out, err := exec.Command("cc", "-shared", "-fPIC", "-o", filepath.Join(dir, "libcuda.so.1"), "testdata/cuda.c").CombinedOutput(); err != nil {
		t.Fatalf("cc: %v: %s", err, out)
	}
	last := len(r.d.config.Env) - 1
	r.d.config.Env = append(slices.Clone(r.d.config.Env[:last]), r.d.config.Env[last]+":"+dir)
}

func TestFirstContact(t *testing.T) {
	const caps = "/dev/nvidia-caps/nvidia-cap"
	r, root := newMachine(t, "dev/nvidia-uvm", "dev/nvidia0", "dev/nvidia1", "dev/nvidia2", "dev/nvidia3", caps+"417", caps+"418")
	root.write(t, "gpu0/gi1/access 12\ngpu3/gi1/access 417\ngpu3/gi1/ci0/access 418\n", "proc/driver/nvidia-caps/mig-minors")
	withCUDA(t, r)
	const serial = "1652222014738"
	r.Set(nil, cardA.With("serial", serial), cardB.With("uuid", "GPU-busy", "pids", "77"),
		cardB.With("uuid", "GPU-no-fabric", "minor", "2", "pci", "00000000:12:00.0"),
		cardB.With("uuid", "GPU-cut", "minor", "3", "pci", "00000000:13:00.0", "serial", serial, "mig", "1", "mig_instances", "1", "mig_memory", "1024"))
	r.SetLimit("GPU-a", "250000") // The administrator's limit.
	node := thisNode()
	report, err := node.Run(t.Context(), r.d, func(checkup.Device) {})
	if err != nil || len(report.Devices) != 5 || !report.Failed() {
		t.Fatalf("got %+v, %v, want five devices and a failure", report.Devices, err)
	}
	isolation := "isolation:ok"
	if !node.Available.Mounts {
		isolation = "isolation:warning"
	}
	for _, d := range report.Devices {
		want := map[string]string{
			"GPU-a":         "read:ok free:ok " + isolation + " job:ok nvml:ok miner:ok container:warning power-limit:ok restore:ok",
			"GPU-busy":      "read:ok free:warning " + isolation + " nvml:ok job:skipped container:warning power-limit:skipped",
			"GPU-no-fabric": "read:ok free:ok " + isolation + " job:failed",
			"GPU-cut":       "read:ok power-limit:ok restore:ok",
		}[d.UUID]
		if strings.HasPrefix(d.UUID, "MIG-") {
			want = "read:ok free:ok " + isolation + " job:ok nvml:ok miner:ok container:warning power-limit:skipped"
		}
		var got []string
		for _, r := range d.Results {
			got = append(got, fmt.Sprint(r.Check, ":", r.Status))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %+v, want %s", d.UUID, d.Results, want)
		}
	}
	if got := r.Limit("GPU-a"); got != "250000" {
		t.Errorf("the limit afterwards: got %s mW, want 250000", got)
	}
	data, err := json.Marshal(report)
	if err != nil || strings.Contains(string(data), serial) || !strings.Contains(string(data), "cuInit: CUDA_ERROR_SYSTEM_NOT_READY (802)") {
		t.Errorf("got %s, %v, want CUDA's error and no serial number", data, err)
	}
	replay(t, []byte(root.show(string(data))))

	// The test after a maintenance judges alike.
	node.Devices = device.NewSet("n", []device.Driver{r.d}, nil, 0)
	node.Devices.DiscoverAwake(t.Context())
	for uuid, fails := range map[string]bool{"GPU-a": false, "GPU-no-fabric": true} {
		if err := node.Test(t.Context(), node.Devices.Find(Name, uuid)[0]); (err != nil) != fails {
			t.Errorf("test of %s: got %v, want failure: %v", uuid, err, fails)
		}
	}
}

// A report from `sluice agent check --report` becomes a test when it is put into testdata/reports.
func TestReportsReplay(t *testing.T) {
	t.Parallel()
	files, _ := filepath.Glob("testdata/reports/*.json")
	if len(files) == 0 {
		t.Fatal("got no report, want at least one")
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			data, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			replay(t, data)
		})
	}
}

// replay gives the driver the recorded machine, and compares its conclusions with the report's.
func replay(t *testing.T, data []byte) {
	t.Helper()
	var report checkup.Report
	var recorded recording
	if err := errors.Join(json.Unmarshal(data, &report), json.Unmarshal(report.Recording, &recorded)); err != nil {
		t.Fatal(err)
	}
	root := tree(t.TempDir())
	for _, node := range recorded.Nodes {
		root.write(t, "", filepath.Join("/", node)) // A stranger's path stays below the root.
	}
	root.write(t, recorded.Minors, "proc/driver/nvidia-caps/mig-minors")
	root.write(t, string(report.Recording), "recording")
	d := New(Config{Helper: []string{os.Args[0], "replay", string(root) + "/recording"}, Root: string(root), Modprobe: "/nonexistent", Sys: string(root),
		PIDNamespace: "/nonexistent", Limit: replayLimit})
	defer d.Close()
	set := device.NewSet("local", []device.Driver{d}, nil, replayLimit)
	// The recording has no list of the PCI bus, by which a partial driver is known.
	if got := set.DiscoverAwake(t.Context())[0].Report(); got.State != report.Driver.State && report.Driver.State != workload.DriverPartial {
		t.Errorf("driver: got %+v, want %+v", got, report.Driver)
	}
	var got, want []checkup.Description
	for _, dev := range set.Devices() {
		described := checkup.Describe(t.Context(), set, dev)
		for i, node := range described.Nodes {
			described.Nodes[i] = root.show(node)
		}
		got = append(got, described)
	}
	for _, dev := range report.Devices {
		want = append(want, dev.Description)
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("devices:\ngot  %+v\nwant %+v", got, want)
	}
}

const replayLimit = time.Minute

// replayHelper answers from a recording. It ends where the recorded helper did.
func replayHelper(file string, in io.Reader, out io.Writer) error {
	var recorded recording
	data, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(data, &recorded)
	}
	for err == nil {
		var q request
		if err = readFrame(in, &q); err != nil {
			break
		}
		if q.Op == opSample {
			q.Op = opDescribe
		}
		r := reply{Ret: notSupported}
		for _, c := range recorded.Calls {
			if c.Request.Op != q.Op || c.Request.UUID != q.UUID || (q.UUID == "" && c.Request.Index != q.Index) {
				continue
			}
			if c.Error != "" {
				return errors.New(c.Error)
			}
			r = c.Reply
		}
		r.ID = q.ID
		err = writeFrame(out, r)
	}
	return err
}
