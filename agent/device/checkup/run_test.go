package checkup

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/cuda"
)

func TestATestProgramRunsInAFolderOfItsOwnUnderTheRightAccount(t *testing.T) {
	image := &Image{Store: filepath.Join(t.TempDir(), "images")}
	r, remove, err := Node{Shim: []string{"sluice", "shim"}}.newRunner(image)
	expect.NoError(t, err)
	expect.Equal(t, "its folder lies beside the images", strings.HasPrefix(r.Dir(runID), image.dataDir()+"/sluice-check-"), true)
	devices := []workload.Device{{ID: "local/3", UUID: "GPU-1"}}
	for name, c := range map[string]struct {
		ownAccounts bool
		image       string
		uid         uint32
	}{
		"the caller's account": {false, "", 0},
		"its own account":      {true, "", workload.MinerAccounts + 3},
		"a container":          {true, "ubuntu", jobAccount},
	} {
		want := runner.Spec{ID: runID, Image: c.image, UID: c.uid, Devices: []workload.DeviceID{"local/3"}, UUIDs: []string{"GPU-1"}, Env: cuda.Env("GPU-1"),
			Signal: unix.SIGKILL}
		if c.image != "" {
			want.Progress = filepath.Join(r.WorkDir(runID), "progress")
			want.Env = append(want.Env, device.HoldFileVar+"="+holdFile(r))
		}
		earliest := time.Duration(shim.Boottime()) + programTimeout
		got := Node{OwnAccounts: c.ownAccounts}.complete(runner.Spec{Image: c.image}, r, devices)
		want.Deadline = max(got.Deadline, earliest)
		expect.Equal(t, name, got, want)
	}
	expect.Equal(t, "a program that never ran holds its GPU", awaitHold(t.Context(), r), false)
	remove()
	left, err := filepath.Glob(image.dataDir() + "/sluice-check-*")
	expect.NoError(t, err)
	expect.Equal(t, "folders left", left, nil)
}
