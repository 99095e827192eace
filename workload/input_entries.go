package workload

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// An entry of Run.Data or Run.Results is NAME[@PIN][:PATH]. The server names the jobs of an array NAME/INDEX.

// maxPlainInputs is the MaxInputs of the releases that know neither paths nor arrays.
const maxPlainInputs = 16

// HasInputs reports whether the job reads from the store.
func (r *Run) HasInputs() bool { return len(r.Data)+len(r.Results) > 0 }

// HasPlainInputs reports whether a release without paths and arrays understands the job's inputs.
func (r *Run) HasPlainInputs() bool {
	placed := func(entry string) bool { return strings.ContainsAny(entry, ":/") }
	return len(r.Data)+len(r.Results) <= maxPlainInputs && !slices.ContainsFunc(r.Data, placed) && !slices.ContainsFunc(r.Results, placed)
}

// SplitInput returns an entry's name and pin. The pin is a version or a job, and may be empty.
func SplitInput(entry string) (name, pin string) {
	source, _, _ := strings.Cut(entry, ":")
	name, pin, _ = strings.Cut(source, "@")
	return name, pin
}

// InputPath returns an entry's clean path, or "" if it has none.
func InputPath(entry string) string {
	if _, at, placed := strings.Cut(entry, ":"); placed {
		return path.Clean(at)
	}
	return ""
}

// JoinInput returns a pinned entry. The path may be empty.
func JoinInput(name, pin, at string) string {
	if at == "" {
		return name + "@" + pin
	}
	return name + "@" + pin + ":" + at
}

// InputPaths returns the paths that the job has chosen, by the names of their inputs.
func (r *Run) InputPaths() map[string]string {
	paths := map[string]string{}
	for _, entry := range slices.Concat(r.Data, r.Results) {
		if at := InputPath(entry); at != "" {
			name, _ := SplitInput(entry)
			paths[name] = at
		}
	}
	return paths
}

func (r Run) checkInputs(bad func(path, format string, args ...any)) {
	if n := len(r.Data) + len(r.Results); n > MaxInputs {
		bad("run.data", "and run.results have %d entries, and may have %d", n, MaxInputs)
		return
	}
	var names, paths []string
	for i, entry := range slices.Concat(r.Data, r.Results) {
		field, isSet := fmt.Sprintf("run.data[%d]", i), i < len(r.Data)
		if !isSet {
			field = fmt.Sprintf("run.results[%d]", i-len(r.Data))
		}
		name, pin := SplitInput(entry)
		at, pinned := InputPath(entry), strings.HasPrefix(entry, name+"@")
		switch {
		case isSet && (!ValidName(name) || (pinned && len(pin) != VersionDigits)):
			bad(field, "%.80q names no data set: write NAME or NAME@VERSION, as sluice data list shows them", entry)
		case name == "" || (pinned && (!validResultName(name) || pin == "")):
			bad(field, "%.80q names no job: write JOB or FOLDER@JOB", entry)
		case overlapsAny(name, names):
			bad(field, "is the second input named %.80s: a job's results can get another name, as in other@JOB", name)
		case at != "":
			if fault := r.inputPathFault(at, paths); fault != "" {
				bad(field, "the path of %.80q %s", entry, fault)
			}
			paths = append(paths, at)
		}
		names = append(names, name)
	}
}

func validResultName(name string) bool {
	folder, index, ofArray := strings.Cut(name, "/")
	return ValidName(folder) && (!ofArray || ValidName(index))
}

// overlapsAny reports whether a clean path is one of some others, lies in one, or holds one.
func overlapsAny(name string, others []string) bool {
	return slices.ContainsFunc(others, func(other string) bool {
		return strings.HasPrefix(name+"/", other+"/") || strings.HasPrefix(other, name+"/")
	})
}

// containerPaths are the paths of a container that Sluice and the runtime fill.
var containerPaths = []string{"/dev", "/etc", "/proc", "/sys", JobDir}

// inputPathFault says in a clause why an input cannot lie at a clean path, or returns "".
func (r Run) inputPathFault(at string, taken []string) string {
	first, _, _ := strings.Cut(at, "/")
	switch {
	case first == "." || first == ".." || first == "~" || at == "/" || strings.ContainsAny(at, ":$\\\x00"):
		return "is no folder within the working directory: write NAME:./data"
	case r.Script != "":
		return "is not for a batch script: leave it out, and read $SLUICE_INPUTS/NAME"
	case path.IsAbs(at) && r.Image == "":
		return "is absolute, which needs a container image: write NAME:./data"
	case r.Workdir != "" && r.Image == "":
		return "would lie in run.workdir, which other jobs may share: leave out one of them"
	case overlapsAny(at, containerPaths):
		return "overlaps a folder that the container needs: choose another, such as /data"
	case overlapsAny(at, taken):
		return "overlaps that of another input: give each its own folder"
	}
	return ""
}
