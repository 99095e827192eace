package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

var (
	slurmCalls   = flag.Int("slurm-calls", 15, "times that the part slurm calls each command, on all sides in turn")
	slurmWaiting = flag.Int("slurm-waiting", 5000, "jobs that wait meanwhile")
	slurmLoop    = flag.Int("slurm-loop", 200, "jobs that a loop of sbatch hands in")
	slurmLinks   = flag.String("slurm-links", "sluice-slurm", "the program that links such as squeue lead to where both are installed: sluice-slurm or sluice")
)

// besideSlurm times the same commands of Debian's Slurm and of Sluice in turn, so that both
// have the machine as it is at that moment, and shows the ratio of each pair. "sluice alone"
// is a cluster whose folder of programs has no sluice-slurm.
func besideSlurm(sluice string) (out []row, err error) {
	if min(*slurmCalls, *slurmWaiting, *slurmLoop) < 1 {
		return nil, errors.New("-slurm-calls, -slurm-waiting and -slurm-loop are at least 1")
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
	defer cancel()
	t, err := startSlurms(ctx, sluice)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, t.close()) }()
	for _, part := range []func(context.Context) ([]row, error){t.starts, t.aroundAJob, t.commands} {
		rows, err := part(ctx)
		out = append(out, rows...)
		if err != nil {
			return out, err
		}
	}
	return out, nil
}

// starts measures idle clusters: one job at a time, then a loop whose jobs run meanwhile.
func (t *slurms) starts(ctx context.Context) ([]row, error) {
	begun, err := t.compare(ctx, "sbatch until the job's first command", t.sides(), startOfJob)
	if err != nil {
		return nil, err
	}
	var rates []string
	for _, s := range t.sides() {
		begin := time.Now()
		for range *slurmLoop {
			if _, err := s.call(ctx, smallJob...); err != nil {
				return []row{begun}, err
			}
		}
		rates = append(rates, fmt.Sprintf("%s %.1f", s.name, float64(*slurmLoop)/time.Since(begin).Seconds()))
		if err := s.empty(ctx); err != nil { // or its jobs would slow the next side
			return []row{begun}, err
		}
	}
	return []row{begun, {"sbatch in a loop, a second", *slurmLoop, strings.Join(rates, ", ")}}, nil
}

var smallJob = []string{"sbatch", "--parsable", "--gres=gpu:1", "--wrap", "true"}

// aroundAJob gives each side a job that takes all GPUs and stays, and reads the memory of
// Sluice's processes around it.
func (t *slurms) aroundAJob(ctx context.Context) ([]row, error) {
	for _, s := range t.sides() {
		if err := s.occupy(ctx); err != nil {
			return nil, err
		}
	}
	time.Sleep(shimsSettle)
	all := processes()
	var shims, keepers []string
	for _, s := range []*side{t.sluice, t.alone} {
		shim, keeper := shimAndKeeper(all, s.agent)
		if keeper == 0 {
			return nil, fmt.Errorf("%s: no keeper below a shim was found", s.name)
		}
		told := func(pid int) string {
			_, dirty := rollup(pid)
			return s.name + " " + mib(dirty)
		}
		shims, keepers = append(shims, told(shim)), append(keepers, told(keeper))
	}
	return []row{{"shim of a job, Private_Dirty", 1, strings.Join(shims, ", ")}, {"keeper of a script, Private_Dirty", 1, strings.Join(keepers, ", ")}}, nil
}

// shimAndKeeper finds a keeper that descends from a shim of the agent with that data directory.
func shimAndKeeper(all map[int]process, agent string) (shim, keeper int) {
	for pid, p := range all {
		if !p.isKeeper() {
			continue
		}
		for up := p.parent; up != 0; up = all[up].parent {
			if all[up].isShim(agent) {
				return up, pid
			}
		}
	}
	return 0, 0
}

// commands times each tool while jobs wait behind the one that takes all GPUs.
func (t *slurms) commands(ctx context.Context) (out []row, err error) {
	both, ours := []*side{t.sluice, t.slurm}, []*side{t.sluice}
	for _, s := range both {
		if err := s.fill(ctx, *slurmWaiting); err != nil {
			return nil, err
		}
	}
	waiting := fmt.Sprintf(", %d waiting", *slurmWaiting)
	for _, c := range []struct {
		args  []string // ID stands for a job that waits
		sides []*side
	}{
		{[]string{"squeue", "--version"}, both},
		{[]string{"squeue"}, both},
		{[]string{"squeue", "-h", "-j", "ID"}, both},
		{[]string{"scontrol", "show", "job", "ID"}, both},
		{[]string{"sinfo"}, both},
		{[]string{"sacct"}, ours}, // Slurm's needs a database
		{[]string{"sacct", "-j", "ID"}, ours},
		{[]string{"sluice", "job", "list"}, ours},
		{[]string{"sluice", "status"}, ours},
		{smallJob, both},
		{[]string{"scancel", "ID"}, both},
	} {
		r, err := t.compare(ctx, strings.Join(c.args, " ")+waiting, c.sides, func(ctx context.Context, s *side) (time.Duration, error) {
			args := slices.Clone(c.args)
			if i := slices.Index(args, "ID"); i >= 0 {
				args[i] = s.job()
			}
			begin := time.Now()
			_, err := s.call(ctx, args...)
			return time.Since(begin), err
		})
		if err != nil {
			return out, err
		}
		out = append(out, r)
	}
	_, server := rollup(t.sluice.controller)
	_, theirs := rollup(t.slurm.controller)
	return append(out, row{"controller, Private_Dirty" + waiting, 1, fmt.Sprintf("Sluice %s, Slurm %s", mib(server), mib(theirs))}), nil
}

// compare measures the sides in turn, each first as often as the others, and shows medians.
func (t *slurms) compare(ctx context.Context, what string, sides []*side, measure func(context.Context, *side) (time.Duration, error)) (row, error) {
	n := *slurmCalls
	took := map[*side][]time.Duration{}
	var ratios []float64
	for i := range n {
		for k := range sides {
			s := sides[(i+k)%len(sides)]
			d, err := measure(ctx, s)
			if err != nil {
				return row{}, fmt.Errorf("%s, %s: %w", what, s.name, err)
			}
			took[s] = append(took[s], d)
		}
		if slices.Contains(sides, t.slurm) {
			ratios = append(ratios, float64(took[t.sluice][i])/float64(took[t.slurm][i]))
		}
	}
	var medians []string
	for _, s := range sides {
		slices.Sort(took[s])
		medians = append(medians, s.name+" "+millis(took[s][n/2]))
	}
	figures := strings.Join(medians, ", ")
	if ratios != nil {
		slices.Sort(ratios)
		figures += fmt.Sprintf("  (%.2f times Slurm's)", ratios[n/2])
	}
	return row{what, n, figures}, nil
}

// startOfJob is how long after the call the first command of a job runs, by that
// command's own clock.
func startOfJob(ctx context.Context, s *side) (time.Duration, error) {
	file := filepath.Join(s.dir, "began")
	if err := os.RemoveAll(file); err != nil {
		return 0, err
	}
	begin := time.Now()
	if _, err := s.call(ctx, "sbatch", "--parsable", "--gres=gpu:1", "--wrap", "date +%s.%N > "+file+".new && mv "+file+".new "+file); err != nil {
		return 0, err
	}
	for {
		text, err := os.ReadFile(file)
		if err == nil {
			var at float64
			if _, err := fmt.Sscanf(strings.TrimSpace(string(text)), "%f", &at); err != nil {
				return 0, err
			}
			return time.UnixMicro(int64(at * 1e6)).Sub(begin), nil
		}
		select {
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-time.After(10 * time.Millisecond):
		}
	}
}
