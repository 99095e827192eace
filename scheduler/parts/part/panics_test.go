package part

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

func TestAPanicFailsItsStreamAndIsReportedForAnHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		p := &Panics{Server: "s1", Logger: slog.New(slog.NewTextHandler(&log, nil))}
		info := &grpc.StreamServerInfo{FullMethod: sluicev1.Operator_Watch_FullMethodName}
		err := p.Stream(nil, nil, info, func(any, grpc.ServerStream) error { panic("private") })
		if status.Code(err) != codes.Internal || strings.Contains(err.Error(), "private") {
			t.Errorf("got %v, want an internal error without the panic's value", err)
		}
		if got := log.String(); !strings.Contains(got, "private") || !strings.Contains(got, "panics_test.go") {
			t.Errorf("got the log %q, want the panic's value and place", got)
		}
		for i, want := range []int{1, 1, 0} {
			var d sluicev1.DescribeResponse
			p.AddStatus(t.Context(), nil, &d)
			if len(d.Faults) != want {
				t.Errorf("after %d half hours: got the faults %v, want %d", i, d.Faults, want)
			}
			time.Sleep(30 * time.Minute)
		}
	})
}

func TestAPanicOnTheWayToTheLogIsNotRecovered(t *testing.T) {
	defer func() {
		if got := recover(); got != "bug" {
			t.Errorf("got %v, want the panic", got)
		}
	}()
	p := &Panics{Logger: slog.New(slog.DiscardHandler)}
	info := &grpc.UnaryServerInfo{FullMethod: sluicev1.Peer_Propose_FullMethodName}
	p.Unary(t.Context(), nil, info, func(context.Context, any) (any, error) { panic("bug") })
}

func TestALoopRestartsAfterAPanicButNotAfterAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &Panics{Logger: slog.New(slog.DiscardHandler)}
		start := time.Now()
		runs := 0
		err := p.Restarting("forecast", func(context.Context) error {
			runs++
			if runs < 3 {
				panic("bug")
			}
			return io.EOF
		})(t.Context())
		if took := time.Since(start); err != io.EOF || took != 2*time.Minute {
			t.Errorf("got %v after %v, want EOF after 2m", err, took)
		}
	})
}

func TestAnHTTPHandlersPanicIsAFaultButItsAbortIsNot(t *testing.T) {
	for value, want := range map[any]int{"bug": 1, http.ErrAbortHandler: 0} {
		p := &Panics{Logger: slog.New(slog.DiscardHandler)}
		func() {
			defer func() {
				if got := recover(); got != http.ErrAbortHandler || len(p.Faults()) != want {
					t.Errorf("%v: got %v and the faults %v, want an abort and %d", value, got, p.Faults(), want)
				}
			}()
			p.Handler(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(value) })).ServeHTTP(nil, nil)
		}()
	}
}
