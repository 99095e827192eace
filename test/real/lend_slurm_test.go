//go:build real

package real

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

const slurmConf = `ClusterName=guest
SlurmctldHost=n1
SlurmUser=root
StateSaveLocation=/run/slurm/state
SlurmdSpoolDir=/run/slurm/spool
SlurmdParameters=config_overrides
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
MpiDefault=none
MailProg=/bin/true
SelectType=select/cons_tres
SchedulerParameters=batch_sched_delay=0
ReturnToService=2
KillWait=2
GresTypes=gpu
NodeName=n1 CPUs=4 RealMemory=1000 Gres=gpu:2
PartitionName=gpu Nodes=n1 Default=YES
`

func TestLendToSlurm(t *testing.T) {
	t.Parallel()
	if !onOwnMachine(t, "slurmctld", "slurmd", "slurm-client", "munge", "busybox-static") {
		return
	}
	h := newHome(t)
	for _, dir := range []string{"/run/munge", "/run/slurm/state", "/run/slurm/spool", "/var/lib/munge", "/var/log/munge"} {
		check(t, os.MkdirAll(dir, 0o755))
	}
	// Installing the packages would make these links.
	h.run("sh", "-c", "cd /usr/sbin && for program in slurm*-wlm; do ln -sf $program ${program%-wlm}; done")
	conf := h.write("slurm.conf", slurmConf)
	h.write("gres.conf", fmt.Sprintf("Name=gpu File=%s\nName=gpu File=%s\n", h.write("gpu0", ""), h.write("gpu1", "")))
	h.env = append(h.env, "SLURM_CONF="+conf)
	h.run("/usr/sbin/mungekey", "--keyfile", "/run/munge/key")
	h.start("munged", "/usr/sbin/munged", "--foreground", "--force", "--key-file", "/run/munge/key")
	h.until("munge answers", func() (bool, string) {
		_, stderr, err := h.try("/usr/bin/munge", "--no-input")
		return err == nil, stderr
	})
	// Sluice's own Slurm tools come first in PATH, so the test names Debian's in full. The agent must find them too.
	sbatch := func(args ...string) {
		h.run("/usr/bin/sbatch", append(args, "--output=/dev/null", "--wrap", "exec "+gpuWork)...)
	}
	g := realGuest{
		kind: "slurm", config: conf, daemon: "/usr/sbin/slurmd -D -f " + conf,
		server:   h.start("slurmctld", "/usr/sbin/slurmctld", "-D", "-i", "-f", conf),
		submit:   func(name string, gpus int) { sbatch("--job-name="+name, fmt.Sprint("--gpus=", gpus)) },
		withdraw: func(name string) { h.run("/usr/bin/scancel", "--name="+name) },
		unfit: func() {
			sbatch("--gres=gpu:1", "--hold")
			sbatch("--gres=gpu:1", "--begin=now+1day")
		},
	}
	start, _ := daemonCommands(h, g.daemon)
	h.run("sh", "-c", start)
	h.until("the node is idle", func() (bool, string) {
		out, stderr, _ := h.try("/usr/bin/scontrol", "show", "node", "n1")
		return strings.Contains(out, "State=IDLE "), out + stderr
	})
	lendErrand(h, g)
}
