// Command summary turns the events of `go test -json` into a line for each package, the output of
// failed tests, and one line on what the run left out. It repeats that output at the end, where people
// look first. The exit code of go test is the verdict.
//
//	go test -json ./... | summary SKIPS_FILE "what else is left out"
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
)

const module = "github.com/sluice-project/sluice/"

type event struct{ Action, Package, Test, Output string }

type summary struct {
	out     io.Writer
	pending map[string][]string // the output of each package and test that has not ended
	passed  int
	failed  []string
	skipped []string // with their reasons
	reports []string // the output of each failure
}

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: summary SKIPS_FILE LEFT_OUT")
		os.Exit(2)
	}
	s := summarize(os.Stdin, os.Stdout)
	s.printVerdict()
	fmt.Printf("Left out: %d skipped tests (reasons in %s), %s.\n", len(s.skipped), os.Args[1], os.Args[2])
	if err := os.WriteFile(os.Args[1], []byte(strings.Join(s.skipped, "")), 0o644); err != nil {
		fmt.Fprintln(os.Stderr, "summary:", err)
		os.Exit(1)
	}
}

func summarize(events io.Reader, out io.Writer) *summary {
	s := &summary{out: out, pending: map[string][]string{}}
	lines := bufio.NewReader(events)
	for {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) == nil {
			s.add(e)
		} else {
			out.Write(line)
		}
		if err != nil {
			return s
		}
	}
}

func (s *summary) add(e event) {
	name := strings.TrimPrefix(e.Package, module) + " " + e.Test
	switch e.Action {
	case "build-output":
		s.report([]string{e.Output})
	case "output":
		if !strings.HasPrefix(e.Output, "=== ") && !strings.Contains(e.Output, "--- SKIP") {
			s.pending[name] = append(s.pending[name], e.Output)
		}
	case "pass", "skip", "fail":
		if e.Test == "" {
			s.endPackage(name, e.Action)
		} else {
			s.endTest(name, e.Action)
		}
		delete(s.pending, name)
	}
}

func (s *summary) endTest(name, result string) {
	switch result {
	case "pass":
		s.passed++
	case "skip":
		s.skipped = append(s.skipped, name+"\t"+s.lastLine(name)+"\n")
	case "fail":
		s.failed = append(s.failed, name)
		s.report(s.pending[name])
	}
}

func (s *summary) endPackage(name, result string) {
	switch result {
	case "pass":
		fmt.Fprintln(s.out, strings.Replace(s.lastLine(name), module, "", 1))
	case "fail":
		inPackage := func(test string) bool { return strings.HasPrefix(test, name) }
		// After a crash or a timeout, the cause is in the output of a test that never ended.
		for _, test := range slices.Backward(slices.Sorted(maps.Keys(s.pending))) {
			if inPackage(test) {
				s.report(s.pending[test])
			}
		}
		if !slices.ContainsFunc(s.failed, inPackage) {
			s.failed = append(s.failed, name)
		}
	}
}

// keptLines are repeated from each end of a long output. A crash has its cause at the start, and a log at the end.
const keptLines = 30

// report prints a failure's output, and keeps it for the verdict.
func (s *summary) report(lines []string) {
	fmt.Fprint(s.out, strings.Join(lines, ""))
	if omitted := len(lines) - 2*keptLines; omitted > 1 {
		gap := fmt.Sprintf("    ... %d more lines stand above ...\n", omitted)
		lines = slices.Concat(lines[:keptLines], []string{gap}, lines[len(lines)-keptLines:])
	}
	s.reports = append(s.reports, lines...)
}

func (s *summary) printVerdict() {
	if len(s.failed) > 0 {
		fmt.Fprintf(s.out, "\nThe failures' output again:\n%s\n", strings.Join(s.reports, ""))
	}
	for _, name := range s.failed {
		fmt.Fprintln(s.out, "FAILED", name)
	}
	fmt.Fprintf(s.out, "%d tests passed, %d failed.\n", s.passed, len(s.failed))
}

func (s *summary) lastLine(name string) string {
	lines := s.pending[name]
	if len(lines) == 0 {
		return ""
	}
	return strings.TrimSpace(lines[len(lines)-1])
}
