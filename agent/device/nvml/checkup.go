package nvml

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/agent/device"
)

var (
	_ device.ComputeTester = (*Driver)(nil)
	_ device.Recorder      = (*Driver)(nil)
)

// TestProgram implements device.ComputeTester.
func (d *Driver) TestProgram(test device.Test) (argv, env []string) {
	env = d.config.Env
	if path := os.Getenv("LD_LIBRARY_PATH"); path != "" && env == nil && test == device.TestListing { // It must ask the agent's library.
		env = []string{"LD_LIBRARY_PATH=" + path}
	}
	return append(slices.Clone(d.config.Helper), string(test)), env
}

// recording is all that the driver learns of a machine when it looks once.
type recording struct {
	Calls []recordedCall `json:"calls"`
	// Nodes are the device nodes that exist, and Minors the lines of the MIG table that name one of them.
	Nodes  []string `json:"nodes"`
	Minors string   `json:"mig_minors,omitempty"`
}

type recordedCall struct {
	Request request `json:"request"`
	Reply   reply   `json:"reply"`
	// Error is set if the call hung or ended the helper.
	Error string `json:"error,omitempty"`
}

// Record implements device.Recorder. It ends at a call that the helper does not survive.
func (d *Driver) Record(ctx context.Context) (json.RawMessage, error) {
	h, err := d.pool.start()
	if err != nil {
		return nil, err
	}
	defer h.kill()
	var all recording
	for queue := []request{{Op: opCount}}; len(queue) > 0 && !h.gone; queue = queue[1:] {
		q := queue[0]
		r, err := h.call(ctx, q, d.config.OpenLimit)
		for f := r.Facts; f != nil; f = f.Card {
			f.Serial = ""
		}
		call := recordedCall{Request: q, Reply: r}
		if err != nil {
			call.Error = err.Error()
		}
		all.Calls = append(all.Calls, call)
		queue = append(queue, followUps(q, r)...)
	}
	all.Nodes, all.Minors = d.recordNodes()
	return json.Marshal(all)
}

// followUps returns the requests about the devices that a reply names.
func followUps(q request, r reply) (next []request) {
	switch {
	case q.Op == opCount:
		for i := range r.Count {
			next = append(next, request{Op: opIdentify, Index: i})
		}
	case q.Op == opIdentify && r.Facts != nil:
		for _, f := range append([]facts{*r.Facts}, r.Parts...) {
			next = append(next, request{Op: opDescribe, Index: q.Index, UUID: f.UUID, PCI: f.PCI, Parent: f.Parent})
		}
	}
	return next
}

func (d *Driver) recordNodes() (nodes []string, minors string) {
	root := d.root()
	for _, path := range slices.Concat(root.Shared(), root.Exclusive()) {
		nodes = append(nodes, filepath.Join("/", strings.TrimPrefix(path, string(root))))
	}
	table, _ := os.ReadFile(root.MinorsFile()) // A driver without MIG has none.
	for line := range strings.Lines(string(table)) {
		if _, minor, _ := strings.Cut(strings.TrimSpace(line), " "); slices.Contains(nodes, "/dev/nvidia-caps/nvidia-cap"+minor) {
			minors += line
		}
	}
	return nodes, minors
}
