package batch

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload/cuda"
	"github.com/sluice-project/sluice/workload/slurm"
)

// portion is the share of a job that the tasks of a step may use: the whole job, or one part of a
// heterogeneous job.
type portion struct {
	part     int   // part is 0 in a job without parts.
	ranks    []int // These are the ranks of its nodes, in order.
	gpus     int   // Each node has this many GPUs.
	first    map[int]int
	env      func(name string) string
	wholeJob bool // It is set for the whole job, in which a step sees every GPU.
}

func (p portion) number(name string) int {
	n, _ := strconv.Atoi(p.env(name))
	return n
}

// gpuIndexes returns the indexes of the portion's GPUs on a node.
func (p portion) gpuIndexes(rank int) []int {
	var places []int
	for i := range p.gpus {
		places = append(places, p.first[rank]+i)
	}
	return places
}

// whole is the portion of a job without parts.
func (k *keeper) whole() portion {
	p := portion{wholeJob: true, gpus: k.number("SLURM_GPUS_ON_NODE"), env: func(name string) string { return k.env[name] }}
	for r := range k.nodes {
		p.ranks = append(p.ranks, r)
	}
	return p
}

// portion finds the part that a step, or one of its programs, runs in. In a job without parts, programs
// separated by a colon run on nodes of their own; taken lists the nodes in use.
func (k *keeper) portion(req *Launch, several bool, taken []int) (portion, error) {
	if len(k.parts) > 0 {
		if req.Group >= len(k.parts) {
			return portion{}, fmt.Errorf("attempt to run a job step with het-group value of %d, but the job allocation has maximum value of %d", req.Group, len(k.parts)-1)
		}
		return k.partOf(req.Group), nil
	}
	p := k.whole()
	if !several {
		if req.Group > 0 {
			return p, fmt.Errorf("attempt to run a job step with het-group value of %d, but the job has no parts", req.Group)
		}
		return p, nil
	}
	p.ranks = slices.DeleteFunc(p.ranks, func(r int) bool { return slices.Contains(taken, r) })
	if req.NodeCount == 0 && len(req.Nodes) == 0 {
		req.NodeCount = 1
	}
	if req.NodeCount > len(p.ranks) {
		return p, fmt.Errorf("programs behind a colon run on nodes of their own: the job has %d", len(k.nodes))
	}
	if req.Tasks == 0 {
		req.Tasks = max(req.NodeCount, len(req.Nodes)) * max(req.PerNode, 1)
	}
	return p, nil
}

func (k *keeper) partOf(n int) portion {
	suffix := slurm.PartInfix + strconv.Itoa(n)
	p := portion{part: n, first: map[int]int{}, env: func(name string) string { return k.env[name+suffix] }}
	for _, s := range k.parts[n].Seats {
		p.ranks, p.gpus, p.first[s.Node] = append(p.ranks, s.Node), s.GPUs, s.First
	}
	return p
}

// readParts reads the parts of a heterogeneous job and sets the variables that Slurm sets for them.
func (k *keeper) readParts() (err error) {
	if k.parts, err = slurm.Parts(k.env[slurm.VarParts], len(k.nodes), k.number("SLURM_GPUS_ON_NODE")); len(k.parts) == 0 {
		return err
	}
	maps.Copy(k.env, slurm.PartNodes(k.parts, k.env["SLURM_JOB_ID"], k.nodes))
	for name, v := range maps.Clone(k.env) {
		if plain, part, ok := strings.Cut(name, slurm.PartInfix); ok {
			k.env[plain+slurm.OldPartInfix+part] = v
		}
	}
	k.env[slurm.VarPackSize] = k.env[slurm.VarHetSize]
	return nil
}

// nodeVars returns the variables that name the portion's nodes.
func (p portion) nodeVars(nodes []string) map[string]string {
	var names []string
	for _, r := range p.ranks {
		names = append(names, nodes[r])
	}
	return slurm.NodeVars(names)
}

// vars returns the variables that replace the script's for the tasks of a part.
func (p portion) vars(nodes []string) map[string]string {
	if p.wholeJob {
		return nil
	}
	vars := p.nodeVars(nodes)
	for _, name := range slurm.PartVars {
		vars[name] = p.env(name)
	}
	return vars
}

// restrictToPart limits a process that srun did not start to the GPUs of the first part that this node belongs to.
func (k *keeper) restrictToPart(env map[string]string) {
	for n := range k.parts {
		if p := k.partOf(n); slices.Contains(p.ranks, k.rank) {
			restrictGPUs(env, p.gpuIndexes(k.rank))
			return
		}
	}
}

// restrictGPUs limits an environment to the node's GPUs at the given indexes.
func restrictGPUs(env map[string]string, places []int) {
	for _, name := range []string{cuda.VarVisible, cuda.VarUUIDs, "SLURM_JOB_GPUS"} {
		env[name] = pick(env[name], places)
	}
	env["SLURM_GPUS_ON_NODE"] = strconv.Itoa(len(places))
}
