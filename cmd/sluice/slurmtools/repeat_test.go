package slurmtools

import (
	"bytes"
	"context"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// A repeated list survives a short outage of the servers. If the first list fails, the tool exits with
// the error.
func TestListsOutliveAServer(t *testing.T) {
	t.Parallel()
	away := workload.Errorf(workload.Unavailable, "nobody is there")
	for _, tt := range []struct {
		answers []error
		calls   int
		told    bool
	}{
		{[]error{nil, away, away, nil}, 4, true},
		{[]error{away, nil}, 1, false},
		{[]error{nil, workload.Errorf(workload.Denied, "not you"), nil}, 2, false},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		var out, errs bytes.Buffer
		a, calls := &app{out: &out, err: &errs}, 0
		err := a.repeatList(ctx, "squeue", time.Millisecond, func() error {
			calls++
			if calls == len(tt.answers) {
				cancel()
			}
			return tt.answers[calls-1]
		})
		cancel()
		if err == nil || calls != tt.calls || (errs.Len() > 0) != tt.told {
			t.Errorf("%v: %d calls, want %d, %v\n%s", tt.answers, calls, tt.calls, err, &errs)
		}
	}
}
