package control_test

import (
	"encoding/base64"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/emulate"
	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// TestWhatsminer3Vector is the example that the maker publishes of a parameter that is hidden.
func TestWhatsminer3Vector(t *testing.T) {
	_, key := control.V3Token("set.miner.pools", "abcdefg", "QbVy1Ou3", "2118015")
	got, err := control.V2Seal(key, []byte(`[{"pool":"stratum+tcp://192.168.2.3:3834","worker":"work1","passwd":"123"}]`))
	if err != nil {
		t.Fatal(err)
	}
	want, err := base64.StdEncoding.DecodeString("ieq1bCRfvw7f/Xbiy5lRsa38H5IKuOlgkkhRk5ZoZXyDxG2u//kYjZ+Nt8WxH/oOkwt0ZvVNiUFIxWFYuYXXTNg2ZZ8h7SCq8BggIMkM8zn=")
	if err != nil {
		t.Fatal(err)
	}
	if got != base64.StdEncoding.EncodeToString(want) {
		t.Errorf("sealed as %s", got)
	}
}

// TestNothingOfAFormerOwnerStays: password, protocol and encryption go with the pool.
func TestNothingOfAFormerOwnerStays(t *testing.T) {
	t.Parallel()
	ours := []control.PoolSetting{{URL: "stratum+ssl://new.example:3334", User: "ours.1", Password: "d=5000"}, {URL: "stratum+ssl://spare.example:3334", User: "ours.1", Password: "d=5000"}}
	for _, f := range minertest.Families {
		for _, release := range []string{"2.15.0", "2.14.2", "2.13.1"} {
			if f.Kind != parse.AxeOS && release != "2.15.0" {
				continue
			}
			t.Run(f.Name+" "+release, func(t *testing.T) {
				t.Parallel()
				model, m := serve(t, f.Kind, f.V3, func(m *emulate.Model) { m.Release = release }, emulate.Faults{})
				out, err := m.Apply(t.Context(), control.Order{Pools: ours}, minertest.Quick)
				if release == "2.13.1" {
					if workload.KindOf(err) != workload.Invalid || len(model.Ordered()) > 0 {
						t.Errorf("a pool with TLS on a release without: %v, orders %v", err, model.Ordered())
					}
					return
				}
				_, have, _, ghs := model.Seen()
				if err != nil || ghs == 0 || len(have) < 2 || !slices.Equal(have[:2], ours) {
					t.Fatalf("%+v, %v", have, err)
				}
				if p, ok := out.Report.ActivePool(); !ok || !control.SameEndpoint(p.URL, ours[0].URL) {
					t.Errorf("it works for %+v", p)
				}
				if slices.ContainsFunc(have, func(p control.PoolSetting) bool { return strings.Contains(p.URL, "old.example") }) {
					t.Errorf("a former owner's pool is left: %+v", have)
				}
			})
		}
	}
}

// TestOldAxeOSCannotPause, and says so instead of mining on.
func TestOldAxeOSCannotPause(t *testing.T) {
	t.Parallel()
	_, m := serve(t, parse.AxeOS, false, func(m *emulate.Model) { m.Release = "2.13.1" }, emulate.Faults{})
	if err := m.Send(t.Context(), control.Sleep()); workload.KindOf(err) != workload.Denied || !strings.Contains(err.Error(), "2.14") {
		t.Error(err)
	}
}

// TestLowPowerStaysLow though the mode is told as a number.
func TestLowPowerStaysLow(t *testing.T) {
	t.Parallel()
	model, m := serve(t, parse.Antminer, false, func(m *emulate.Model) { m.Low = true }, emulate.Faults{})
	if _, err := m.Apply(t.Context(), control.Order{Pools: []control.PoolSetting{{URL: "stratum+tcp://new.example:3333", User: "u"}}}, minertest.Quick); err != nil {
		t.Fatal(err)
	}
	if orders := model.Ordered(); !slices.Equal(orders, []string{"set_miner_conf 3"}) {
		t.Errorf("orders %v", orders)
	}
}

// TestRebootAndLocate on every family that is steered.
func TestRebootAndLocate(t *testing.T) {
	t.Parallel()
	for _, f := range minertest.Families {
		t.Run(f.Name, func(t *testing.T) {
			t.Parallel()
			model, m := serve(t, f.Kind, f.V3, nil, emulate.Faults{})
			if err := m.Locate(t.Context(), true); err != nil {
				t.Fatal("locate:", err)
			}
			if len(model.Ordered()) != 1 {
				t.Errorf("orders %v", model.Ordered())
			}
			if err := m.Reboot(t.Context()); err != nil {
				t.Fatal("reboot:", err)
			}
			if asleep, pools, _, _ := model.Seen(); asleep || len(pools) == 0 {
				t.Error("it has not come back as it was")
			}
		})
	}
}

// TestWattsBySteps: a device with presets takes the most within the target, or says what its least is.
func TestWattsBySteps(t *testing.T) {
	t.Parallel()
	model, m := serve(t, parse.Vnish, false, nil, emulate.Faults{})
	if _, err := m.Apply(t.Context(), control.Order{Power: 2700}, minertest.Quick); err != nil {
		t.Fatal(err)
	}
	if _, _, watts, _ := model.Seen(); watts != 2500 {
		t.Errorf("%d W", watts)
	}
	if _, err := m.Apply(t.Context(), control.Order{Power: 900}, minertest.Quick); workload.KindOf(err) != workload.Invalid || !strings.Contains(err.Error(), "minimum is 1500 W") {
		t.Error(err)
	}
}

// TestCommasAreRefused where the miner's own lists are made of them.
func TestCommasAreRefused(t *testing.T) {
	t.Parallel()
	for _, kind := range []parse.Family{parse.LuxOS, parse.Avalon} {
		model, m := serve(t, kind, false, nil, emulate.Faults{})
		err := m.Send(t.Context(), control.Order{Pools: []control.PoolSetting{{URL: "stratum+tcp://new.example:3333", User: "u", Password: "c=BTC,d=5"}}})
		if workload.KindOf(err) != workload.Invalid || len(model.Ordered()) > 0 {
			t.Errorf("%s: %v, orders %v", kind, err, model.Ordered())
		}
	}
}
