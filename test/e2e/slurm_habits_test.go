package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// What batch scripts take for granted, though no option asks for it: each script
// stops at the first command that fails.
func TestSlurmScriptsFindWhatTheyTakeForGranted(t *testing.T) {
	t.Parallel()
	s := newSlurmSite(t, 2)
	// A node without environment modules, and a person whose token is in a file.
	if err := os.Remove(filepath.Join(s.path, "module")); err != nil {
		t.Fatal(err)
	}
	s.more = []string{"SLUICE_TOKEN_FILE=" + s.h.write("token", s.token)}
	cases := []struct{ name, text, file, want string }{
		{"setup", `#!/bin/bash -l
#SBATCH --gres=gpu:2
#SBATCH -o logs/%x.out
set -euo pipefail
clear; [ $SLURM_JOB_END_TIME -gt $SLURM_JOB_START_TIME ]
module purge && module load cuda/12.1
cd $SLURM_SUBMIT_DIR
touch $SLURM_TMPDIR/data
[ "$(nvidia-smi --query-gpu=uuid --format=csv,noheader | paste -sd,)" = $NVIDIA_VISIBLE_DEVICES ]
echo gpus $(nvidia-smi -L | wc -l)
srun python -c 1
`, "logs/setup.out", "gpus 2\nstub python proc=0/1"},
		{"steps", `#!/bin/bash
#SBATCH --nodes=1 --ntasks=2 --gpus=2 -o steps.out
set -e
for i in 1 2 3; do
  srun --exclusive -n1 --gpus=1 -o step-$i.out sh -c 'mkdir $CUDA_VISIBLE_DEVICES && sleep 0.3 && rmdir $CUDA_VISIBLE_DEVICES && echo alone' &
done
wait
cat step-?.out
srun -n1 cat <<END
from a here document
END
srun -n2 -o task-%t.out sh -c 'echo task $SLURM_PROCID'
cat task-1.out
printf '0 echo chief\n1 echo worker %%t\n' > roles
srun -l --multi-prog roles | sort
`, "steps.out", "alone\nalone\nalone\nfrom a here document\ntask 1\n0: chief\n1: worker 1\n"},
		{"nodes", `#!/bin/bash
#SBATCH -N2 --gres=gpu:1 -o nodes.out
set -e
srun -N1 -n1 -r1 sh -c 'echo second $SLURMD_NODENAME'
`, "nodes.out", "second n02\n"},
		{"shell", `#!/bin/bash
#SBATCH -N2 --gres=gpu:1 -o shell.out
set -e
ulimit -s 5000; ulimit -n 99; umask 027
srun -l -m cyclic -n4 sh -c 'echo $(ulimit -s) $(ulimit -n) $(umask) $SLURM_NODEID' | sort | paste -sd,
`, "shell.out", "0: 5000 99 0027 0,1: 5000 99 0027 1,2: 5000 99 0027 0,3: 5000 99 0027 1\n"},
		{"elsewhere", `#!/bin/bash
#SBATCH -G1 -D /no/such/place -o WORK/elsewhere.out
pwd
`, "elsewhere.out", "/tmp\n"},
		{"chain", `#!/bin/bash
#SBATCH -G1 --time=1 -o chain-%j.out
set -e
scontrol show job $SLURM_JOB_ID | grep -c JobState=RUNNING
[ $SLURM_SUBMIT_DIR/chain = $(scontrol show job $SLURM_JOB_ID | awk -F= '/Command=/ {print $2}') ]
tail -n1 $(scontrol show job $SLURM_JOB_ID | awk -F= '/StdOut=/ {print $2}') | grep -qx 1
[ -n "$1" ] || sbatch --wait -o next.out $SLURM_SUBMIT_DIR/chain next
`, "next.out", "1\n"},
	}
	var ids []string
	for _, c := range cases {
		ids = append(ids, s.sbatch("-J", c.name, s.script(c.name, strings.ReplaceAll(c.text, "WORK", s.work))))
	}
	for i, c := range cases {
		phase, out := s.ended(ids[i]), s.read(c.file)
		if phase != "succeeded" || !strings.Contains(out, c.want) {
			t.Errorf("%s: %s, its output lacks %q:\n%s\n%s", c.name, phase, c.want, out, s.cli().must("", "job", "logs", ids[i]))
		}
	}
}
