package control_test

import (
	"testing"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
)

func FuzzLogins(f *testing.F) {
	f.Add("antminer root root\n192.0.2.0/24 a b # c")
	f.Fuzz(func(t *testing.T, s string) {
		l, err := control.ParseLogins(s)
		for _, r := range l {
			if err == nil && r.Login.Password == "" {
				t.Error("a rule without a password")
			}
		}
	})
}

func FuzzSealed(f *testing.F) {
	f.Add("QUJDREVGR0hJSktMTU5PUA==")
	f.Fuzz(func(t *testing.T, s string) { control.V2Open([32]byte{1}, s) })
}
