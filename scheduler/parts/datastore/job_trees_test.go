package datastore

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAPauseIsLoggedWithinBoundsOnceTheLogCanHoldIt(t *testing.T) {
	const raised = int(state.FeatureRestorePoints)
	for _, c := range []struct {
		schema   int
		moments  bool
		reported int64
		want     time.Duration
	}{
		{raised, true, 1500, 1500 * time.Millisecond},
		{raised, true, -1, 0},
		{raised, true, workload.HourMillis + 1, time.Hour},
		{raised, false, 1500, 0},
		{raised - 1, true, 1500, 0},
	} {
		v := state.New()
		v.Schema = c.schema
		var got state.UploadFinished
		addRunningPart(v, &got, state.Upload{Copy: state.Copy{Moments: c.moments}}, &sluicev1.FinishUploadRequest{PausedMs: c.reported})
		expect.Equal(t, fmt.Sprintf("%+v", c), got.Paused, c.want)
	}
}
