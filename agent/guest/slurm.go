package guest

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// DrainReason marks a drain as Sluice's own. Sluice resumes no other.
const DrainReason = "sluice: not lent"

// slurm speaks to slurmctld through Slurm's clients.
type slurm struct {
	name                      string
	scontrol, squeue, scancel tool

	mu   sync.Mutex
	node *slurmNode // It is the node as last read.
}

func newSlurm(c Config) (*slurm, error) {
	env := []string{"SLURM_TIME_FORMAT=%s"}
	if c.File != "" {
		env = append(env, "SLURM_CONF="+c.File)
	}
	s := &slurm{name: c.Node}
	var err error
	if s.scontrol, err = findTool("scontrol", env...); err != nil {
		return nil, err
	}
	if s.squeue, err = findTool("squeue", env...); err != nil {
		return nil, err
	}
	s.scancel, err = findTool("scancel", env...)
	return s, err
}

// slurmNode is what `scontrol show node` prints.
type slurmNode struct {
	states, partitions, features []string
	gres, reason                 string
	cpus, memoryMB               int
}

var (
	nodeField  = regexp.MustCompile(`(?:^|\s)(\w+)=(\S*)`)
	nodeReason = regexp.MustCompile(`(?m)^\s*Reason=(.*?)(?: \[[^\[]*\])?$`)
)

func parseNode(text string) (*slurmNode, error) {
	fields := map[string]string{}
	for _, m := range slices.Backward(nodeField.FindAllStringSubmatch(text, -1)) { // Free text comes last, and must not win.
		fields[m[1]] = m[2]
	}
	if fields["State"] == "" {
		return nil, errors.New("scontrol shows no state of the node")
	}
	n := &slurmNode{
		states:     strings.Split(strings.ReplaceAll(fields["State"], "*", "+NOT_RESPONDING"), "+"),
		partitions: strings.Split(fields["Partitions"], ","),
		features:   strings.Split(fields["AvailableFeatures"], ","),
		gres:       fields["Gres"],
		cpus:       number(fields["CPUTot"]),
		memoryMB:   number(fields["RealMemory"]),
	}
	if m := nodeReason.FindStringSubmatch(text); m != nil {
		n.reason = m[1]
	}
	return n, nil
}

// number reads the digits at the start of a text.
func number(text string) int {
	n, _ := strconv.ParseInt(text[:len(text)-len(strings.TrimLeft(text, "0123456789"))], 10, 32) // Too many digits give the maximum.
	return int(n)
}

func (n *slurmNode) is(states ...string) bool {
	return slices.ContainsFunc(n.states, func(s string) bool { return slices.Contains(states, s) })
}

// closed reports whether the node stays without new jobs. A node that is only down may return by itself.
func (n *slurmNode) closed() bool { return n.is("DRAIN", "FAIL") }

// ours reports whether Sluice has drained the node. Slurm may append to the reason.
func (n *slurmNode) ours() bool { return strings.HasPrefix(n.reason, DrainReason) }

func (n *slurmNode) unavailable() string {
	switch {
	case (n.closed() || n.is("DOWN")) && !n.ours():
		return fmt.Sprintf("the node is %s: %s", strings.ToLower(strings.Join(n.states, "+")), n.reason)
	case n.is("NOT_RESPONDING", "INVALID_REG", "MAINTENANCE", "FUTURE"):
		return "the node is " + strings.ToLower(strings.Join(n.states, "+"))
	case !strings.Contains(n.gres, "gpu"):
		return "the node has no Gres=gpu"
	}
	return ""
}

func (s *slurm) readNode(ctx context.Context) (*slurmNode, error) {
	out, err := s.scontrol(ctx, "", "--all", "show", "node", s.name)
	if err != nil {
		return nil, fmt.Errorf("node %s: %w", s.name, err)
	}
	node, err := parseNode(string(out))
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.node = node
	return node, nil
}

func (s *slurm) jobs(ctx context.Context, filter ...string) ([]slurmJob, error) {
	out, err := s.squeue(ctx, "", append([]string{"--all", "--noheader", "--array", "--Format=" + jobFormat}, filter...)...)
	if err != nil {
		return nil, err
	}
	return parseJobs(string(out))
}

// Inspect implements Guest. Every job is work here, because Slurm need not keep a job from GPUs that it
// did not ask for.
func (s *slurm) Inspect(ctx context.Context) (Node, error) {
	node, err := s.readNode(ctx)
	if err != nil {
		return Node{}, err
	}
	jobs, err := s.jobs(ctx, "--nodelist="+s.name, "--states=RUNNING,SUSPENDED,COMPLETING,CONFIGURING,STOPPED")
	if err != nil {
		return Node{}, err
	}
	out := Node{Open: !node.closed(), Unavailable: node.unavailable()}
	for _, j := range jobs {
		out.Work = append(out.Work, Work{ID: j.id, Name: "job " + j.id, GPUs: j.gpusPerNode(), Leaving: j.state == "COMPLETING", Requeue: j.requeue})
	}
	return out, nil
}

// Queue implements Guest.
func (s *slurm) Queue(ctx context.Context, gpus int) (Queue, error) {
	jobs, err := s.jobs(ctx, "--states=PENDING")
	if err != nil {
		return Queue{}, err
	}
	s.mu.Lock()
	node := s.node
	s.mu.Unlock()
	if node == nil {
		if node, err = s.readNode(ctx); err != nil {
			return Queue{}, err
		}
	}
	var q Queue
	for _, j := range jobs {
		request := j.request(gpus)
		switch {
		case request.GPUs == 0 || request.GPUs > gpus || !j.waitsForNodes() || !node.holds(j):
		case node.admits(j, s.name):
			q.Fits = append(q.Fits, request)
		default:
			q.Elsewhere = true
		}
	}
	return q, nil
}

// Open implements Guest.
func (s *slurm) Open(ctx context.Context) error {
	node, err := s.readNode(ctx)
	if err != nil || !node.closed() {
		return err
	}
	if !node.ours() {
		return errors.New(node.unavailable())
	}
	_, err = s.scontrol(ctx, "", "update", "NodeName="+s.name, "State=RESUME")
	return err
}

// Close implements Guest. It keeps the reason of an administrator who has set the node down.
func (s *slurm) Close(ctx context.Context) error {
	node, err := s.readNode(ctx)
	if err != nil || node.closed() {
		return err
	}
	reason := DrainReason
	if node.is("DOWN") && node.reason != "" && !slices.Contains(outageReasons, node.reason) {
		reason = node.reason
	}
	_, err = s.scontrol(ctx, "", "update", "NodeName="+s.name, "State=DRAIN", "Reason="+reason)
	return err
}

// outageReasons are the reasons with which Slurm itself sets a node down after a fence or a reboot.
var outageReasons = []string{"Not responding", "Node unexpectedly rebooted"}

// Evict implements Guest. Slurm sends SIGTERM, and SIGKILL after its KillWait. It has no quicker way, so
// an urgent call only cancels the jobs that Slurm refuses to requeue.
func (s *slurm) Evict(ctx context.Context, work []Work, urgent bool) error {
	var errs []error
	for _, w := range work {
		if w.Leaving {
			continue
		}
		var err error
		if w.Requeue {
			_, err = s.scontrol(ctx, "", "requeue", w.ID)
		}
		if !w.Requeue || (err != nil && urgent) {
			// The filter spares a job that has moved to another node meanwhile.
			_, err = s.scancel(ctx, "", "--nodelist="+s.name, w.ID)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", w.Name, err))
		}
	}
	return errors.Join(errs...)
}

// Processes implements Guest. scontrol asks the node's slurmstepd processes, and fails if there are none.
func (s *slurm) Processes(ctx context.Context, _ []int) []int {
	out, _ := s.scontrol(ctx, "", "listpids")
	var pids []int
	for line := range strings.Lines(string(out)) {
		if pid := number(strings.TrimSpace(line)); pid > 0 {
			pids = append(pids, pid)
		}
	}
	return pids
}
