package docs_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

const reasonsPage = manual + "reference/reasons.md"

// codesIn returns the sorted codes that the Go files of a folder declare. The pattern's group is the code.
func codesIn(t *testing.T, folder, pattern string) (codes []string) {
	t.Helper()
	declaration := regexp.MustCompile(pattern)
	files, err := filepath.Glob(filepath.Join("../..", folder, "*.go"))
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		for _, m := range declaration.FindAllStringSubmatch(read(t, file), -1) {
			codes = append(codes, m[1])
		}
	}
	if len(codes) == 0 {
		t.Fatalf("%s: got no match of %s (%v), want its codes", folder, pattern, err)
	}
	slices.Sort(codes)
	return codes
}

// TestReasonsPage holds the table of reasons to the program's own sentences. UPDATE=1 writes it anew.
func TestReasonsPage(t *testing.T) {
	var table strings.Builder
	table.WriteString("<!-- reasons -->\n| code | meaning |\n|---|---|\n")
	for _, code := range codesIn(t, "workload", `Code\w+ +Code = "(\w+)"`) {
		fmt.Fprintf(&table, "| `%s` | %s |\n", code, workload.Why(workload.Code(code)).Sentence(""))
	}
	want := table.String() + "<!-- end of reasons -->"
	page := read(t, reasonsPage)
	got := regexp.MustCompile(`(?s)<!-- reasons -->.*<!-- end of reasons -->`).FindString(page)
	if got == want {
		return
	}
	if got == "" || os.Getenv("UPDATE") == "" {
		t.Fatalf("%s: got\n%s\nwant\n%s\nrun make reference", reasonsPage, got, want)
	}
	if err := os.WriteFile(reasonsPage, []byte(strings.Replace(page, got, want, 1)), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestEveryTargetCodeIsInTheManual(t *testing.T) {
	page := read(t, reasonsPage)
	for _, folder := range []string{"scheduler/decision/decide", "scheduler/decision/planner"} {
		for _, code := range codesIn(t, folder, `Target\w+ += "([A-Z_]+)"`) {
			if !strings.Contains(page, "`"+code+"`") {
				t.Errorf("%s: got no row for %s, want one", reasonsPage, code)
			}
		}
	}
}
