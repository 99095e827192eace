package control

import (
	"bytes"
	"context"
	"slices"
	"strings"
)

// batchable reports whether a question may stand beside others: btminer takes those of its own
// alone.
func batchable(name string) bool {
	return name[0] != '/' && !strings.HasPrefix(name, "get_") && name != "status"
}

// unbatchedReadings is how many times a device that did not answer several questions together is asked one
// by one before that is tried again: it may have been busy.
const unbatchedReadings = 200

// queryBatch puts several questions by one connection, as cgminer takes them: "summary+pools". False
// where the device does not, and has to be asked one by one; an error where nobody is.
func (m *Miner) queryBatch(ctx context.Context, names []string) (reply []byte, ok bool, err error) {
	if len(names) < 2 || m.Identity.V3 || !allOf(names, batchable) || m.unbatched.Load() > 0 && m.unbatched.Add(-1) >= 0 {
		return nil, false, nil
	}
	body, err := cgminerRequest(ctx, m.Host, m.Ports.RPC, strings.Join(names, "+"), "")
	if err == nil && allOf(names, func(name string) bool { return bytes.Contains(body, []byte(`"`+name+`"`)) }) {
		return body, true, nil
	}
	if unreachable(err) {
		return nil, false, err
	}
	m.unbatched.Store(unbatchedReadings)
	return nil, false, nil
}

func allOf(names []string, is func(string) bool) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return !is(name) })
}

// queryAll puts several questions, each of which has to be answered.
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
