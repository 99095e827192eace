package client

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/wire"
)

const (
	// fresherTimeout is how long each other server may take to better an old answer.
	fresherTimeout = 1500 * time.Millisecond
	// fresherPause follows a search without a current answer, so that a program that makes many
	// calls does not wait for dead servers in each.
	fresherPause = 10 * time.Second
)

// isRead reports whether a method only reads, so that several servers may be asked.
func isRead(method string) bool {
	name := path.Base(method)
	return slices.ContainsFunc([]string{"Get", "List", "Explain"}, func(verb string) bool { return strings.HasPrefix(name, verb) })
}

// refresh replaces an old answer of the last server by the newest that another server gives. It
// reports an answer that stays old.
func (s *servers) refresh(ctx context.Context, method string, req any, reply proto.Message, age time.Duration) {
	first := int(s.last.Load())
	best := first
	if searched := s.searched.Load(); isRead(method) && (searched == nil || time.Since(*searched) > fresherPause) {
		for _, i := range s.order(first, len(s.Addresses))[1:] {
			if age == 0 {
				break
			}
			other := reply.ProtoReflect().New().Interface()
			var header metadata.MD
			try, cancel := context.WithTimeout(ctx, fresherTimeout)
			err := s.all()[i].conn.Invoke(try, method, req, other, grpc.Header(&header))
			cancel()
			if otherAge := wire.AgeFromHeader(header); err == nil && otherAge < age {
				best, age = i, otherAge
				proto.Reset(reply)
				proto.Merge(reply, other)
			}
		}
		s.last.Store(int32(best))
		if age > 0 {
			s.searched.Store(new(time.Now()))
		}
	}
	if age > 0 && s.Stale != nil {
		s.Stale(s.all()[best].addr, age)
	}
}
