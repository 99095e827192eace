package alarms

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/report/incident"
)

// A fault is reported within a minute, unless it passes as quickly as a restart, and it ends with its repair.
func TestALastingFaultIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var broken atomic.Bool
		s := &Service{find: func(context.Context) []incident.Incident { return nil }}
		duty := s.RunChecks(func(context.Context) *sluicev1.Checkup {
			if !broken.Load() {
				return nil
			}
			return &sluicev1.Checkup{Findings: []*sluicev1.Finding{{Check: "etcd", Verdict: "warn"}}}
		})
		go duty(t.Context())
		for i, step := range []struct {
			broken bool
			lasts  time.Duration
			want   int
		}{{true, 10 * time.Second, 0}, {false, 10 * time.Second, 0}, {true, 35 * time.Second, 1}, {false, 5 * time.Second, 0}} {
			broken.Store(step.broken)
			time.Sleep(step.lasts)
			var d sluicev1.DescribeResponse
			s.AddStatus(t.Context(), nil, &d)
			if len(d.Faults) != step.want {
				t.Errorf("step %d: got the faults %v, want %d", i, d.Faults, step.want)
			}
		}
	})
}
