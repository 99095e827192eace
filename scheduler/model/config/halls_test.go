package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestWhatAHallMayNotSay(t *testing.T) {
	const base = "kind: Site\nname: s\nzone: UTC\npower: {ramp: 2kW/min, halls: [{name: a}]}\n---\nkind: Tenant\nname: bare\n---\nkind: Tenant\nname: a\nmachines: [{macs: [\"02:00:00:00:00:01\"]}]\n---\n"
	pool := func(name, more string) string {
		return "kind: Pool\nname: " + name + "\ncoin: BTC\nendpoints: [\"stratum+tcp://127.0.0.1:1\"]\nscheme: FPPS\nwallet: w\n" + more + "\n"
	}
	for _, c := range []struct{ text, want string }{
		{"kind: Site\nname: t\nzone: UTC\npower: {ramp: 2kW}", "not a power a minute"},
		{"kind: Site\nname: t\nzone: UTC\npower: {ramp: 0W/min}", "out of range"},
		{"kind: DeviceProfile\nmodel: g\nidle: 1W\nmodes: [{algorithm: a, hashrate: 1H/s, power: 2W, clocks: {core: -5MHz}}]", "out of range"},
		{"kind: Tenant\nname: t\nmachines: [{macs: [nobody]}]", "not a MAC"},
		{"kind: Tenant\nname: t\nmachines: [{macs: [02-00-00-00-00-01]}]", `tenant "a" has, too`},
		{"kind: Tenant\nname: t\nmachines: [{site: s, rack: r}]", "needs the hall"},
		{"kind: Tenant\nname: t\nmachines: [{site: s, hall: b}]", `no hall named "b"`},
		{pool("p", "scope: {site: s, hall: b}"), `no hall named "b"`},
		{pool("p", "scope: {tenant: bare}"), "has no machines"},
		{pool("p", "share: 60%") + "---\n" + pool("q", "share: 50%"), "add up to 110.0 %"},
	} {
		docs, err := Parse("f.yaml", []byte(base+c.text))
		said := fmt.Sprint(err)
		if err == nil {
			said = fmt.Sprint(Validate(NewSet(docs...)))
		}
		if !strings.Contains(said, c.want) {
			t.Errorf("%s\nwant %q in %s", c.text, c.want, said)
		}
	}
}
