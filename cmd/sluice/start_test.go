package main

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"
)

// mostAtStart is how much a package of ours may allocate before the program begins. Every
// verb, shim and guard waits for that; large tables and patterns are made when they are used.
const mostAtStart = 1 << 20

func TestNothingLargeIsMadeAtStart(t *testing.T) {
	t.Parallel()
	cmd := exec.Command(os.Args[0], "-test.run=^$")
	cmd.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	packages := regexp.MustCompile(`(?m)^init (`+regexp.QuoteMeta("github.com/sluice-project/sluice/")+`\S+) .* (\d+) bytes`).FindAllStringSubmatch(string(out), -1)
	if len(packages) < 10 {
		t.Fatalf("%d packages in\n%s", len(packages), out)
	}
	for _, p := range packages {
		if n, _ := strconv.Atoi(p[2]); n > mostAtStart {
			t.Errorf("package %s allocates %d bytes before the program begins; %d are the most", p[1], n, mostAtStart)
		}
	}
}
