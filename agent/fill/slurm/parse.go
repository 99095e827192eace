package slurm

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/fill"
	"github.com/sluice-project/sluice/agent/guest"
	"github.com/sluice-project/sluice/workload"
)

// maxGPUs bounds the numbers of a node's GPUs.
const maxGPUs = 1024

// node is what `scontrol --details show node` prints.
type node struct {
	gres   fill.Gres
	used   int // It counts the allocated GPUs. Slurm names them only if they have a type.
	closed string
}

// closedStates keep new jobs off a node.
var closedStates = []string{"DRAIN", "DOWN", "FAIL", "MAINT", "REBOOT", "POWERING_DOWN", "POWERED_DOWN", "INVALID_REG", "FUTURE"}

var reason = regexp.MustCompile(`(?m)^\s*Reason=(.*?)(?: \[[^\[]*\])?$`)

func parseNode(text string) (n node, err error) {
	fields := guest.SlurmFields(text)
	state := fields["State"]
	if state == "" {
		return n, errors.New("scontrol shows no state of the node")
	}
	if slices.ContainsFunc(closedStates, func(s string) bool { return strings.Contains(state, s) }) {
		n.closed = "the node's state " + state
		if m := reason.FindStringSubmatch(text); m != nil {
			n.closed += " (" + m[1] + ")"
		}
	}
	for _, e := range parseGres(fields["Gres"]) {
		if e.name == "gpu" {
			n.gres.Count = min(n.gres.Count+e.count, maxGPUs)
		} else {
			n.gres.Shared = true
		}
	}
	if n.gres.Count > 0 && len(parseGres(fields["GresUsed"])) == 0 {
		return n, errors.New("scontrol does not show which GPUs are in use")
	}
	for _, e := range parseGres(fields["GresUsed"]) {
		if e.name == "gpu" {
			n.used += e.count
		} else {
			n.used += min(e.count, 1)
		}
	}
	return n, nil
}

// entry is one resource that stands for GPUs or their parts.
type entry struct {
	name, detail string
	count        int
}

var (
	// gresItem keeps the commas within brackets.
	gresItem = regexp.MustCompile(`(?:[^,(]|\([^)]*\))+`)
	// gresEntry matches gpu:8(S:0-1), gpu:a100:2(IDX:0,3), gpu:(null):0(IDX:N/A), gpu(IDX:1) and shard:3(0/4,3/4).
	gresEntry = regexp.MustCompile(`^(gpu|shard|mps)(?::.*?)??(?::([0-9]+)[KM]?)?(?:\(([^()]*)\))?$`)
)

func parseGres(text string) (entries []entry) {
	for _, item := range gresItem.FindAllString(text, -1) {
		m := gresEntry.FindStringSubmatch(item)
		if m == nil {
			continue
		}
		count, err := strconv.Atoi(m[2])
		if err != nil {
			count = 1
		}
		entries = append(entries, entry{name: m[1], count: min(count, maxGPUs), detail: m[3]})
	}
	return entries
}

// gpusIn names the GPUs of allocated resources. One without numbers gives its own name, which stops all miners.
func gpusIn(text string) (gpus []string) {
	for _, e := range parseGres(text) {
		list, numbered := strings.CutPrefix(e.detail, "IDX:")
		switch {
		case e.count == 0:
		case numbered && e.name == "gpu":
			gpus = append(gpus, numbers(list)...)
		default: // The numbers of shards count only the GPUs that have any.
			gpus = append(gpus, e.name)
		}
	}
	return gpus
}

// numbers names the GPUs of a list such as 0,2-3.
func numbers(list string) (gpus []string) {
	for span := range strings.SplitSeq(list, ",") {
		first, last, isRange := strings.Cut(span, "-")
		from, fromErr := strconv.Atoi(first)
		to, toErr := strconv.Atoi(last)
		if !isRange || fromErr != nil || toErr != nil || from > to || to >= maxGPUs {
			gpus = append(gpus, fill.GresPrefix+span)
			continue
		}
		for n := from; n <= to; n++ {
			gpus = append(gpus, fmt.Sprint(fill.GresPrefix, n))
		}
	}
	return gpus
}

// job is one line of squeue.
type job struct {
	run
	name   string // Users know a task of an array by this.
	ending bool
}

func parseJobs(text string) (jobs []job, err error) {
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		if len(f) != 4 || strings.Trim(f[0], "0123456789") != "" {
			return nil, fmt.Errorf("squeue printed a line that is not a job: %q", workload.OneLine(line, 100))
		}
		jobs = append(jobs, job{run: run{f[0], f[1]}, ending: f[2] == "COMPLETING", name: f[3]})
	}
	return jobs, nil
}

// jobGPUs reads `scontrol --details show job`. For the id of an array, that shows all of its tasks.
func jobGPUs(text, id, node string) (gpus []string) {
	within := false
	for line := range strings.Lines(text) {
		fields := guest.SlurmFields(line)
		if strings.HasPrefix(line, "JobId=") {
			within = fields["JobId"] == id
		} else if within && strings.HasPrefix(strings.TrimSpace(line), "Nodes=") && guest.ListsHost(fields["Nodes"], node) {
			gpus = append(gpus, gpusIn(fields["GRES"])...)
		}
	}
	return gpus
}
