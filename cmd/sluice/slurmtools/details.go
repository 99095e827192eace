package slurmtools

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// gresDetail names the GPUs of a job on each of its nodes: gpu:2(IDX:0-1).
func (j slurmJob) gresDetail() []string {
	out := []string{}
	for _, node := range j.nodes {
		if j.gpuCount() == 0 { // A part may have no GPUs.
			out = append(out, "")
			continue
		}
		var slots []int
		for _, d := range j.attempt().GetDevices() {
			if id := workload.DeviceID(d); string(id.Node()) == node {
				slots = append(slots, id.Slot())
			}
		}
		out = append(out, fmt.Sprintf("gpu:%d(IDX:%s)", len(slots), formatRanges(slots)))
	}
	return out
}

// addDetails adds the lines of scontrol --details, which say which GPUs a job has on which nodes.
func (j slurmJob) addDetails(e *entry) {
	if !j.allocated() {
		return
	}
	e.add("JOB_GRES=gpu:%d", j.gpuCount())
	memory := j.memoryBytes() >> 20 / int64(max(len(j.nodes), 1))
	all := j.gresDetail()
	for i := 0; i < len(all); {
		k := i + 1
		for k < len(all) && all[k] == all[i] {
			k++
		}
		e.add("  Nodes=%s CPU_IDs=N/A Mem=%d GRES=%s", slurm.Compress(j.nodes[i:k]), memory, all[i])
		i = k
	}
}

// readNodeList reads a list of nodes from the argument itself, from a file or from standard input.
func (a *app) readNodeList(typed string) ([]string, error) {
	if typed == "" {
		return nil, workload.Errorf(workload.Invalid, "scontrol show hostlist: no nodes specified").Hint("scontrol show hostlist n01,n02")
	}
	if typed == "-" || strings.HasPrefix(typed, "/") {
		in := a.in
		if typed != "-" {
			f, err := os.Open(typed)
			if err != nil {
				return nil, err
			}
			defer f.Close()
			in = f
		}
		text, err := io.ReadAll(io.LimitReader(in, 1<<20))
		if err != nil {
			return nil, err
		}
		typed = strings.Join(strings.Fields(string(text)), ",")
	}
	return slurm.Expand(typed)
}

// compareNodeNames orders nodes by name and number, so that n2 comes before n10.
func compareNodeNames(x, y string) int {
	name := func(s string) string { return strings.TrimRight(s, "0123456789") }
	if by := strings.Compare(name(x), name(y)); by != 0 {
		return by
	}
	digits := func(s string) string { return strings.TrimLeft(s[len(name(s)):], "0") }
	return cmp.Or(cmp.Compare(len(digits(x)), len(digits(y))), strings.Compare(digits(x), digits(y)), strings.Compare(x, y))
}
