package control

import (
	"bytes"
	"context"
	"slices"
	"strings"
)

// joinable reports whether a question may stand beside others: btminer takes those of its own
// alone.
func joinable(name string) bool {
	return name[0] != '/' && !strings.HasPrefix(name, "get_") && name != "status"
}

// apartFor is how many times a device that did not answer several questions together is asked one
// by one before that is tried again: it may have been busy.
const apartFor = 200

// joined puts several questions by one connection, as cgminer takes them: "summary+pools". False
// where the device does not, and has to be asked one by one; an error where nobody is.
func (m *Miner) joined(ctx context.Context, names []string) (reply []byte, ok bool, err error) {
	if len(names) < 2 || m.Identity.V3 || !allOf(names, joinable) || m.apart.Load() > 0 && m.apart.Add(-1) >= 0 {
		return nil, false, nil
	}
	body, err := ask(ctx, m.Host, m.Ports.RPC, strings.Join(names, "+"), "")
	if err == nil && allOf(names, func(name string) bool { return bytes.Contains(body, []byte(`"`+name+`"`)) }) {
		return body, true, nil
	}
	if unreachable(err) {
		return nil, false, err
	}
	m.apart.Store(apartFor)
	return nil, false, nil
}

func allOf(names []string, is func(string) bool) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return !is(name) })
}

// askAll puts several questions, each of which has to be answered.
func (m *Miner) askAll(ctx context.Context, names []string) ([][]byte, error) {
	if reply, ok, err := m.joined(ctx, names); ok || err != nil {
		return [][]byte{reply}, err
	}
	var replies [][]byte
	for _, name := range names {
		body, err := m.ask(ctx, name)
		if err != nil {
			return nil, err
		}
		replies = append(replies, body)
	}
	return replies, nil
}
