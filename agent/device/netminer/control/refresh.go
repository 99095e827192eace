package control

import (
	"context"
	"slices"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

// Refresh looks whether a device goes on as before, and brings what it said then up to date,
// on demand its pools too. False: it does not, or does not answer, and a whole reading has
// to tell.
func (m *Miner) Refresh(ctx context.Context, before *parse.Report, due, pools bool) (parse.Report, bool) {
	queries := protocols[m.Identity.Family].refreshQueries
	if !due || len(queries) == 0 {
		return parse.Report{}, false
	}
	if pools && queries[0][0] != '/' { // pages tell them anyway
		queries = append(slices.Clip(queries), "pools")
	}
	ctx, cancel := context.WithTimeout(ctx, ReadTimeout)
	defer cancel()
	m.mu.Lock()
	defer m.mu.Unlock()
	replies, err := m.queryAll(ctx, queries)
	if err != nil {
		return parse.Report{}, false
	}
	now, err := parse.Replies(replies...)
	if err != nil || now.Partial || !now.Continues(before) {
		return parse.Report{}, false
	}
	now.FillFrom(before)
	return now, true
}
