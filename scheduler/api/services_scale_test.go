package api

import (
	"strings"
	"testing"
)

func TestScalingKeepsTheRevision(t *testing.T) {
	n := newNeighbours(t)
	n.ask("bob", "POST", "/api/v1/services", "{kind: Service, name: chat, job: {gang: {gpus: 1}, run: {command: [x]}}, serve: {load: [n]}}")
	for _, c := range []struct {
		body   string
		status int
		want   string
	}{
		{`{"min":2,"max":2}`, 200, `"outcome":"changed"`},
		{`{"max":3}`, 400, "replicas.each"},
		{`{"max":3,"each":8}`, 200, `"min":2,"max":3,"each":8`},
		{`{"max":1}`, 400, "is below replicas.min"},
		{`{"min":-1}`, 400, "replicas.min"},
		{`{"min":0,"max":0}`, 200, `"state":"paused"`},
		{`{}`, 200, `"revision":1`},
	} {
		status, got := n.ask("bob", "POST", "/api/v1/services/chat/scale", c.body)
		if status != c.status || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %d %s, want %d with %s", c.body, status, got, c.status, c.want)
		}
	}
}
