package alarms

import (
	"fmt"
	"time"

	"github.com/sluice-project/sluice/scheduler/connect/notify"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// idleNotices warn of the jobs that will be stopped because their GPUs do nothing.
func idleNotices(v *state.View) (out []notify.Notice) {
	for id, j := range v.Jobs.Refs() { // the outbox sorts them
		if j.Phase != workload.Active || j.Spec.Limits.Idle == 0 {
			continue
		}
		a, _ := j.Current()
		if a.IdleUntil == 0 {
			continue
		}
		then := "cancelled"
		if j.Spec.Limits.OnIdle == workload.IdleHold {
			then = "stopped and held"
		}
		out = append(out, notify.Notice{Key: fmt.Sprintf("idle/%d", id), About: notify.Jobs, Owner: j.Actor, Next: fmt.Sprintf("sluice job show %d", id),
			Title: fmt.Sprintf("job %d, %s of %s, leaves its GPUs idle", id, j.Spec.Name, j.Actor),
			Text:  fmt.Sprintf("It is %s at %s unless it uses them.", then, a.IdleUntil.Time().Format(time.RFC3339))})
	}
	return out
}
