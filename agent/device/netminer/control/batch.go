package control

import (
	"bytes"
	"context"
	"slices"
	"strings"
)

// isBatchable reports whether a query may share a request with others. btminer accepts its own commands
// only singly.
func isBatchable(name string) bool {
	return name[0] != '/' && !strings.HasPrefix(name, "get_") && name != "status"
}

// unbatchedReadings is how many readings send their commands one by one after a combined request has failed.
// Combining is then tried again, because the miner may only have been busy.
const unbatchedReadings = 200

// queryBatch sends several commands in one request, such as "summary+pools". It returns false if they
// must be sent singly, and an error if the address is unreachable.
func (m *Miner) queryBatch(ctx context.Context, names []string) (reply []byte, ok bool, err error) {
	if len(names) < 2 || m.Identity.V3 || !allOf(names, isBatchable) || (m.unbatched.Load() > 0 && m.unbatched.Add(-1) >= 0) {
		return nil, false, nil
	}
	body, err := cgminerRequest(ctx, m.Host, m.Ports.RPC, strings.Join(names, "+"), "")
	if err == nil && allOf(names, func(name string) bool { return bytes.Contains(body, []byte(`"`+name+`"`)) }) {
		return body, true, nil
	}
	if isDialTimeout(err) {
		return nil, false, err
	}
	m.unbatched.Store(unbatchedReadings)
	return nil, false, nil
}

func allOf(names []string, predicate func(string) bool) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return !predicate(name) })
}

// queryAll sends several queries, and fails unless all are answered.
func (m *Miner) queryAll(ctx context.Context, names []string) ([][]byte, error) {
	if reply, ok, err := m.queryBatch(ctx, names); ok || err != nil {
		return [][]byte{reply}, err
	}
	var replies [][]byte
	for _, name := range names {
		body, err := m.query(ctx, name)
		if err != nil {
			return nil, err
		}
		replies = append(replies, body)
	}
	return replies, nil
}
