package main

import (
	"bytes"
	"context"
	cryptorand "crypto/rand"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// slurms are a controller and a node of each kind on this machine, on loopback.
type slurms struct {
	dir           string
	slurm, sluice *side
	alone         *side // Sluice without sluice-slurm
	daemons       []*exec.Cmd
}

func (t *slurms) sides() []*side { return []*side{t.sluice, t.alone, t.slurm} }

// side is where the commands of one kind are, and whom they ask.
type side struct {
	name, bin, dir string
	env            []string
	controller     int
	agent          string   // its data directory, of Sluice
	up             bool     // it takes jobs
	waiting        []string // ids
}

func (s *side) job() string { return s.waiting[rand.IntN(len(s.waiting))] }

func (s *side) call(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, filepath.Join(s.bin, args[0]), args[1:]...)
	var said bytes.Buffer
	cmd.Env, cmd.Dir, cmd.Stderr = s.env, s.dir, &said
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", strings.Join(args, " "), err, bytes.TrimSpace(said.Bytes()))
	}
	return string(out), nil
}

const slurmConf = `ClusterName=bench
SlurmctldHost=%[2]s(127.0.0.1)
SlurmUser=root
AuthType=auth/munge
AuthInfo=socket=%[1]s/munge/socket
CommunicationParameters=NoCtldInAddrAny,NoInAddrAny
SlurmctldPort=%[3]d
SlurmdPort=%[4]d
StateSaveLocation=%[1]s/state
SlurmdSpoolDir=%[1]s/spool
SlurmctldPidFile=%[1]s/slurmctld.pid
SlurmdPidFile=%[1]s/slurmd.pid
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
JobAcctGatherType=jobacct_gather/none
AccountingStorageType=accounting_storage/none
MailProg=/bin/true
ReturnToService=2
MaxJobCount=200000
SelectType=select/cons_tres
SelectTypeParameters=CR_Core
SchedulerType=sched/backfill
SchedulerParameters=batch_sched_delay=0
SlurmdParameters=config_overrides
GresTypes=gpu
NodeName=%[2]s NodeAddr=127.0.0.1 CPUs=64 Boards=1 SocketsPerBoard=1 CoresPerSocket=64 ThreadsPerCore=1 RealMemory=4000 Gres=gpu:8 State=UNKNOWN
PartitionName=main Nodes=ALL Default=YES MaxTime=INFINITE State=UP
`

const besidePolicy = `kind: Site
name: hall-1
zone: Europe/Berlin
power: {cap: 500kW}
tariff: flat
---
kind: Tariff
name: flat
currency: USD
bands: [{price: 0.05 USD/kWh}]
---
kind: DeviceProfile
model: RTX 3080
training: {speed: 1.0, power: 300W}
idle: 22W
---
kind: Tenant
name: default
transferPrice: 1.60 USD/GPU-h
`

// startSlurms starts Debian's Slurm, the pair of programs to measure and sluice alone, each
// with eight GPUs that are none.
func startSlurms(ctx context.Context, sluice string) (t *slurms, err error) {
	for _, name := range []string{"slurmctld", "slurmd", "sbatch", "munged"} {
		if _, err := exec.LookPath(name); err != nil {
			return nil, fmt.Errorf("%w: install Debian's slurmctld, slurmd, slurm-client and munge", err)
		}
	}
	if sluice, err = filepath.Abs(sluice); err != nil {
		return nil, err
	}
	tools, err := exec.LookPath(filepath.Join(filepath.Dir(sluice), *slurmLinks))
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "sluice-slurm-")
	if err != nil {
		return nil, err
	}
	home := []string{"HOME=" + dir, "USER=root", "LANG=C.UTF-8"}
	t = &slurms{dir: dir,
		slurm:  &side{name: "Slurm", bin: "/usr/bin", dir: filepath.Join(dir, "theirs"), env: append(home, "PATH=/usr/bin:/bin", "SLURM_CONF="+filepath.Join(dir, "slurm.conf"))},
		sluice: &side{name: "Sluice", dir: filepath.Join(dir, "ours")},
		alone:  &side{name: "sluice alone", dir: filepath.Join(dir, "alone")},
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, t.close())
		}
	}()
	for _, d := range []string{"dev", "munge", "state", "spool", "theirs", "ours", "alone"} {
		if err := os.MkdirAll(filepath.Join(dir, d), 0o755); err != nil {
			return t, err
		}
	}
	if err := errors.Join(os.Chmod(dir, 0o755), os.Chmod(t.sluice.dir, 0o777), os.Chmod(t.alone.dir, 0o777)); err != nil { // jobs run under an account of their own
		return t, err
	}
	single := filepath.Join(dir, "sluice") // a link would lead back to the folder of the pair
	if err := copyProgram(sluice, single); err != nil {
		return t, err
	}
	if err := t.startTheirs(ctx); err != nil {
		return t, err
	}
	if err := t.startOurs(ctx, t.sluice, sluice, tools, home); err != nil {
		return t, err
	}
	return t, t.startOurs(ctx, t.alone, single, single, home)
}

// copyProgram syncs the copy: pages that are still to be written would count as the dirty
// memory of the process that maps them.
func copyProgram(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Sync(), out.Close())
}

func (t *slurms) startTheirs(ctx context.Context) error {
	host, err := os.Hostname()
	if err != nil {
		return err
	}
	host, _, _ = strings.Cut(host, ".")
	ports, err := freePorts(2)
	if err != nil {
		return err
	}
	key := []byte(strings.Repeat(cryptorand.Text(), 8))
	for name, text := range map[string]string{"slurm.conf": fmt.Sprintf(slurmConf, t.dir, host, ports[0], ports[1]),
		"gres.conf": "Name=gpu File=" + t.dir + "/dev/gpu[0-7]\n", "munge/key": string(key)} {
		if err := os.WriteFile(filepath.Join(t.dir, name), []byte(text), 0o600); err != nil {
			return err
		}
	}
	for i := range 8 {
		if err := os.WriteFile(fmt.Sprintf("%s/dev/gpu%d", t.dir, i), nil, 0o600); err != nil {
			return err
		}
	}
	m := filepath.Join(t.dir, "munge")
	if _, err := t.daemon(nil, "munged", "--foreground", "--force", "--key-file="+m+"/key", "--socket="+m+"/socket", "--pid-file="+m+"/pid", "--log-file="+m+"/log", "--seed-file="+m+"/seed"); err != nil {
		return err
	}
	if err := eventually(ctx, func() error { _, err := os.Stat(m + "/socket"); return err }); err != nil {
		return err
	}
	if t.slurm.controller, err = t.daemon(t.slurm.env, "slurmctld", "-D"); err != nil {
		return err
	}
	if err := eventually(ctx, func() error { _, err := t.slurm.call(ctx, "squeue"); return err }); err != nil {
		return err
	}
	if _, err := t.daemon(t.slurm.env, "slurmd", "-D"); err != nil {
		return err
	}
	return eventually(ctx, func() error {
		if out, err := t.slurm.call(ctx, "sinfo", "-h", "-o", "%t"); err != nil || strings.TrimSpace(out) != "idle" {
			return errors.Join(err, fmt.Errorf("the node of Slurm is %q", out))
		}
		t.slurm.up = true
		return nil
	})
}

// startOurs starts a server and an agent of the program sluice; Slurm's names lead to tools.
func (t *slurms) startOurs(ctx context.Context, s *side, sluice, tools string, home []string) error {
	s.bin, s.agent = s.dir+"-bin", s.dir+"-agent"
	if err := os.Mkdir(s.bin, 0o755); err != nil {
		return err
	}
	for name, program := range map[string]string{"sluice": sluice, "sbatch": tools, "squeue": tools, "scancel": tools, "scontrol": tools, "sinfo": tools, "sacct": tools} {
		if err := os.Symlink(program, filepath.Join(s.bin, name)); err != nil {
			return err
		}
	}
	ports, err := freePorts(3)
	if err != nil {
		return err
	}
	at := func(i int) string { return fmt.Sprintf("127.0.0.1:%d", ports[i]) }
	data := s.dir + "-server"
	s.env = append(home, "PATH="+s.bin+":/usr/bin:/bin", "SLUICE_ADDR="+at(0), "SLUICE_CACERT="+data+"/ca/ca.pem", "SLUICE_TOKEN_FILE="+data+"/admin-token")
	if s.controller, err = t.daemon(s.env, sluice, "server", "--bootstrap", "--data-dir", data, "--grpc", at(0), "--http", at(1), "--raft", at(2), "--log-level", "error"); err != nil {
		return err
	}
	policy := filepath.Join(t.dir, "policy.yaml")
	if err := os.WriteFile(policy, []byte(besidePolicy), 0o600); err != nil {
		return err
	}
	if err := eventually(ctx, func() error { _, err := s.call(ctx, "sluice", "policy", "apply", "-y", "-f", policy); return err }); err != nil {
		return err
	}
	token, err := s.call(ctx, "sluice", "token", "node", "n1")
	if err != nil {
		return err
	}
	agent := append(s.env, "SLUICE_JOIN_TOKEN="+strings.TrimSpace(token))
	if _, err := t.daemon(agent, sluice, "agent", "--node", "n1", "--site", "hall-1", "--servers", at(0), "--data-dir", s.agent, "--sim", "8xRTX 3080", "--log-level", "error"); err != nil {
		return err
	}
	return eventually(ctx, func() error {
		_, err := s.call(ctx, "sbatch", "--test-only", "--gres=gpu:8", "--wrap", "true")
		s.up = err == nil
		return err
	})
}

// daemon starts a process that ends with the comparison.
func (t *slurms) daemon(env []string, name string, args ...string) (pid int, err error) {
	log, err := os.Create(filepath.Join(t.dir, filepath.Base(name)+strconv.Itoa(len(t.daemons))+".log"))
	if err != nil {
		return 0, err
	}
	defer log.Close()
	cmd := exec.Command(name, args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = env, log, log
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	t.daemons = append(t.daemons, cmd)
	return cmd.Process.Pid, nil
}

// occupy starts a job that takes all GPUs and stays.
func (s *side) occupy(ctx context.Context) error {
	if _, err := s.call(ctx, "sbatch", "--parsable", "--gres=gpu:8", "--wrap", "sleep 36000"); err != nil {
		return err
	}
	return eventually(ctx, func() error {
		if out, err := s.call(ctx, "squeue", "-h", "-t", "R", "-o", "%i"); err != nil || strings.TrimSpace(out) == "" {
			return errors.Join(err, fmt.Errorf("%s: the job that takes all GPUs does not run", s.name))
		}
		return nil
	})
}

// fill submits arrays of jobs that wait for a GPU.
func (s *side) fill(ctx context.Context, jobs int) error {
	for left := jobs; left > 0; left -= 1000 {
		if _, err := s.call(ctx, "sbatch", "--parsable", "--gres=gpu:1", fmt.Sprintf("--array=0-%d", min(left, 1000)-1), "--wrap", "true"); err != nil {
			return err
		}
	}
	out, err := s.call(ctx, "squeue", "-h", "-r", "-t", "PD", "-o", "%i")
	if err != nil {
		return err
	}
	if s.waiting = strings.Fields(out); len(s.waiting) < jobs {
		return fmt.Errorf("%s: %d of %d jobs wait", s.name, len(s.waiting), jobs)
	}
	return nil
}

// empty cancels every job and waits until none is left.
func (s *side) empty(ctx context.Context) error {
	return eventually(ctx, func() error {
		s.call(ctx, "scancel", "--state=PENDING", "--user=root") // or they would start in the place of what ends
		s.call(ctx, "scancel", "--state=RUNNING", "--user=root")
		if left, err := s.call(ctx, "squeue", "-h"); err != nil || strings.TrimSpace(left) != "" {
			return errors.Join(err, fmt.Errorf("%s: jobs are left", s.name))
		}
		return nil
	})
}

// close ends what was started, the youngest first, and removes its files.
func (t *slurms) close() (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	for _, s := range t.sides() {
		if s.up {
			err = errors.Join(err, s.empty(ctx))
		}
	}
	for _, cmd := range slices.Backward(t.daemons) {
		cmd.Process.Signal(syscall.SIGTERM)
		late := time.AfterFunc(20*time.Second, func() { cmd.Process.Kill() })
		cmd.Wait()
		late.Stop()
	}
	for _, s := range t.sides() {
		if s.agent != "" { // what it has left running
			s.call(ctx, "sluice", "agent", "clear", "--data-dir", s.agent)
		}
	}
	return errors.Join(err, os.RemoveAll(t.dir))
}

func freePorts(n int) ([]int, error) {
	var out []int
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close() // all at the end, so that each is another
		out = append(out, l.Addr().(*net.TCPAddr).Port)
	}
	return out, nil
}

// eventually tries for two minutes.
func eventually(ctx context.Context, try func() error) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for {
		err := try()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(100 * time.Millisecond):
		}
	}
}
