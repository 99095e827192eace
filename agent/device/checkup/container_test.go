package checkup

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// oneGPU is a driver whose only device has some device nodes.
type oneGPU struct {
	device.Driver
	nodes []string
	err   error
}

func (oneGPU) Name() string { return "one" }

func (oneGPU) Discover(context.Context) ([]workload.Device, error) {
	return []workload.Device{{UUID: "GPU-1", Kind: workload.GPU, Driver: "one", Health: workload.Healthy}}, nil
}

func (g oneGPU) Access(context.Context, []string) (device.Access, error) {
	return device.Access{Nodes: g.nodes}, g.err
}

func (oneGPU) TestProgram(test device.Test) (argv, env []string) {
	if test != device.TestCompute {
		return nil, nil
	}
	return []string{"/usr/bin/sluice", "compute"}, []string{"LD_LIBRARY_PATH=/opt/driver", "MODE=test"}
}

func nodeWith(t *testing.T, driver oneGPU, image *Image) (Node, workload.Device) {
	n := Node{Devices: device.NewSet("local", []device.Driver{driver}, nil, time.Hour), Image: image, Python: "python3"}
	n.Devices.Discover(t.Context())
	return n, n.Devices.Devices()[0]
}

func TestAContainerGetsAGPUOnlyAfterTheChecksBeforeIt(t *testing.T) {
	started, passed := &Image{started: true}, []Result{{Check: CheckContainer}}
	for name, c := range map[string]struct {
		driver      oneGPU
		image       *Image
		partitioned bool
		onNode      []Result
		want        []Result
	}{
		"no image":                   {oneGPU{}, nil, false, passed, nil},
		"an image that cannot start": {oneGPU{}, &Image{}, false, passed, nil},
		"a GPU with MIG instances":   {oneGPU{}, started, true, passed, nil},
		"a failure on the node": {oneGPU{}, started, false, []Result{{Check: CheckRead}},
			[]Result{result(CheckIsolation, Skipped, "the GPU fails outside a container too")}},
		"no device nodes":  {oneGPU{}, started, false, passed, []Result{result(CheckIsolation, Skipped, noNodes)}},
		"a driver's error": {oneGPU{err: errors.New("lost")}, started, false, passed, []Result{result(CheckIsolation, Failed, "lost")}},
	} {
		n, d := nodeWith(t, c.driver, c.image)
		d.Partitioned = c.partitioned
		expect.Equal(t, name, n.imageChecks(t.Context(), d, c.onNode), c.want)
	}
}

func TestAMissingLibraryIsAFailureInAContainer(t *testing.T) {
	failure := Result{Status: Failed, Next: repairDriverFiles}
	for status, want := range map[Status]Result{Warning: failure, Failed: failure, Passed: {Status: Passed}, Skipped: {Status: Skipped}} {
		expect.Equal(t, string(status), requireInImage(Result{Status: status}), want)
	}
}

func TestATestProgramEntersAContainerWithoutTheNodesLibraryPath(t *testing.T) {
	n, d := nodeWith(t, oneGPU{}, &Image{Ref: "ubuntu@sha256:1"})
	program := workload.Mount{Host: "/usr/bin/sluice", Path: programDir + "/sluice", ReadOnly: true}
	expect.Equal(t, "with the image's C library", n.testInImage(d, device.TestCompute),
		runner.Spec{Image: n.Image.Ref, Argv: []string{program.Path, "compute"}, Env: []string{"MODE=test"}, Mounts: []workload.Mount{program}})

	loader := workload.Mount{Host: "/lib/ld-linux.so", Path: programDir + "/ld.so"}
	n.Image.libc = &nodeLibc{loader: loader.Path, mounts: []workload.Mount{loader}}
	expect.Equal(t, "with the node's", n.testInImage(d, device.TestCompute),
		runner.Spec{Image: n.Image.Ref, Argv: []string{loader.Path, program.Path, "compute"},
			Env: []string{"MODE=test", "LD_LIBRARY_PATH=" + programDir}, Mounts: []workload.Mount{program, loader}})
	expect.Equal(t, "a test that the driver lacks", n.pause(t.Context(), d), result(CheckPause, Skipped, noNodes))
}

func TestAnAllReduceNeedsTheImagesPython(t *testing.T) {
	for hasPython, want := range map[bool]string{false: "the image has no python3; --python names another", true: noNodes} {
		n, d := nodeWith(t, oneGPU{}, &Image{hasPython: hasPython})
		expect.Equal(t, "result", n.allReduceInImage(t.Context(), []workload.Device{d}), Result{Check: CheckAllReduce, Status: Skipped, Text: want})
	}
}
