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
	"time"

	"github.com/sluice-project/sluice/workload"
)

// DrainReason marks the drain with which earlier releases closed a node. Sluice resumes no other.
const DrainReason = "sluice: not lent"

// reservationPrefix begins the name of the reservation that closes a node. A drain would hide those of
// health checks, because Slurm keeps the first reason.
const reservationPrefix = "sluice-"

// slurm speaks to slurmctld through Slurm's clients.
type slurm struct {
	name                      string
	scontrol, squeue, scancel Tool

	mu   sync.Mutex
	node *slurmNode // It is the node as last read.
}

func newSlurm(c Config) (*slurm, error) {
	env := []string{"SLURM_TIME_FORMAT=%s", "SLURM_BITSTR_LEN=0"} // The second keeps an array's tasks from being cut off.
	if c.File != "" {
		env = append(env, "SLURM_CONF="+c.File)
	}
	s := &slurm{name: c.Node}
	var err error
	if s.scontrol, err = FindTool("scontrol", env...); err != nil {
		return nil, err
	}
	if s.squeue, err = FindTool("squeue", env...); err != nil {
		return nil, err
	}
	s.scancel, err = FindTool("scancel", env...)
	return s, err
}

// slurmNode is what `scontrol show node` prints.
type slurmNode struct {
	states, partitions, features []string
	gres, reason                 string
	cpus, memoryMB               int
	// reserved says that Sluice's reservation exists, and closed that it holds the node now.
	reserved, closed bool
	// maintenance names somebody else's reservation that holds the node for maintenance.
	maintenance string
}

var (
	nodeField  = regexp.MustCompile(`(?:^|\s)(\w+)=(\S*)`)
	nodeReason = regexp.MustCompile(`(?m)^\s*Reason=(.*?)(?: \[[^\[]*\])?$`)
)

// SlurmFields reads the pairs KEY=VALUE that scontrol prints.
func SlurmFields(text string) map[string]string {
	fields := map[string]string{}
	for _, m := range slices.Backward(nodeField.FindAllStringSubmatch(text, -1)) { // Free text comes last, and must not win.
		fields[m[1]] = m[2]
	}
	return fields
}

func parseNode(text string) (*slurmNode, error) {
	fields := SlurmFields(text)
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

// outdated reports whether an earlier release has drained the node. Slurm may append to the reason.
func (n *slurmNode) outdated() bool { return n.is("DRAIN") && strings.HasPrefix(n.reason, DrainReason) }

// noteReservations reads what `scontrol --oneliner show reservation` prints.
func (n *slurmNode) noteReservations(text, name string) {
	for line := range strings.Lines(text) {
		r := SlurmFields(line)
		holds := r["State"] == "ACTIVE" && ListsHost(r["Nodes"], name)
		switch {
		case r["ReservationName"] == reservationPrefix+name:
			n.reserved, n.closed = true, holds
		case holds && slices.Contains(strings.Split(r["Flags"], ","), "MAINT"):
			n.maintenance = r["ReservationName"]
		}
	}
}

func (n *slurmNode) unavailable() string {
	switch {
	case n.is("DRAIN", "FAIL", "DOWN") && !n.outdated():
		return fmt.Sprintf("the node is %s: %s", strings.ToLower(strings.Join(n.states, "+")), n.reason)
	case n.is("NOT_RESPONDING", "INVALID_REG", "FUTURE"):
		return "the node is " + strings.ToLower(strings.Join(n.states, "+"))
	case n.maintenance != "":
		return "the node is reserved for maintenance: " + n.maintenance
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
	if out, err = s.scontrol(ctx, "", "--oneliner", "show", "reservation"); err != nil {
		return nil, err
	}
	node.noteReservations(string(out), s.name)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.node = node
	return node, nil
}

func (s *slurm) jobs(ctx context.Context, filter ...string) ([]slurmJob, error) {
	out, err := s.squeue(ctx, "", append([]string{"--all", "--noheader", "--Format=" + jobFormat}, filter...)...)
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
	jobs, err := s.jobs(ctx, "--array", "--nodelist="+s.name, "--states=RUNNING,SUSPENDED,COMPLETING,CONFIGURING,STOPPED")
	if err != nil {
		return Node{}, err
	}
	out := Node{Open: !node.closed && !node.outdated(), Outdated: node.outdated(), Unavailable: node.unavailable()}
	for _, j := range jobs {
		w := Work{ID: j.id, Name: "job " + j.id, GPUs: j.gpusPerNode(), Leaving: j.state == "COMPLETING", Requeue: j.requeue}
		if j.started > 0 {
			w.Started = time.Unix(j.started, 0)
		}
		out.Work = append(out.Work, w)
	}
	return out, nil
}

// Queue implements Guest.
func (s *slurm) Queue(ctx context.Context, gpus int) ([]workload.GuestRequest, error) {
	jobs, err := s.jobs(ctx, "--states=PENDING")
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	node := s.node
	s.mu.Unlock()
	if node == nil {
		if node, err = s.readNode(ctx); err != nil {
			return nil, err
		}
	}
	var fits []workload.GuestRequest
	for _, j := range jobs {
		request := j.request(gpus)
		if request.GPUs > gpus || !j.waitsForNodes() || !node.holds(j) || !node.admits(j, s.name) {
			continue
		}
		for _, request.ID = range startableTasks(j.id) {
			fits = append(fits, request)
		}
	}
	return fits, nil
}

// Open implements Guest.
func (s *slurm) Open(ctx context.Context) error {
	node, err := s.readNode(ctx)
	if err == nil && node.reserved {
		err = s.unreserve(ctx)
	}
	if err == nil && node.outdated() {
		err = s.resume(ctx)
	}
	return err
}

// Close implements Guest. With MAINT the reservation may overlap others, and keeps their jobs away too.
func (s *slurm) Close(ctx context.Context) error {
	node, err := s.readNode(ctx)
	if err == nil && node.reserved && !node.closed { // It has run out, or somebody has changed it.
		err = s.unreserve(ctx)
	}
	if err == nil && !node.closed {
		_, err = s.scontrol(ctx, "", "create", "reservation", "ReservationName="+reservationPrefix+s.name, "Nodes="+s.name,
			"StartTime=now", "Duration=infinite", "Users=root", "Flags=MAINT,IGNORE_JOBS")
	}
	if err == nil && node.outdated() {
		err = s.resume(ctx)
	}
	return err
}

func (s *slurm) unreserve(ctx context.Context) error {
	_, err := s.scontrol(ctx, "", "delete", "ReservationName="+reservationPrefix+s.name)
	return err
}

func (s *slurm) resume(ctx context.Context) error {
	_, err := s.scontrol(ctx, "", "update", "NodeName="+s.name, "State=RESUME")
	return err
}

// Recover implements Guest. Slurm takes a job that the fence has killed for failed, and sets a node down whose
// daemon was stopped for long.
func (s *slurm) Recover(ctx context.Context, killed []string) error {
	node, err := s.readNode(ctx)
	if err == nil && node.is("DOWN") && !node.is("DRAIN", "FAIL") && node.reason == "Not responding" {
		err = s.resume(ctx)
	}
	if err != nil || len(killed) == 0 {
		return err
	}
	failed, err := s.jobs(ctx, "--array", "--states=FAILED")
	for _, j := range failed {
		if slices.Contains(killed, j.id) {
			_, refusal := s.scontrol(ctx, "", "requeue", j.id)
			err = errors.Join(err, refusal)
		}
	}
	return err
}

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
