package docs_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	pythonBlock = regexp.MustCompile("(?ms)^```python\n(.*?)^```$")
	exampleLink = regexp.MustCompile(`\]\((\.\./\.\./examples/[^)]+\.py)\)`)
)

// Every line of a Python block comes from the example that the page has linked last, in that
// file's order. Other tests run those files.
func TestRecipesComeFromExamples(t *testing.T) {
	checked := 0
	for _, name := range []string{"jobs/checkpointing.md", "reference/api.md"} {
		page := read(t, manual+name)
		for _, at := range pythonBlock.FindAllStringSubmatchIndex(page, -1) {
			linked := exampleLink.FindAllStringSubmatch(page[:at[0]], -1)
			if len(linked) == 0 {
				t.Fatalf("%s: a Python block follows no link to an example", name)
			}
			file := linked[len(linked)-1][1]
			rest := strings.Split(read(t, filepath.Join(manual, filepath.Dir(name), file)), "\n")
			for line := range strings.SplitSeq(page[at[2]:at[3]], "\n") {
				line, _, _ = strings.Cut(line, "  # ")
				if text := strings.TrimSpace(line); text == "" || text == "..." {
					continue
				}
				i := slices.Index(rest, line)
				if i < 0 {
					t.Fatalf("%s: %s lacks the line %q", name, filepath.Base(file), line)
				}
				rest = rest[i+1:]
			}
			checked++
		}
	}
	if checked < 4 {
		t.Errorf("checked %d blocks, want at least 4", checked)
	}
}
