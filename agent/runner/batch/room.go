package batch

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload/slurm"
)

// room is what steps that have a share of a node to themselves hold of it.
type room struct {
	gpus []bool      // by place in the node's CUDA_VISIBLE_DEVICES
	cpus map[int]int // by part of the job
}

// held is a step's share of one node.
type held struct {
	rank, part, cpus int
	gpus             []int
}

// errBusy says that a step has to wait for the end of others.
var errBusy = errors.New("the nodes are busy")

// share is what each of n nodes must have free for a step with up to count tasks
// on it. Only a step that asks for no GPU of its own is counted in processors: a
// script for GPUs rarely says how many of those it needs.
func (p portion) share(req Launch, n, count int) (gpus, cpus int, err error) {
	if req.Inherits {
		if gpus = p.inherited(req, count); gpus > 0 {
			return gpus, 0, nil
		}
	}
	if !req.Alone {
		return 0, 0, nil
	}
	gpus = max(req.NodeGPUs, (req.AllGPUs+n-1)/n, req.GPUs*count)
	if gpus > p.gpus {
		return 0, 0, fmt.Errorf("the step needs %d GPUs of a node, the job has %d on each", gpus, p.gpus)
	}
	if gpus == 0 {
		cpus = min(count*max(req.CPUs, 1), max(p.number("SLURM_CPUS_ON_NODE"), 1))
	}
	return gpus, cpus, nil
}

// inherited is how many GPUs of a node count tasks get by the options of their job: their part
// where those count by the task, else all. A job that asked for none has none to hand down.
func (p portion) inherited(req Launch, count int) int {
	switch tasks := p.number("SLURM_NTASKS_PER_GPU"); {
	case req.GPUs > 0:
		return min(req.GPUs*count, p.gpus)
	case !p.wholeJob || p.env(slurm.VarStepGPUs) == "":
		return 0
	case tasks > 0:
		return min((count+tasks-1)/tasks, p.gpus)
	}
	return p.gpus
}

func (k *keeper) hasRoom(p portion, rank, gpus, cpus int) bool {
	r := k.rooms[rank]
	free := 0
	for _, place := range p.gpuIndexes(rank) {
		if r.gpus == nil || !r.gpus[place] {
			free++
		}
	}
	return free >= gpus && (cpus == 0 || max(p.number("SLURM_CPUS_ON_NODE"), 1)-r.cpus[p.part] >= cpus)
}

// take gives a step its share of a node.
func (k *keeper) take(p portion, rank, gpus, cpus int) held {
	r := &k.rooms[rank]
	if r.gpus == nil {
		r.gpus, r.cpus = make([]bool, k.number("SLURM_GPUS_ON_NODE")), map[int]int{}
	}
	h := held{rank: rank, part: p.part, cpus: cpus}
	for _, place := range p.gpuIndexes(rank) {
		if len(h.gpus) < gpus && !r.gpus[place] {
			r.gpus[place] = true
			h.gpus = append(h.gpus, place)
		}
	}
	r.cpus[p.part] += cpus
	return h
}

func (k *keeper) giveBack(shares []held) {
	for _, h := range shares {
		r := &k.rooms[h.rank]
		r.cpus[h.part] -= h.cpus
		for _, i := range h.gpus {
			r.gpus[i] = false
		}
	}
}

// pick leaves the places of a list with commas that a step holds.
func pick(list string, places []int) string {
	all := strings.Split(list, ",")
	var out []string
	for i, v := range all {
		if slices.Contains(places, i) {
			out = append(out, v)
		}
	}
	return strings.Join(out, ",")
}
