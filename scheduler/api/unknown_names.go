package api

import (
	"context"
	"path"
	"slices"
	"strings"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// A filter for something that does not exist would answer with an empty list, which a program
// takes for good news. The checks go by the names of fields, so that they cover every reading
// call that has a site, a node or phases.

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
	if method := path.Base(info.FullMethod); strings.HasPrefix(method, "List") || strings.HasPrefix(method, "Get") {
		err := o.checkNames(ctx, req)
		if workload.KindOf(err) == workload.NotFound && o.core.CaughtUp(ctx) == nil { // this server may have been behind
			err = o.checkNames(ctx, req)
		}
		if err != nil {
			return nil, wire.ToStatus(err)
		}
	}
	m, err := next(ctx, req)
	if err != nil {
		err = withDocuments(o.core.View(), req, err)
	}
	return m, err
}

func (o *operator) checkNames(ctx context.Context, req any) error {
	v := o.core.View()
	if r, ok := req.(interface{ GetPhases() []string }); ok {
		for _, phase := range r.GetPhases() {
			if slices.Contains(jobPhases, phase) {
				continue
			}
			next := workload.UnknownNameHint(phase, "phases", jobPhases)
			if phase == string(workload.Running) {
				next = "a job that runs is active; " + workload.UnknownNameHint("", "phases", jobPhases)
			}
			return workload.Errorf(workload.Invalid, "phases: %.40q is no phase of a job", phase).Hint("%s", next)
		}
	}
	if r, ok := req.(interface{ GetNode() string }); ok && r.GetNode() != "" && !v.Nodes.Has(workload.NodeID(r.GetNode())) {
		return workload.Errorf(workload.NotFound, "there is no node %.80q", r.GetNode()).
			Hint("%s; sluice node list", workload.UnknownNameHint(r.GetNode(), "nodes", texts(slices.Sorted(v.Nodes.Keys())...)))
	}
	for _, site := range sitesOf(req) {
		if site == "" || site == orDash("") || v.Policy.Site(workload.SiteName(site)) != nil {
			continue
		}
		if known := o.sites(ctx, v); !slices.Contains(known, site) {
			return workload.Errorf(workload.NotFound, "there is no site %.80q", site).Hint("%s", workload.UnknownNameHint(site, "sites", known))
		}
	}
	return nil
}

// sitesOf lists the sites that a request filters by.
func sitesOf(req any) (sites []string) {
	if r, ok := req.(interface{ GetSite() string }); ok {
		sites = append(sites, r.GetSite())
	}
	if r, ok := req.(*sluicev1.GetFleetPastRequest); ok {
		site, _, _ := strings.Cut(r.GetScope(), "/")
		sites = append(sites, site)
	}
	if r, ok := req.(interface{ GetWhere() []string }); ok {
		for _, condition := range r.GetWhere() {
			if site, ok := strings.CutPrefix(condition, "site="); ok {
				sites = append(sites, site)
			}
		}
	}
	return sites
}

// sites lists the sites of the policy, of the nodes and of the books, which outlive both.
func (o *operator) sites(ctx context.Context, v *state.View) []string {
	names := namesOf(v, config.KindSite)
	for _, n := range v.Nodes.Refs() { // sorted below
		names = append(names, string(n.Site))
	}
	booked, _ := o.GetBooks(ctx, &sluicev1.GetBooksRequest{From: "1970", To: "9999", By: []string{"site"}}) // without books the others are all
	for _, row := range booked.GetRows() {
		names = append(names, row.GetKeys()["site"])
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" })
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
