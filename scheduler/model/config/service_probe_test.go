package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestProbeAndKeyOfAService(t *testing.T) {
	const head = "kind: Service\nname: a\njob: {gang: {gpus: 1}, run: {command: [a], secrets: [my-key]}}\nserve: {load: [load], "
	for keys, want := range map[string]string{
		`probe: /embed, probeBody: '{"input": "a"}', key: MY_KEY`: "<nil>",
		"probe: none":               "<nil>",
		"probe: embed":              "is not a path",
		"probeBody: '{}'":           "needs a path",
		"probe: /a, probeBody: '{'": "must be JSON",
		"key: sk-123":               "is no variable",
	} {
		if _, err := ParseService("a.yaml", []byte(head+keys+"}")); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", keys, err, want)
		}
	}
}
