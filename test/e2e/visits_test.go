package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/testenv"
)

// Commands, shells and signals reach a running job on its own nodes, whichever server is
// asked, with what they read and their exit code. A caller who is killed takes the command
// along, and the job goes on.
func TestWorkWithARunningJob(t *testing.T) {
	testenv.NeedPrograms(t, "pgrep")
	t.Parallel()
	h := newHome(t)
	c := trio(h)
	c.cli().apply(h.write("policy.yaml", slurmPolicy))
	var agent *process
	for _, n := range []string{"n01", "n02"} {
		agent = c.agent(n, "2xV100")
	}
	c.ready("n01", time.Minute)
	c.ready("n02", time.Minute)
	heard := h.path("heard")
	script := h.write("job.sh", "#!/bin/bash\n#SBATCH -N2 --gpus-per-node=1 -o job.out\ntrap 'echo script >> "+heard+"' USR1\n"+
		"srun bash -c 'trap \"echo task \\$SLURM_PROCID >> "+heard+"\" USR1; : > "+h.path("up")+".$SLURM_PROCID; while [ ! -e "+h.path("over")+" ]; do sleep 0.05; done'\n")
	id := strings.TrimSpace(c.cli().must("", "job", "submit", "--detach", script))
	poll(t, time.Minute, "both tasks are up", func() (bool, string) {
		up, _ := filepath.Glob(h.path("up") + ".*")
		return len(up) == 2, fmt.Sprint(c.job(id))
	})
	for _, s := range c.servers {
		cli := c.cli()
		cli.env = append(cli.env, "SLUICE_ADDR="+s.grpc)
		a := cli.visit("a line\n", "job", "exec", id, "--node", "n02", "--", "bash", "-c", `read line; echo "$line $SLURM_JOB_ID $SLURMD_NODENAME"; echo bad >&2; exit 7`)
		if a.code != 7 || a.out != "a line "+id+" n02\n" || a.err != "bad\n" {
			t.Errorf("a command by way of %s: %+v", s.id, a)
		}
		os.Remove(heard)
		poll(t, time.Minute, "a signal by way of "+s.id, func() (bool, string) {
			a := cli.run("", "slurm", "scancel", "--signal=USR1", id)
			if a.err != "" && !strings.Contains(a.err, "disconnected before") { // as by an election, which nobody waits for
				t.Errorf("a signal by way of %s: %+v", s.id, a)
			}
			return a.code == 0, a.err
		})
		poll(t, time.Minute, "both tasks have heard", func() (bool, string) {
			text, _ := os.ReadFile(heard)
			return strings.Contains(string(text), "task 0") && strings.Contains(string(text), "task 1"), string(text)
		})
	}
	if text, _ := os.ReadFile(heard); strings.Contains(string(text), "script") {
		t.Errorf("a signal for the steps went to the script:\n%s", text)
	}
	if a := c.cli().visit("in\n", "slurm", "srun", "--jobid="+id, "--overlap", "-n1", "cat"); a.code != 0 || a.out != "in\n" {
		t.Errorf("a step from outside: %+v", a)
	}
	if a := c.cli().visit("", "slurm", "srun", "--jobid="+id, "--overlap", "-l", "printenv", "SLURMD_NODENAME"); a.code != 0 || !strings.Contains(a.out, "0: n01\n") || !strings.Contains(a.out, "1: n02\n") {
		t.Errorf("a step on both nodes: %+v", a)
	}

	caller := h.start("caller", c.cli().env, "job", "exec", id, "--", "bash", "-c", "echo $$ > "+h.path("visitor")+"; exec sleep 1000")
	held := h.path("visitor")
	poll(t, time.Minute, "the command runs", func() (bool, string) {
		text, err := os.ReadFile(held)
		return len(text) > 0, fmt.Sprint(err)
	})
	caller.kill(t)
	poll(t, time.Minute, "the command has gone with its caller", func() (bool, string) {
		a := c.cli().run("", "job", "exec", id, "--", "pgrep", "-fx", "sleep 1000")
		return a.code == 1, fmt.Sprintf("%+v", a)
	})
	h.write("over", "")
	if a := c.cli().run("", "job", "wait", id); a.code != 0 {
		t.Errorf("the job: %+v", a)
	}
	if a := c.cli().run("", "job", "exec", id, "--", "true"); a.code != 4 || !strings.Contains(a.err, "has ended") {
		t.Errorf("a command after the end: %+v", a)
	}
	agent.signal(t, syscall.SIGTERM)
	agent.exit(t, 20*time.Second) // nothing of what it has served keeps it
}

// visit runs a command in a job, again where an election has ended it: it goes by the leader.
func (c cli) visit(stdin string, args ...string) (a answer) {
	c.h.t.Helper()
	for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(time.Second) {
		if a = c.run(stdin, args...); !strings.Contains(a.err, "was lost") {
			break
		}
	}
	return a
}
