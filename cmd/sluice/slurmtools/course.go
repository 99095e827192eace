package slurmtools

import (
	"context"
	"fmt"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// suspend stops the processes of a job where they are, or lets them go on.
func suspend(ctx context.Context, c *client.Client, id string, still bool) error {
	if !still {
		_, err := c.ReleaseJob(ctx, &sluicev1.ReleaseJobRequest{Id: id, Resume: true})
		return err
	}
	j, err := c.HoldJob(ctx, &sluicev1.HoldJobRequest{Id: id, Suspend: true})
	if code := workload.Code(j.GetReason().GetCode()); err == nil && j.GetHeld() && code != workload.CodeSuspended && code != workload.CodeSilent {
		return workload.Errorf(workload.Conflict, "the server is too old to suspend job %s, and has held it instead", id).Hint("scontrol release %s", id)
	}
	return err
}

// code is the reason for which a job is where it is.
func (j slurmJob) code() workload.Code { return workload.Code(j.GetReason().GetCode()) }

// trouble says what is wrong with a job that counts as running; "" where nothing is.
func (j slurmJob) trouble() string {
	if workload.Phase(j.GetPhase()) == workload.Active && (j.code() == workload.CodeSilent || j.code() == workload.CodeIdle) {
		return j.GetReason().GetText()
	}
	return ""
}

// troublesTold bounds the warnings under a list.
const troublesTold = 5

// tellTroubles warns of the jobs of a list that have lost a node or are idle: its usual columns
// have no place for that.
func (a *app) tellTroubles(tool string, jobs []slurmJob) {
	told := 0
	for _, j := range jobs {
		if text := j.trouble(); text != "" && j.part <= 1 {
			told++
			if told <= troublesTold {
				fmt.Fprintf(a.err, "%s: warning: job %s: %s\n", tool, j.id(), clean(text))
			}
		}
	}
	if told > troublesTold {
		fmt.Fprintf(a.err, "%s: warning: and %d more; -o '%%i %%r' has all\n", tool, told-troublesTold)
	}
}

// fieldWords are the keys of a job document by the names that scontrol update has for them.
var fieldWords = map[string]string{"notBefore": "StartTime", "after": "Dependency", "tenant": "Account", "gang": "NumNodes or TresPerNode"}

// inSlurmsWords has a refused change name the field that the person typed.
func inSlurmsWords(err error) error {
	if workload.KindOf(err) != workload.Conflict {
		return err
	}
	key, text := wire.RemoteFieldOf(err)
	if fieldWords[key] == "" {
		return err
	}
	return workload.Errorf(workload.Conflict, "%s: %s", fieldWords[key], text).Hint("scontrol requeuehold JOB lets it save and leave; change it then, and release it")
}
