package e2e

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// DeepSpeed's --launcher=slurm runs this line (launcher/multinode_runner.py). As under Slurm, the
// script then takes its ranks from Slurm's variables, and the GPU of its local rank.
func TestDeepSpeedsSlurmLauncher(t *testing.T) {
	t.Parallel()
	s := newSlurmSite(t, 2)
	id := s.sbatch(s.script("ds.sh", `#!/bin/bash
#SBATCH --nodes=2 --ntasks-per-node=2 --gpus-per-node=2 -o ds.out
n=$(awk -F 'slots=' '{n += $2} END {print n}' "$SLUICE_HOSTFILE")
srun -n "$n" --comment tuning --export=ALL,PYTHONPATH=/src,NCCL_DEBUG=INFO bash -c \
  'echo "rank $SLURM_PROCID/$SLURM_NTASKS $PYTHONPATH meets ${MASTER_ADDR:?}:${MASTER_PORT:?} on $(cut -d, -f$((${SLURM_LOCALID:?}+1)) <<< "$NVIDIA_VISIBLE_DEVICES")"'
`))
	phase, out := s.ended(id), s.read("ds.out")
	var ranks []string
	meets, gpus := map[string]bool{}, map[string]bool{}
	for _, m := range regexp.MustCompile(`rank (\d)/4 /src meets (\S+) on (\S+)`).FindAllStringSubmatch(out, -1) {
		ranks, meets[m[2]], gpus[m[3]] = append(ranks, m[1]), true, true
	}
	slices.Sort(ranks)
	if phase != "succeeded" || strings.Join(ranks, "") != "0123" || len(meets) != 1 || len(gpus) != 4 {
		t.Errorf("%s:\n%s", phase, out)
	}
}
