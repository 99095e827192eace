//go:build real

package real

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/agent/guest"
)

const slurmConf = `ClusterName=guest
SlurmctldHost=n1
SlurmUser=root
StateSaveLocation=/run/slurm/state
SlurmdSpoolDir=/run/slurm/%n
SlurmdPidFile=/run/slurm/%n.pid
SlurmdParameters=config_overrides
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
MpiDefault=none
MailProg=/bin/true
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SchedulerParameters=batch_sched_delay=0,sched_interval=2
ReturnToService=2
KillWait=2
GresTypes=gpu
NodeName=n1 Port=16001 CPUs=4 RealMemory=1000 Gres=gpu:2
NodeName=n2 Port=16002 CPUs=8 RealMemory=2000 Gres=gpu:2
PartitionName=n1 Nodes=n1 Default=YES
PartitionName=n2 Nodes=n2
`

var slurmPackages = []string{"slurmctld", "slurmd", "slurm-client", "munge", "busybox-static"}

func TestLendToSlurm(t *testing.T) {
	t.Parallel()
	if !onOwnMachine(t, slurmPackages...) {
		return
	}
	h := newHome(t)
	lendErrand(h, startSlurm(h, 2, ""))
}

// linkSlurmDaemons makes the links that installing the packages would make.
func linkSlurmDaemons(h *home) {
	h.run("sh", "-c", "cd /usr/sbin && for program in slurm*-wlm; do ln -sf $program ${program%-wlm}; done")
}

// startSlurm starts Slurm with further lines in its slurm.conf, and waits until its nodes are idle.
func startSlurm(h *home, gpus int, settings string) realGuest {
	t := h.t
	for _, dir := range []string{"/run/munge", "/run/slurm/state", "/var/lib/munge", "/var/log/munge"} {
		check(t, os.MkdirAll(dir, 0o755))
	}
	linkSlurmDaemons(h)
	conf := h.write("slurm.conf", strings.ReplaceAll(slurmConf, "gpu:2", fmt.Sprint("gpu:", gpus))+settings)
	var gres strings.Builder
	for i := range gpus {
		device := fmt.Sprint("/run/gpu", i)
		h.run("mknod", device, "c", "1", "3") // Slurm names a job's GPUs only if they are devices. This is /dev/null.
		fmt.Fprintf(&gres, "Name=gpu File=%s\n", device)
	}
	h.write("gres.conf", gres.String())
	h.env = append(h.env, "SLURM_CONF="+conf)
	h.run("/usr/sbin/mungekey", "--keyfile", "/run/munge/key")
	h.start("munged", "/usr/sbin/munged", "--foreground", "--force", "--key-file", "/run/munge/key")
	h.until("munge answers", func() (bool, string) {
		_, stderr, err := h.try("/usr/bin/munge", "--no-input")
		return err == nil, stderr
	})
	// Sluice's own Slurm tools come first in PATH, so the test names Debian's in full. The agent must find them too.
	sbatch := func(program string, args ...string) {
		h.run("/usr/bin/sbatch", append(args, "--output=/dev/null", "--wrap", "exec "+program)...)
	}
	drain := func(node, reason string) {
		h.run("/usr/bin/scontrol", "update", "NodeName="+node, "State=DRAIN", "Reason="+reason)
	}
	g := realGuest{
		kind: "slurm", config: conf,
		daemon: func(node string) string { return "/usr/sbin/slurmd -D -f " + conf + " -N " + node },
		server: h.start("slurmctld", "/usr/sbin/slurmctld", "-D", "-i", "-f", conf),
		submit: func(name, node string, gpus int) {
			sbatch(workProgram(node, gpus), "--job-name="+name, "--partition="+node, fmt.Sprint("--gres=gpu:", gpus))
		},
		withdraw: func(name string) { h.run("/usr/bin/scancel", "--name="+name) },
		unfit: func() {
			sbatch(gpuWork("n1"), "--gres=gpu:1", "--hold", "--array=1-50%2")
			sbatch(gpuWork("n1"), "--gres=gpu:1", "--begin=now+1day")
		},
		closeAsReleased: func(node string) { drain(node, guest.DrainReason) },
		drain:           func(node string) { drain(node, "fan") },
		drained: func(node string) bool {
			return strings.Contains(h.run("/usr/bin/scontrol", "show", "node", node), "Reason=fan")
		},
		requeued: func(name string) (bool, string) {
			state, stderr, _ := h.try("/usr/bin/squeue", "--noheader", "--states=all", "--name="+name, "--format=%T")
			return state == "PENDING", state + stderr
		},
	}
	startDaemons(h, g)
	h.until("the nodes are idle", func() (bool, string) {
		out, stderr, _ := h.try("/usr/bin/scontrol", "show", "node")
		return strings.Count(out, "State=IDLE ") == len(guestNodes), out + stderr
	})
	return g
}
