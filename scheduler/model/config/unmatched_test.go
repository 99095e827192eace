package config

import (
	"slices"
	"testing"
)

func TestUnmatched(t *testing.T) {
	profile := func(algorithms ...string) Document {
		d := Document{Kind: KindDeviceProfile, Name: "S19j Pro", DeviceProfile: &DeviceProfile{}}
		for _, a := range algorithms {
			d.DeviceProfile.Modes = append(d.DeviceProfile.Modes, Mode{Algorithm: a})
		}
		return d
	}
	btc := Document{Kind: KindCoin, Name: "BTC", Coin: &Coin{Algorithm: "sha256d"}}
	for _, c := range []struct {
		profile Document
		want    []string
	}{
		{profile("SHA-256"), []string{"DeviceProfile/S19j Pro: no coin is mined by SHA-256; did you mean sha256d?"}},
		{profile("scrypt"), []string{"DeviceProfile/S19j Pro: no coin is mined by scrypt"}},
		{profile("scrypt", "x11"), []string{"DeviceProfile/S19j Pro: no coin is mined by scrypt, x11"}},
		{profile("sha256d", "scrypt"), nil},
		{profile(), nil},
	} {
		if got := Unmatched(NewSet(btc, c.profile), []Edit{{Put: &c.profile}}); !slices.Equal(got, c.want) {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
	if got := btc.Unmatched(NewSet(btc, profile("SHA256D"))); !slices.Equal(got, []string{"Coin/BTC: no profile has a mode for sha256d; did you mean SHA256D?"}) {
		t.Errorf("%q", got)
	}
}
