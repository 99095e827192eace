package transfer

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// fakeBucket is a bucket with Object Lock that first gives some answers, and a server whose first opening fails.
type fakeBucket struct {
	sluicev1.DataClient
	opened  bool
	answers []int // Zero stands for no route.
}

func (b *fakeBucket) OpenUpload(context.Context, *sluicev1.OpenUploadRequest, ...grpc.CallOption) (*sluicev1.OpenUploadResponse, error) {
	if !b.opened {
		b.opened = true
		return nil, workload.Errorf(workload.Unavailable, "the listing answers 503")
	}
	return &sluicev1.OpenUploadResponse{Bucket: true}, nil
}

func (b *fakeBucket) LinkPiece(context.Context, *sluicev1.PieceRequest, ...grpc.CallOption) (*sluicev1.PieceLink, error) {
	return &sluicev1.PieceLink{Url: "http://127.0.0.1/piece", SignsMd5: true}, nil
}

func (b *fakeBucket) RoundTrip(r *http.Request) (*http.Response, error) {
	status := http.StatusOK
	if data, _ := io.ReadAll(r.Body); r.Header.Get("Content-MD5") != MD5(data) {
		status = http.StatusBadRequest
	}
	if len(b.answers) > 0 {
		status, b.answers = b.answers[0], b.answers[1:]
	}
	if status == 0 {
		time.Sleep(10 * time.Second)
		return nil, &net.OpError{Op: "dial", Err: context.DeadlineExceeded}
	}
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader("<Error><Code>Own</Code><Message>reason</Message></Error>"))}, nil
}

func TestAnUploadRepeatsOnlyWhatMayPass(t *testing.T) {
	network := bucketClient.Transport
	t.Cleanup(func() { bucketClient.Transport = network })
	for _, tt := range []struct {
		answers []int
		want    string
	}{
		{nil, "<nil>"},
		{[]int{503, 503, 429}, "<nil>"},
		{[]int{200, 0, 0, 0}, "<nil>"},
		{[]int{403, 403}, "403 Forbidden: Own reason"},
		{[]int{0}, "the bucket at 127.0.0.1: dial"},
	} {
		synctest.Test(t, func(t *testing.T) {
			bucket := &fakeBucket{answers: tt.answers}
			bucketClient.Transport = bucket
			store := Store{RetryFor: time.Minute, Call: func(_ context.Context, f func(sluicev1.DataClient) error) error { return f(bucket) }}
			upload, err := store.Open(t.Context(), &sluicev1.OpenUploadRequest{})
			if err == nil {
				_, err = upload.Write(t.Context(), func(w io.Writer) error {
					_, err := io.WriteString(w, "data")
					return err
				})
			}
			if got := fmt.Sprint(err); !strings.Contains(got, tt.want) {
				t.Errorf("after the answers %v: got %q, want %q", tt.answers, got, tt.want)
			}
		})
	}
}
