package api

import (
	"context"
	"path"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

var jobPhases = texts(workload.JobPhases...)

func texts[T ~string](words ...T) []string {
	out := make([]string, len(words))
	for i, w := range words {
		out[i] = string(w)
	}
	return out
}

// rejectUnknownNames is an interceptor that refuses unknown names, and lists the known ones.
func rejectUnknownNames(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	o, ours := info.Server.(*operator)
	if !ours {
		return next(ctx, req)
	}
	if m, ok := req.(proto.Message); ok && hasFilters(path.Base(info.FullMethod)) {
		excused, err := o.checkFilters(ctx, m)
		if workload.KindOf(err) == workload.NotFound && o.core.CaughtUp(ctx) == nil { // this server may have been behind
			excused, err = o.checkFilters(ctx, m)
		}
		if err != nil {
			return nil, wire.ToStatus(err)
		}
		for _, b := range excused {
			o.warnOf(ctx, b)
		}
	}
	m, err := next(ctx, req)
	if err != nil {
		err = withDocuments(o.core.View(), req, err)
	}
	return m, err
}

// namesOf lists the documents of a kind, in any spelling of it; without a kind, all as Kind/name.
func namesOf(v *state.View, kind config.Kind) (names []string) {
	for d := range v.Policy.All() {
		if kind == "" {
			names = append(names, d.Key().String())
		} else if strings.EqualFold(string(d.Kind), string(kind)) {
			names = append(names, d.Name)
		}
	}
	return names
}

// withDocuments adds the known documents to the error about a document that is not there.
func withDocuments(v *state.View, req any, sent error) error {
	var kind config.Kind
	var name string
	switch r := req.(type) {
	case *sluicev1.ListPoliciesRequest:
		kind, name = config.Kind(r.GetKind()), r.GetName()
	case *sluicev1.CheckFeedRequest:
		kind, name = config.KindFeed, r.GetName()
	case *sluicev1.ExplainTargetRequest:
		kind, name = config.KindTarget, r.GetName()
	case *sluicev1.GetTargetHistoryRequest:
		kind, name = config.KindTarget, r.GetName()
	case interface{ GetDelete() []string }:
		for _, text := range slices.Backward(r.GetDelete()) { // ends at the first, which the error is about
			if key, err := config.ParseKey(text); err == nil && !slices.Contains(namesOf(v, key.Kind), key.Name) {
				kind, name = key.Kind, key.Name
			}
		}
	}
	err := wire.FromStatus(sent)
	if name == "" || workload.KindOf(err) != workload.NotFound {
		return sent
	}
	known, plural := namesOf(v, kind), "documents"
	if kind != "" {
		plural += " of this kind"
	}
	if slices.Contains(known, name) { // something else is missing, such as the file of a feed
		return sent
	}
	return wire.ToStatus(workload.Errorf(workload.NotFound, "%s", err.Error()).Hint("%s; %s", workload.UnknownNameHint(name, plural, known), workload.NextOf(err)))
}
