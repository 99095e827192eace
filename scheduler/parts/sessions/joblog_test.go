package sessions

import (
	"io"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// someLog is a stream that ends after one piece.
type someLog struct {
	grpc.ServerStreamingClient[sluicev1.JobLogsResponse]
	sent bool
	end  error
}

func (l *someLog) Recv() (*sluicev1.JobLogsResponse, error) {
	if l.sent {
		return nil, l.end
	}
	l.sent = true
	return &sluicev1.JobLogsResponse{Data: []byte("step 1\n")}, nil
}

// A broken connection to the leader is not the end of a log, even if its error text looks like one.
func TestALogThatIsCutOffIsNotWhole(t *testing.T) {
	for text, c := range map[string]struct {
		end  error
		want workload.Kind
	}{
		"the end":                {io.EOF, 0},
		"the leader has died":    {status.Error(codes.Unavailable, "error reading from server: EOF"), workload.Unavailable},
		"it was stopped halfway": {status.Error(codes.Unavailable, "closing transport due to: connection error: desc = \"error reading from server: EOF\""), workload.Unavailable},
	} {
		read := ""
		err := copyLog(&someLog{end: c.end}, "", func(data []byte, _ int64) error { read += string(data); return nil })
		if (err == nil) != (c.end == io.EOF) || (err != nil && workload.KindOf(err) != c.want) || read != "step 1\n" {
			t.Errorf("%s: %q, %v", text, read, err)
		}
	}
}
