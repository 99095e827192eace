package api

import (
	"context"
	"crypto/sha256"
	"encoding/base64"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/parts/part"
)

// contentBytes is the length of a digest in the log. It guards a caller against their own
// mistake, and the state keeps up to a million of them.
const contentBytes = 12

// digestRequests is an interceptor that puts a digest of every request with a request_id into the context.
func digestRequests(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	named, ok := req.(interface {
		proto.Message
		GetRequestId() string
	})
	if !ok || named.GetRequestId() == "" {
		return next(ctx, req)
	}
	m := proto.Clone(named)
	for _, name := range []protoreflect.Name{"request_id", "file"} { // a repeat may read the same document from another file
		if f := m.ProtoReflect().Descriptor().Fields().ByName(name); f != nil {
			m.ProtoReflect().Clear(f)
		}
	}
	o, ours := info.Server.(*operator)
	switch m := m.(type) { // A plain digest would let readers of the log guess the secret.
	case *sluicev1.SetSecretRequest:
		if !ours {
			return next(ctx, req)
		}
		m.Value = o.core.Seal().Digest(m.GetValue())
	case *sluicev1.SetReceiverRequest:
		if !ours {
			return next(ctx, req)
		}
		m.Secret = base64.RawURLEncoding.EncodeToString(o.core.Seal().Digest([]byte(m.GetSecret())))
	}
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(data)
	return next(part.WithContent(ctx, base64.RawURLEncoding.EncodeToString(sum[:contentBytes])), req)
}
