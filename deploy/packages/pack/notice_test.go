package main

import (
	"os"
	"regexp"
	"slices"
	"testing"
)

// namesIn returns the first group of each line of a file that matches pattern.
func namesIn(t *testing.T, file, pattern string) (names []string) {
	t.Helper()
	text, err := os.ReadFile("../../../" + file)
	if err != nil {
		t.Fatal(err)
	}
	for _, match := range regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(string(text), -1) {
		names = append(names, match[1])
	}
	if len(names) == 0 {
		t.Fatalf("%s: got no names, want lines that match %s", file, pattern)
	}
	return names
}

// go.mod names the modules of every platform, while `go list` would have to download some of them.
func TestNoticeNamesEveryDependency(t *testing.T) {
	modules := namesIn(t, "go.mod", `^(?:\t|require )(\S+) v\d`)
	bundled := namesIn(t, "scheduler/web/dist/licenses.txt", `^(\S+) \d+\.\d+\.\S+, `)
	used := slices.Concat(modules, bundled)
	named := namesIn(t, "NOTICE", `^  (\S+) \(.+\)$`)
	for _, name := range used {
		if !slices.Contains(named, name) {
			t.Errorf("NOTICE: got no line for %s, want %q", name, "  "+name+" (ITS LICENCE)")
		}
	}
	for _, name := range named {
		if !slices.Contains(used, name) {
			t.Errorf("NOTICE: got a line for %s, want none, as Sluice does not use it", name)
		}
	}
}
