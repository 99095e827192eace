package control_test

import (
	"testing"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/emulate"
	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
)

func TestANewPasswordAloneIsWrittenOnce(t *testing.T) {
	t.Parallel()
	for _, f := range minertest.Families {
		t.Run(f.Name, func(t *testing.T) {
			t.Parallel()
			model, m := serve(t, f.Kind, f.V3, nil, emulate.Faults{})
			for _, password := range []string{"x", "c=BTC", "c=LTC", "x"} {
				order := control.Wake()
				order.Pools = []control.PoolSetting{{URL: "stratum+tcp://new.example:3333", User: "ours.1", Password: password}}
				for _, want := range []bool{true, false} {
					if out, err := m.Apply(t.Context(), order, minertest.Quick); err != nil || out.Changed != want {
						t.Fatalf("%s: got changed %t, %v, want %t", password, out.Changed, err, want)
					}
				}
				if _, have, _, _ := model.Seen(); have[0].Password != password {
					t.Errorf("got the password %q, want %q", have[0].Password, password)
				}
			}
		})
	}
}
