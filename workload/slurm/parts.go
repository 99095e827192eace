package slurm

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Part is one part of a heterogeneous job, which Slurm calls a component. It holds the part's tasks
// and its share of the job's nodes.
type Part struct {
	Tasks int // Tasks is the total.
	CPUs  int // CPUs is the number per task.
	Seats []Placement
}

// Placement is a part's share of one node. Node and First are indices among the job's nodes and GPUs.
type Placement struct{ Node, First, GPUs int }

// These name the variables of a heterogeneous job.
const (
	VarParts     = "SLUICE_BATCH_PARTS" // Parts parses its value.
	VarHetSize   = "SLURM_HET_SIZE"     // It holds the number of parts.
	PartInfix    = "_HET_GROUP_"        // It joins a variable's name and a part's number.
	OldPartInfix = "_PACK_GROUP_"       // This is Slurm's former spelling.
	VarPackSize  = "SLURM_PACK_SIZE"
)

// PartVars are the variables that each part has for itself.
var PartVars = []string{"SLURM_JOB_NAME", "SLURM_NTASKS", "SLURM_NPROCS", "SLURM_TASKS_PER_NODE", "SLURM_NTASKS_PER_NODE", "SLURM_CPUS_PER_TASK", "SLURM_CPUS_PER_GPU", "SLURM_CPUS_ON_NODE",
	"SLURM_JOB_CPUS_PER_NODE", "SLURM_GPUS", "SLURM_GPUS_PER_NODE", "SLURM_GPUS_PER_TASK", "SLURM_GPU_BIND", "SLURM_MEM_PER_NODE", "SLURM_MEM_PER_CPU", "SLURM_MEM_PER_GPU",
	"SLURM_JOB_PARTITION", "SLURM_JOB_ACCOUNT", "SLURM_JOB_QOS", "SLURM_JOB_RESERVATION"}

// maxParts is Slurm's limit on the parts of a job.
const maxParts = 128

// formatParts encodes parts compactly and without quotes, because every list of jobs carries the text.
// Each part is TASKSxCPUS@NODES:FIRST+GPUS,...
func formatParts(parts []Part) string {
	var b strings.Builder
	for i, p := range parts {
		if i > 0 {
			b.WriteByte(';')
		}
		fmt.Fprintf(&b, "%dx%d@", p.Tasks, p.CPUs)
		for k := 0; k < len(p.Seats); k++ {
			from, to := p.Seats[k], p.Seats[k]
			for k+1 < len(p.Seats) && p.Seats[k+1] == (Placement{to.Node + 1, to.First, to.GPUs}) {
				k++
				to = p.Seats[k]
			}
			if from != p.Seats[0] {
				b.WriteByte(',')
			}
			fmt.Fprintf(&b, "%d-%d:%d+%d", from.Node, to.Node, from.First, from.GPUs)
		}
	}
	return b.String()
}

// Parts parses the value of VarParts for a job with the given nodes and GPUs per node.
func Parts(text string, nodes, gpus int) ([]Part, error) {
	if text == "" {
		return nil, nil
	}
	bad := workload.Errorf(workload.Invalid, "%s=%.60q does not describe valid job components for %d nodes with %d GPUs", VarParts, text, nodes, gpus)
	number := func(s string) int {
		n, err := strconv.ParseUint(s, 10, 31)
		if err != nil {
			return -1
		}
		return int(n)
	}
	var parts []Part
	for one := range strings.SplitSeq(text, ";") {
		size, seats, _ := strings.Cut(one, "@")
		tasks, cpus, _ := strings.Cut(size, "x")
		p := Part{Tasks: number(tasks), CPUs: number(cpus)}
		for text := range strings.SplitSeq(seats, ",") {
			span, share, _ := strings.Cut(text, ":")
			from, to, _ := strings.Cut(span, "-")
			first, count, _ := strings.Cut(share, "+")
			s := Placement{number(from), number(first), number(count)}
			last := number(to)
			if s.Node < 0 || last < s.Node || last >= nodes || s.First < 0 || s.GPUs < 0 || s.First+s.GPUs > gpus {
				return nil, bad
			}
			for ; s.Node <= last && len(p.Seats) <= nodes; s.Node++ {
				p.Seats = append(p.Seats, s)
			}
		}
		if p.Tasks < 1 || p.CPUs < 1 || len(p.Seats) > nodes || len(parts) == maxParts {
			return nil, bad
		}
		parts = append(parts, p)
	}
	return parts, nil
}

// claim is a part's request: a number of nodes, and the GPUs on each.
type claim struct{ nodes, gpus int }

// placeParts places the parts on nodes with perNode GPUs each, and returns how many nodes that takes.
// A part spans as many nodes as it asks for, and different parts share a node that has room. The first
// node belongs to the first part.
func placeParts(asked []claim, perNode int) (seats [][]Placement, nodes int) {
	order := make([]int, len(asked))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(asked[b].gpus, asked[a].gpus) }) // Large parts are hard to fit later.
	seats = make([][]Placement, len(asked))
	var taken []int // This counts the used GPUs of each node.
	for _, i := range order {
		at := 0
		for range asked[i].nodes {
			for at < len(taken) && taken[at]+asked[i].gpus > perNode {
				at++
			}
			if at == len(taken) {
				taken = append(taken, 0)
			}
			s := Placement{Node: at, GPUs: asked[i].gpus}
			if s.GPUs > 0 {
				s.First = taken[at]
			}
			seats[i] = append(seats[i], s)
			taken[at] += asked[i].gpus
			at++
		}
	}
	place := make([]int, len(taken))
	for _, of := range seats {
		for k := range of {
			old := of[k].Node
			if place[old] == 0 {
				nodes++
				place[old] = nodes
			}
			of[k].Node = place[old] - 1
		}
	}
	return seats, nodes
}

// packParts chooses the job's GPUs per node, which is the same on all nodes. Among the sizes that the
// fleet has, it picks the one with the fewest GPUs in total. room is as for Join.
func packParts(asked []claim, room func(nodes int) int) (seats [][]Placement, nodes, perNode int) {
	widest, sum := 1, 0
	for _, c := range asked {
		widest, sum = max(widest, c.gpus), sum+c.gpus
	}
	seats, nodes = placeParts(asked, widest)
	perNode = widest
	if room == nil {
		return seats, nodes, perNode
	}
	for each := widest + 1; each <= min(sum, room(1)); each++ {
		if s, n := placeParts(asked, each); n*each < nodes*perNode && room(n) >= each {
			seats, nodes, perNode = s, n, each
		}
	}
	return seats, nodes, perNode
}

// NodeVars are the variables that name the nodes of a job.
func NodeVars(nodes []string) map[string]string {
	list, n := Compress(nodes), strconv.Itoa(len(nodes))
	return map[string]string{"SLURM_JOB_NODELIST": list, "SLURM_NODELIST": list, "SLURM_JOB_NUM_NODES": n, "SLURM_NNODES": n}
}

// PartNodes returns the variables that name the nodes of a heterogeneous job. The plain ones describe
// the first part, in which the script runs, and each part has its own under its number.
func PartNodes(parts []Part, job string, nodes []string) map[string]string {
	env := map[string]string{VarHetSize: strconv.Itoa(len(parts))}
	for i, p := range parts {
		var own []string
		for _, s := range p.Seats {
			own = append(own, nodes[s.Node])
		}
		vars := NodeVars(own)
		if i == 0 {
			maps.Copy(env, vars)
		}
		id, suffix := job, PartInfix+strconv.Itoa(i)
		if i > 0 {
			id += "+" + strconv.Itoa(i)
		}
		env["SLURM_JOB_ID"+suffix], env["SLURM_JOB_NODELIST"+suffix], env["SLURM_JOB_NUM_NODES"+suffix] = id, vars["SLURM_JOB_NODELIST"], vars["SLURM_JOB_NUM_NODES"]
	}
	return env
}
