// Command mutate draws random mutants (deliberate one-line bugs) and reports those that the short tests miss.
//
//	go run ./test/tools/mutate [-range main..] [-n 40] [-seed 7] [PACKAGE ...]
//	go run ./test/tools/mutate -only FILE:LINE:COLUMN:KIND
//
// It exits with 1 if a mutant survives, and with 2 if it could not try them. DESIGN.md gives the reasons.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"strings"
	"syscall"

	"github.com/sluice-project/sluice/test/tools/mutate/mutant"
)

const (
	module        = "github.com/sluice-project/sluice/"
	switchPackage = module + "test/tools/mutate/mutant"
)

var (
	gitRange = flag.String("range", "", "mutate only the lines that these `commits` wrote, such as main.. (default: all lines)")
	count    = flag.Int("n", 40, "the number of mutants")
	seed     = flag.Uint64("seed", 0, "repeat the draw with this seed (default: a new one)")
	only     = flag.String("only", "", "repeat these `mutants` of a report, separated by commas")
	tests    = flag.String("tests", "./...", "run only the tests of these `packages`, separated by commas")
	jobs     = flag.Int("j", 2*runtime.NumCPU(), "the number of tests that run at once")
)

func main() {
	flag.Parse()
	missed, err := run()
	if err != nil {
		fmt.Fprintln(os.Stderr, "mutate:", err)
		os.Exit(2)
	}
	os.Exit(min(missed, 1))
}

func run() (missed int, err error) {
	if *count < 1 || *count > mutant.Max || *jobs < 1 {
		return 0, fmt.Errorf("-n must be from 1 to %d, and -j at least 1", mutant.Max)
	}
	drawn, err := choose(flag.Args())
	if err != nil {
		return 0, err
	}
	suites, err := listSuites(strings.Split(*tests, ","))
	if err != nil {
		return 0, err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	trials, err := tryAll(ctx, drawn, suites)
	if err != nil {
		return 0, err
	}
	return report(trials), nil
}

func choose(packages []string) ([]*mutation, error) {
	if *only != "" {
		return findNamed(strings.Split(*only, ","))
	}
	if len(packages) == 0 {
		packages = []string{"./..."}
	}
	all, err := listMutations(packages)
	if err == nil && *gitRange != "" {
		all, err = keepChanged(all, *gitRange)
	}
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, errors.New("the chosen lines hold nothing to mutate; name a wider range or other packages")
	}
	if *seed == 0 {
		*seed = 1 + rand.Uint64N(1e6)
	}
	drawn := draw(all, *count, *seed)
	fmt.Printf("seed %d draws %d of %d possible mutants\n", *seed, len(drawn), len(all))
	return drawn, nil
}

func report(trials []*trial) (missed int) {
	example := ""
	for _, t := range trials {
		if t.caught {
			continue
		}
		verdict := "UNREACHED"
		if t.reached {
			verdict = "SURVIVED"
		}
		fmt.Printf("%-9s %s  %s\n", verdict, t.name(), t)
		example = t.name()
		missed++
	}
	fmt.Printf("the short tests caught %d of %d mutants\n", len(trials)-missed, len(trials))
	if missed > 0 {
		fmt.Printf("repeat one: make mutate ONLY=%s\n", example)
	}
	return missed
}

func output(program string, args ...string) (string, error) {
	var messages strings.Builder
	cmd := exec.Command(program, args...)
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w: %s", program, args[0], err, strings.TrimSpace(messages.String()))
	}
	return string(out), nil
}
