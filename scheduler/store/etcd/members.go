package etcd

import (
	"context"
	"slices"

	"github.com/sluice-project/sluice/workload/workers"
)

// Member is the status that one etcd member reports.
type Member struct {
	Endpoint string
	Version  string // Version is empty if the member does not answer.
	Leads    bool
	Trouble  string // Trouble says why it does not answer or what is wrong, if anything.
	Bytes    int64  // Bytes is the size of its database.
}

// AddEndpoints lets the client try further endpoints, until it next lists the members.
func (s *Source) AddEndpoints(more []string) {
	if len(more) == 0 {
		return
	}
	known := s.client.Endpoints()
	if added := slices.DeleteFunc(slices.Clone(more), func(e string) bool { return slices.Contains(known, e) }); len(added) > 0 {
		s.client.SetEndpoints(append(known, added...)...)
	}
}

// Members queries each endpoint separately. Otherwise the loss of one member in three would go
// unnoticed until a second one fails.
func (s *Source) Members(ctx context.Context) []Member {
	ctx, cancel := s.call(ctx)
	defer cancel()
	endpoints := s.client.Endpoints()
	out := make([]Member, len(endpoints))
	var all workers.Group
	for i, endpoint := range endpoints {
		all.Go(func() {
			out[i].Endpoint = endpoint
			st, err := s.client.Status(ctx, endpoint)
			if err != nil {
				out[i].Trouble = "does not answer"
				if ctx.Err() == nil {
					out[i].Trouble = err.Error()
				}
				return
			}
			out[i].Version, out[i].Leads, out[i].Bytes = st.Version, st.Leader == st.Header.MemberId, st.DbSize
			if len(st.Errors) > 0 {
				out[i].Trouble = st.Errors[0]
			}
		})
	}
	all.Wait()
	return out
}

// Use turns the client to an embedded member that has replaced the last one.
func (s *Source) Use(e *Embedded) { s.client.SetEndpoints(e.Endpoint()) }
