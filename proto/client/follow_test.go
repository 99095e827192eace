package client

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

// absentServer shows a queued job, is away for ten minutes, and then shows the job's end.
type absentServer struct {
	sluicev1.OperatorClient
	back time.Time
}

func (s *absentServer) GetJob(context.Context, *sluicev1.GetJobRequest, ...grpc.CallOption) (*Job, error) {
	switch {
	case s.back.IsZero():
		s.back = time.Now().Add(10 * time.Minute)
		return &Job{Id: "7"}, nil
	case time.Now().Before(s.back):
		return nil, starting
	}
	return &Job{Id: "7", EndedMs: 1}, nil
}

func TestFollowOutlivesAnAbsentServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var notices []string
		w := &LogWriter{Notice: func(text string) { notices = append(notices, text) }}
		job, err := (&Client{OperatorClient: &absentServer{}}).FollowFrom(t.Context(), "7", 1, "", w)
		const want = "[this server starts; trying again] [a server answers again]"
		if got := strings.Join(notices, " "); job.GetEndedMs() == 0 || got != want {
			t.Errorf("got %v, %v and the notices %q, want the ended job and %q", job, err, got, want)
		}
	})
}
