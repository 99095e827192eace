package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sluice-project/sluice/test/tools/mutate/mutant"
)

// suite is the short tests of one package.
type suite struct {
	dir     string
	imports map[string]bool // direct and indirect
	program string          // empty until prepare has built it
	tests   []test          // the quickest first
}

// test is what a test did with all mutants off.
type test struct {
	name    string
	took    time.Duration
	reached map[string]bool // the numbers of mutants
}

// listSuites returns the packages that have tests. Those with few imports come first, as they are cheap.
func listSuites(patterns []string) ([]*suite, error) {
	const format = `{{if eq .Name "main"}}{{.ImportPath}} {{join .Deps " "}}{{end}}`
	out, err := output("go", append([]string{"list", "-test", "-f", format}, patterns...)...)
	if err != nil {
		return nil, err
	}
	var suites []*suite
	for line := range strings.Lines(strings.ReplaceAll(out, module, "")) {
		name, imports, _ := strings.Cut(line, " ")
		// The end-to-end tests build a program of their own, which has no mutants.
		if dir, isTest := strings.CutSuffix(name, ".test"); isTest && dir != "test/e2e" {
			suites = append(suites, &suite{dir: dir, imports: setOf(imports)})
		}
	}
	slices.SortStableFunc(suites, func(a, b *suite) int { return len(a.imports) - len(b.imports) })
	return suites, nil
}

// prepare builds the tests once, and runs each alone to learn which mutants it reaches.
func (s *suite) prepare(ctx context.Context, overlay string) error {
	if s.program != "" {
		return nil
	}
	s.program = filepath.Join(filepath.Dir(overlay), strings.ReplaceAll(s.dir, "/", "-")+".test")
	if _, err := output("go", "test", "-c", "-vet=off", "-ldflags=-s -w", "-overlay", overlay, "-o", s.program, "./"+s.dir); err != nil {
		return err
	}
	list, err := s.command(ctx, "-test.list=^(Test|Fuzz|Example)").Output()
	if err != nil {
		return fmt.Errorf("listing the tests of %s: %w", s.dir, err)
	}
	names := strings.Fields(string(list))
	s.tests = make([]test, len(names))
	var group errgroup.Group
	group.SetLimit(*jobs)
	for i, name := range names {
		group.Go(func() (err error) {
			s.tests[i], err = s.trace(ctx, name)
			return err
		})
	}
	err = group.Wait()
	slices.SortFunc(s.tests, func(a, b test) int { return cmp.Compare(a.took, b.took) })
	return err
}

func (s *suite) trace(ctx context.Context, name string) (test, error) {
	path := s.program + "." + name
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		return test{}, err
	}
	began := time.Now()
	if !s.passes(ctx, name, 10*time.Minute, mutant.TraceVariable+"="+path) {
		if ctx.Err() == nil {
			fmt.Printf("ignored   ./%s %s fails without a mutant\n", s.dir, name)
		}
		return test{}, ctx.Err()
	}
	numbers, err := os.ReadFile(path)
	return test{name, time.Since(began), setOf(string(numbers))}, err
}

// try runs the tests that reach a mutant, and returns the first that fails or hangs.
func (s *suite) try(ctx context.Context, m *mutation) (failed string, reached bool) {
	number := strconv.Itoa(m.number)
	on := mutant.ActiveVariable + "=" + number
	for _, t := range s.tests {
		if !t.reached[number] {
			continue
		}
		reached = true
		timeout := 5*time.Second + 5*t.took
		// A test must fail twice, so that a failure by chance catches nothing.
		if !s.passes(ctx, t.name, timeout, on) && !s.passes(ctx, t.name, 2*timeout, on) {
			return t.name, true
		}
	}
	return "", reached
}

func (s *suite) passes(ctx context.Context, name string, timeout time.Duration, variable string) bool {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cmd := s.command(ctx, "-test.short", "-test.failfast", "-test.parallel=8", "-test.run=^"+name+"$")
	cmd.Env = append(cmd.Env, variable)
	return cmd.Run() == nil
}

// limitMemory ends a mutant that appends forever, at 2 GiB.
const limitMemory = `ulimit -d 2097152; exec "$0" "$@"`

func (s *suite) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sh", append([]string{"-c", limitMemory, s.program}, args...)...)
	cmd.Dir = s.dir
	// Property tests draw the cases of make test, and neither shrink nor keep a failing one.
	cmd.Env = append(cmd.Environ(), "RAPID_SEED=1", "RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=1ms")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}
