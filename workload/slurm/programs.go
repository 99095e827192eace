package slurm

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Programs turns the file of srun --multi-prog into a shell script that runs the
// program of the task it is started as: each line has tasks, such as 0, 1-3 or *,
// and a command in which %t is the task and %o its place among those of the line.
func Programs(file, text string) (string, error) {
	var b, rest strings.Builder
	b.WriteString("case $SLURM_PROCID in\n")
	for i, line := range strings.Split(strings.ReplaceAll(text, "\\\n", " "), "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		bad := func(why string) error {
			return workload.Errorf(workload.Invalid, "%s:%d: %s", file, i+1, why).Hint("write task numbers and a command on each line: 1-3 python worker.py %%t")
		}
		end := strings.IndexAny(line, " \t")
		if end < 0 {
			return "", bad("has no command")
		}
		which, command := line[:end], strings.TrimSpace(line[end:])
		if which == "*" {
			fmt.Fprintf(&rest, "*) exec %s;;\n", strings.NewReplacer("%t", "$SLURM_PROCID", "%o", "$SLURM_PROCID").Replace(command))
			continue
		}
		tasks, err := parseArray(which)
		if err != nil {
			return "", bad(fmt.Sprintf("%q names no tasks", which))
		}
		for place, task := range tasks.Indices {
			fmt.Fprintf(&b, "%d) exec %s;;\n", task, strings.NewReplacer("%t", strconv.Itoa(task), "%o", strconv.Itoa(place)).Replace(command))
		}
	}
	if rest.Len() == 0 {
		fmt.Fprintf(&rest, "*) echo \"srun: error: task $SLURM_PROCID has no line in the file of --multi-prog\" >&2; exit 1;;\n")
	}
	return b.String() + rest.String() + "esac\n", nil
}
