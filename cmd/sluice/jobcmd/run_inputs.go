package jobcmd

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/code"
)

// withoutCovered leaves out of a snapshot what an input would cover. That is usually the folder from which the set came.
func withoutCovered(notes io.Writer, files []code.File, run workload.Run) []code.File {
	for _, at := range slices.Sorted(maps.Values(run.InputPaths())) {
		before := len(files)
		files = slices.DeleteFunc(files, func(f code.File) bool { return strings.HasPrefix(f.Name+"/", at+"/") })
		if len(files) < before {
			fmt.Fprintf(notes, "the snapshot leaves out %s, where the job gets an input\n", cli.Clean(at))
		}
	}
	return files
}

// warnOfUnexpandedInputs looks for an argument or a variable that is a path below $SLUICE_INPUTS, and no line for a shell.
func warnOfUnexpandedInputs(notes io.Writer, words []string) {
	for i, word := range words {
		forShell := strings.ContainsAny(word, " \n;") || (i > 0 && words[i-1] == "-c")
		if !forShell && (strings.Contains(word, "$SLUICE_INPUTS") || strings.Contains(word, "${SLUICE_INPUTS}")) {
			fmt.Fprintf(notes, "warning: no shell expands %s; give the input a path, as in --data NAME:./data\n", cli.Clean(word))
			return
		}
	}
}
