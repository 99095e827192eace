package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/testenv"
)

// Where there is no C compiler the program builds as well. All of it is found without
// cgo, and what cgo makes different is compiled; the rest is the same either way.
func TestBuildsWithoutCgo(t *testing.T) {
	testenv.LongOnly(t, "compiles a part of the program again")
	t.Parallel()
	run := func(cgo string, args ...string) string {
		t.Helper()
		cmd := exec.Command("go", args...)
		cmd.Env = append(os.Environ(), "CGO_ENABLED="+cgo)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("CGO_ENABLED=%s go %s: %v\n%s", cgo, strings.Join(args, " "), err, out)
		}
		return string(out)
	}
	list := func(cgo string) map[string]string {
		files := map[string]string{}
		for line := range strings.Lines(run(cgo, "list", "-deps", "-f", "{{if .Module}}{{.ImportPath}} {{.GoFiles}} {{.CgoFiles}}{{end}}", ".")) {
			name, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
			files[name] = rest
		}
		return files
	}
	with, without := list("1"), list("0")
	build := []string{"build"}
	for name, files := range without {
		if with[name] != files {
			build = append(build, name)
		}
	}
	if len(build) < 2 || len(build) > 6 || len(without) < 100 {
		t.Fatalf("of %d packages cgo changes %v", len(without), build[1:])
	}
	run("0", build...)
}
