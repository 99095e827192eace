package api

import (
	"bytes"
	"context"
	"log/slog"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

// A caller that gave up is no fault of ours; a deadline of our own that passed is.
func TestOnlyFaultsOfOursAreLogged(t *testing.T) {
	for _, c := range []struct {
		err    error
		logged bool
	}{
		{context.Canceled, false},
		{context.DeadlineExceeded, false},
		{workload.Errorf(workload.NotFound, "there is no job 7"), false},
		{workload.Errorf(workload.Internal, "reading the history: %w", context.DeadlineExceeded), true},
	} {
		var log bytes.Buffer
		o := &operator{log: slog.New(slog.NewTextHandler(&log, nil))}
		if err := o.statusOf("GetJob", c.err); err == nil {
			t.Errorf("%v: answered", c.err)
		}
		if logged := log.Len() > 0; logged != c.logged {
			t.Errorf("%v: logged %v", c.err, logged)
		}
	}
}
