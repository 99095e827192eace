package released

import (
	"embed"
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"
)

//go:embed users
var users embed.FS

// CountingJob saves step 100 in its first attempt, 200 in its second, and prints where each attempt begins.
//
//go:embed users/count.yaml
var CountingJob string

// Script is what a user of a release runs. It needs sluice and curl in PATH, the variables that reach the
// cluster, and in DATA a directory of the agent's account.
type Script struct {
	Name, Role, Text string
}

// Scripts returns the scripts that work with the release. A file's name begins with its role, and its first
// line lists its releases.
func (r Release) Scripts(t *testing.T) (scripts []Script) {
	t.Helper()
	files, err := fs.Glob(users, "users/*.sh")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		text, err := users.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		first, _, _ := strings.Cut(string(text), "\n")
		role, _, _ := strings.Cut(path.Base(file), "-")
		if slices.Contains(strings.Fields(first), r.Commit) {
			scripts = append(scripts, Script{Name: path.Base(file), Role: role, Text: string(text)})
		}
	}
	if len(scripts) == 0 {
		t.Fatalf("no script in test/released/users names the release %s", r.Commit)
	}
	return scripts
}
