// Package slurm reads which of a node's GPUs Slurm has allocated. It changes nothing in Slurm.
package slurm

import (
	"context"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/fill"
	"github.com/sluice-project/sluice/agent/guest"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/cuda"
	"github.com/sluice-project/sluice/workload/pace"
)

const (
	// DefaultPoll is the default of Config.Poll. The Prolog covers the starts in between.
	DefaultPoll = 5 * time.Second
	// MaxPoll leaves a slow reading the time to arrive within fill.MaxAge.
	MaxPoll = fill.MaxAge / 2
	// prologEvery is how often the source checks that the Prolog makes miners yield.
	prologEvery = 30 * time.Second
	// maxTries is how often one reading asks until node and jobs agree.
	maxTries = 3
)

// Config says how the agent reaches Slurm.
type Config struct {
	Node string
	File string // It names a slurm.conf in an unusual place.
	Poll time.Duration
	GPUs []string // See fill.Gres.Order.
	// Prolog says that the Prolog makes miners yield, although its own text does not show that.
	Prolog bool
}

// Source implements fill.Source.
type Source struct {
	config           Config
	scontrol, squeue guest.Tool

	gpus          map[run][]string // It has the GPUs of the jobs that were looked up.
	prolog        bool
	prologChecked time.Time
}

// run is one start of a job. A requeued job keeps its id, and may get other GPUs.
type run struct{ id, started string }

// New finds Slurm's tools.
func New(config Config) (*Source, error) {
	env := []string{"SLURM_TIME_FORMAT=%s", "SLURM_BITSTR_LEN=0"}
	if config.File != "" {
		env = append(env, "SLURM_CONF="+config.File)
	}
	s := &Source{config: config}
	var err error
	if s.scontrol, err = guest.FindTool("scontrol", env...); err != nil {
		return nil, err
	}
	s.squeue, err = guest.FindTool("squeue", env...)
	return s, err
}

// Run implements fill.Source.
func (s *Source) Run(ctx context.Context, host fill.Host) {
	for released := false; ctx.Err() == nil; pace.Sleep(ctx, s.config.Poll) {
		a, err := s.read(ctx)
		if err != nil {
			a.ReleaseDriver = released // A maintenance may stop Slurm too.
			a.Err = workload.Errorf(workload.Unavailable, "node %s: %w", s.config.Node, err).
				Hint("check slurmctld, and the agent's --fill-node and --fill-slurm-conf")
		}
		released = a.ReleaseDriver
		host.Report(a)
	}
}

func (s *Source) read(ctx context.Context) (fill.Allocation, error) {
	a := fill.Allocation{Began: time.Now()}
	n, work, err := s.readNode(ctx)
	if err != nil {
		return a, err
	}
	a.Work = work
	a.Closed, a.Capacity, a.Gres = n.closed, n.gres.Count, n.gres
	a.Gres.Order = s.config.GPUs
	a.ReleaseDriver = n.closed != "" && len(a.Work) == 0
	if err := s.checkProlog(ctx); err != nil {
		return a, err
	}
	a.Fault = s.fault(n)
	return a, nil
}

func (s *Source) checkProlog(ctx context.Context) (err error) {
	if s.config.Prolog || time.Since(s.prologChecked) < prologEvery {
		return nil
	}
	if s.prolog, err = guest.PrologYields(ctx, s.scontrol); err == nil {
		s.prologChecked = time.Now()
	}
	return err
}

func (s *Source) fault(n node) error {
	switch {
	case n.gres.Count == 0:
		return workload.Errorf(workload.Invalid, "the node has no Gres=gpu, so any job may use its GPUs").Hint("add Gres=gpu:N to it in slurm.conf")
	case !s.prolog && !s.config.Prolog:
		return workload.Errorf(workload.Invalid, "the Prolog does not run sluice agent yield").
			Hint("add that line, or start the agent with --fill-slurm-prolog if the Prolog runs it through another script")
	}
	return nil
}

// readNode returns the node and its work. If the jobs do not explain the node's count of used GPUs, one has ended in
// between, or Slurm hides it.
func (s *Source) readNode(ctx context.Context) (n node, work []fill.Work, err error) {
	for range maxTries {
		out, err := s.scontrol(ctx, "", "--all", "--details", "show", "node", s.config.Node)
		if err != nil {
			return n, nil, err
		}
		if n, err = parseNode(string(out)); err != nil {
			return n, nil, err
		}
		if work, err = s.work(ctx, n); err != nil || countGPUs(work) >= n.used {
			return n, work, err
		}
	}
	return n, append(work, fill.Work{Name: "a job", GPUs: []string{"gpu"}}), nil
}

func countGPUs(work []fill.Work) (count int) {
	for _, w := range work {
		count += len(w.GPUs)
	}
	return count
}

// work lists the jobs that have GPUs. A job that is ending keeps them, although Slurm has freed them.
func (s *Source) work(ctx context.Context, n node) (work []fill.Work, err error) {
	if n.used == 0 && len(s.gpus) == 0 {
		return nil, nil
	}
	out, err := s.squeue(ctx, "", "--all", "--noheader", "--nodelist="+s.config.Node,
		"--states=RUNNING,SUSPENDED,COMPLETING,CONFIGURING,STOPPED", "--format=%A %S %T %i")
	if err != nil {
		return nil, err
	}
	jobs, err := parseJobs(string(out))
	if err != nil {
		return nil, err
	}
	known := map[run][]string{}
	for _, j := range jobs {
		gpus, looked := s.known(j)
		if !looked {
			out, err := s.scontrol(ctx, "", "--all", "--details", "show", "job", j.id)
			if err != nil {
				return nil, err
			}
			gpus = jobGPUs(string(out), j.id, s.config.Node)
		}
		known[j.run] = gpus
		if len(gpus) > 0 {
			work = append(work, fill.Work{Name: "job " + j.name, GPUs: gpus})
		}
	}
	s.gpus = known
	if len(work)+n.used == 0 {
		s.gpus = nil // The next reading needs no jobs.
	}
	return work, nil
}

// known returns the GPUs of a job that was looked up. A requeue clears the start of a job that is still ending.
func (s *Source) known(j job) ([]string, bool) {
	for r, gpus := range s.gpus { // A job has one entry, so the order does not matter.
		if r == j.run || (j.ending && r.id == j.id) {
			return gpus, true
		}
	}
	return nil, false
}

// PrologGPUs names the GPUs of the job whose Prolog has this environment.
func PrologGPUs(env func(string) string, gres fill.Gres) []string {
	list := strings.TrimSpace(env("SLURM_JOB_GPUS"))
	switch {
	case list != "":
		return numbers(list)
	case gres.Shared || gres.Count == 0 || env(cuda.VarVisible) != "":
		return []string{fill.AllGPUs}
	}
	return nil
}
