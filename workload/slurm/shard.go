package slurm

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// shard is a parsed --gres=shard:N, which asks for N of the smallest parts, or --gres=mps:N, for N percent.
type shard struct {
	text    string
	model   string
	count   int
	percent bool
	at      option
}

// wholeGPUWarning is the warning for a job that asks for a part of a GPU and gets whole ones.
const wholeGPUWarning = " gives whole GPUs here: a part is for a job that needs less than one GPU in all"

// parseShard parses name[[:type]:count]. It returns false for any other resource.
func parseShard(text string) (shard, bool) {
	f := strings.Split(text, ":")
	s := shard{text: text, count: 1, percent: f[0] == "mps"}
	if (f[0] != "shard" && !s.percent) || len(f) > 3 {
		return s, false
	}
	if len(f) == 1 {
		return s, true
	}
	n, err := strconv.ParseUint(f[len(f)-1], 10, 16)
	if len(f) == 3 || err != nil {
		s.model = f[1]
	}
	if err == nil {
		s.count = int(n)
	}
	return s, s.count > 0 && (err == nil || len(f) == 2)
}

// applyShard requests a part of a GPU for a single-node job that asks for a shard and no whole GPU.
func (c *compiler) applyShard(j *Job, want *request, nodes int) {
	s := want.shard
	switch {
	case s.count == 0:
		return
	case nodes > 1 || want.node+want.task+want.total > 0 || (s.percent && s.count > 100):
		c.warn(s.at.at, "--"+s.at.kind.name, s.text+wholeGPUWarning)
		return
	case s.percent:
		j.Spec.Gang.Part.Share = workload.PPM(s.count) * workload.One / 100
	default:
		j.Spec.Gang.Part.Share, j.Shards = workload.One/100, s.count // No part is smaller.
	}
	want.node, want.model, want.at = 1, cmp.Or(want.model, s.model), s.at
}
