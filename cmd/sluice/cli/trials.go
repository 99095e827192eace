package cli

import (
	"fmt"
	"io"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

// MaxTrials is for how many waiting jobs one command asks whether they start, as each answer takes several decisions.
// Jobs that stop others do not count.
const MaxTrials = 10

// ReportStart passes on the server's answer that a changed job starts now, which names the jobs that it stops.
func ReportStart(w io.Writer, j *sluicev1.Job) {
	if trial := j.GetTrial(); trial.GetStarts() {
		fmt.Fprintf(w, "job %s: %s\n", JobRef(j), Clean(trial.GetVerdict()))
	}
}
