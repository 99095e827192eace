package control_test

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/emulate"
	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// Whatever a family says to a wrong password, the steering process ends at once and calls
// it a refused login, with the miner's own words and the next step.
func TestSteeringNamesARefusedLogin(t *testing.T) {
	t.Parallel()
	for _, f := range minertest.Families {
		if f.Kind == parse.AxeOS || f.Kind == parse.LuxOS {
			continue // has no password
		}
		t.Run(f.Name, func(t *testing.T) {
			t.Parallel()
			model, m := serve(t, f.Kind, f.V3, nil, emulate.Faults{})
			s := &control.Session{Miner: control.NewMiner(m.Host, m.Ports, m.Identity, control.Login{User: "root", Password: "wrong"}),
				Pools: []control.PoolSetting{{URL: "stratum+tcp://ours.example:3333", User: "w.1"}}, Watch: control.Watch{Every: time.Millisecond, Within: time.Second}, Grace: time.Second}
			err := s.Run(t.Context())
			if workload.KindOf(err) != workload.Denied || !strings.HasPrefix(err.Error(), workload.RefusesLogin+": ") || !strings.Contains(workload.NextOf(err), "--miner-logins") || len(model.Ordered()) > 0 {
				t.Errorf("%v; next: %s; orders %v", err, workload.NextOf(err), model.Ordered())
			}
			if f.Kind == parse.Whatsminer && !f.V3 && !strings.Contains(err.Error(), "enc json load err") {
				t.Errorf("not in its own words: %v", err)
			}
		})
	}
}

func TestAnotherRefusalIsNoLogin(t *testing.T) {
	m := control.NewMiner("127.0.0.1", control.Ports{RPC: 1}, control.Identity{Family: parse.Goldshell}, control.Login{Password: "x"})
	err := (&control.Session{Miner: m, Grace: time.Millisecond}).Run(t.Context())
	if workload.KindOf(err) != workload.Denied || strings.Contains(err.Error(), workload.RefusesLogin) {
		t.Errorf("%v", err)
	}
}
