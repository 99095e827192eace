package config_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func TestHostShares(t *testing.T) {
	parse := func(run string) (workload.Run, error) {
		s, err := config.ParseJob("a", []byte("kind: Job\nname: a\ngang: {gpus: 1}\nrun: {command: [x], "+run+"}\n"))
		return s.Run, err
	}
	for text, want := range map[string]workload.Run{
		"cpus: 8":                      {CPUs: workload.HostShare{Amount: 8000}},
		"cpus: 0.5 per GPU":            {CPUs: workload.HostShare{Amount: 500, PerGPU: true}},
		"memory: 60GiB per GPU":        {Memory: workload.HostShare{Amount: 60 << 30, PerGPU: true}},
		"cpus: 16, memory: 134217728B": {CPUs: workload.HostShare{Amount: 16000}, Memory: workload.HostShare{Amount: 128 << 20}},
	} {
		if got, err := parse(text); err != nil || got.CPUs != want.CPUs || got.Memory != want.Memory {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
	for text, want := range map[string]string{
		"cpus: -1": "processors", "cpus: 0.0001": "processors", "cpus: 8 per node": "processors", "cpus: 5000": "more than any node",
		"memory: 60": "size", "memory: -1GiB": "negative", "memory: 1MiB": "at least 32 MiB", "memory: 4096TiB": "more than any node",
	} {
		if _, err := parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func TestTenantUsers(t *testing.T) {
	for users, want := range map[string]string{
		"[{name: a, account: x}, {name: b, account: x}]": "",
		"[{name: a, account: root, root: true}]":         "",
		"[{name: a, account: root}]":                     "users[0].account",
		"[{name: a, account: '0'}]":                      "users[0].account",
		"[{name: a, account: x}, {name: a, account: y}]": "users[1].name",
	} {
		docs, err := config.Parse("t", []byte("kind: Cluster\nname: default\n---\nkind: Tenant\nname: t\nusers: "+users+"\n"))
		if err != nil {
			t.Fatal(err)
		}
		text := fmt.Sprint(config.Validate(config.NewSet(docs...)))
		if (text == "[]") != (want == "") || !strings.Contains(text, want) {
			t.Errorf("%s: %s, want %q", users, text, want)
		}
	}
}
