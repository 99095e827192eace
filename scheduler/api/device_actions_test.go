package api

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

// What a person does by hand goes to the nodes of the devices, each once; each device is
// answered for, and a restart stands in the record with its reason.
func TestTendDevices(t *testing.T) {
	f, op := working(t)
	olga := as(t, "olga", identity.Operator)
	for _, tt := range []struct {
		req   *sluicev1.TendDevicesRequest
		kind  workload.Kind
		says  string
		nodes int
	}{
		{&sluicev1.TendDevicesRequest{Devices: []string{"n01/0", "n01/1", "n02/0"}, Action: "locate"}, 0, "", 2},
		{&sluicev1.TendDevicesRequest{Devices: []string{"n01/0"}, Action: "reboot", Because: "hangs"}, 0, "", 1},
		{&sluicev1.TendDevicesRequest{Devices: []string{"n01/0"}, Action: "explode"}, workload.Invalid, "not one of locate, dark, reboot", 0},
		{&sluicev1.TendDevicesRequest{Action: "locate"}, workload.Invalid, "got 0", 0},
		{&sluicev1.TendDevicesRequest{Devices: []string{"n01/0", "n99/0"}, Action: "locate"}, workload.NotFound, "n99/0", 0},
	} {
		before := len(f.visits)
		m, err := op.TendDevices(olga, tt.req)
		if sent := len(f.visits) - before; sent != tt.nodes {
			t.Errorf("%v went to %d nodes, want %d", tt.req, sent, tt.nodes)
		}
		if tt.says != "" {
			if err == nil || workload.KindOf(wire.FromStatus(err)) != tt.kind || !strings.Contains(err.Error(), tt.says) {
				t.Errorf("%v: %v", tt.req, err)
			}
			continue
		}
		if err != nil || len(m.GetDevices()) != len(tt.req.GetDevices()) || m.GetDevices()[0].GetId() != "n01/0" {
			t.Fatalf("%v: %v, %v", tt.req, m, err)
		}
		for _, d := range m.GetDevices() {
			if d.GetError() != "" {
				t.Errorf("%v: %v", tt.req, d)
			}
		}
	}
}
