package sessions

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

func TestSamplesAreDatedByTheServersClock(t *testing.T) {
	for _, ahead := range []time.Duration{-time.Hour, 0, 5 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			h, ses := newHub(func() time.Duration { return time.Minute }), &session{node: "n1"}
			nodeTime := part.Wall().Add(ahead)
			for range minClockReadings {
				ses.observeClock(nodeTime, h.steady())
			}
			h.storeSamples(ses, []*sluicev1.Sample{wire.SampleToProto(workload.Sample{Device: "n1/0", At: nodeTime.Add(-time.Second)})})
			s, _ := h.sample("n1/0")
			if got := part.Wall().Sub(s.At); got != time.Second {
				t.Errorf("a clock that is %s ahead: got a sample of the age %s, want 1s", ahead, got)
			}
		})
	}
}
