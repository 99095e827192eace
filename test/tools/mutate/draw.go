package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// listMutations returns every possible mutation of the packages, without test support.
func listMutations(patterns []string) ([]*mutation, error) {
	const files = `{{range .GoFiles}}{{$.ImportPath}}/{{.}} {{end}}`
	out, err := output("go", append([]string{"list", "-f", files}, patterns...)...)
	if err != nil {
		return nil, err
	}
	var all []*mutation
	for _, name := range strings.Fields(out) {
		path := strings.TrimPrefix(name, module)
		if isTestSupport(path) {
			continue
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("%w; run this command in the repository's root", err)
		}
		file, err := parseFile(path, string(text))
		if err != nil {
			return nil, err
		}
		all = append(all, file.mutations...)
	}
	return all, nil
}

// findNamed returns the mutations that an earlier report has named.
func findNamed(names []string) ([]*mutation, error) {
	var packages []string
	for _, name := range names {
		packages = append(packages, "./"+filepath.Dir(name))
	}
	all, err := listMutations(packages)
	if err != nil {
		return nil, err
	}
	byName := map[string]*mutation{}
	for _, m := range all {
		byName[m.name()] = m
	}
	var found []*mutation
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if byName[name] == nil {
			return nil, fmt.Errorf("-only %s names no mutant; copy FILE:LINE:COLUMN:KIND from a report on the same source", name)
		}
		found = append(found, byName[name])
	}
	return found, nil
}

// keepChanged returns the mutations of the lines that a range of commits has written.
// An open range, such as "main..", includes the uncommitted lines of tracked files.
func keepChanged(all []*mutation, gitRange string) ([]*mutation, error) {
	base, end, _ := strings.Cut(gitRange, "..")
	commits, err := output("git", "rev-list", base+".."+end, "--")
	if err != nil {
		return nil, err
	}
	inRange := setOf(commits)
	inRange[strings.Repeat("0", 40)] = end == ""
	paths, err := output("git", "diff", "--name-only", "--no-renames", base, "--")
	if err != nil {
		return nil, err
	}
	changed := setOf(paths)
	blames := map[string][]string{}
	var kept []*mutation
	for _, m := range all {
		path := m.file.path
		if !changed[path] {
			continue
		}
		if blames[path] == nil {
			blame, err := output("git", "blame", "-ls", "^"+base, "--", path)
			if err != nil {
				return nil, err
			}
			blames[path] = strings.Split(blame, "\n")
		}
		if commit, _, _ := strings.Cut(blames[path][m.position.Line-1], " "); inRange[commit] {
			kept = append(kept, m)
		}
	}
	return kept, nil
}

func setOf(words string) map[string]bool {
	set := map[string]bool{}
	for _, word := range strings.Fields(words) {
		set[word] = true
	}
	return set
}

// draw picks up to n lines with equal chances, and one mutation of each.
func draw(all []*mutation, n int, seed uint64) []*mutation {
	var lines []string
	byLine := map[string][]*mutation{}
	for _, m := range all {
		line := fmt.Sprint(m.file.path, ":", m.position.Line)
		if byLine[line] == nil {
			lines = append(lines, line)
		}
		byLine[line] = append(byLine[line], m)
	}
	random := rand.New(rand.NewPCG(seed, 0))
	picked := random.Perm(len(lines))[:min(n, len(lines))]
	slices.Sort(picked)
	var drawn []*mutation
	for _, i := range picked {
		choices := byLine[lines[i]]
		drawn = append(drawn, choices[random.IntN(len(choices))])
	}
	return drawn
}

// isTestSupport matches the folder test and packages such as configtest. Go lists testdata only on request.
func isTestSupport(path string) bool {
	return strings.Contains(path, "test/") && !strings.Contains(path, "testdata/")
}
