package config

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestAPriceAloneIsNoProfile(t *testing.T) {
	docs, err := Parse("p.yaml", []byte("{kind: DeviceProfile, model: H100, hardware: {price: 30000 USD, life: 2.5y}}"))
	if err != nil {
		t.Fatal(err)
	}
	set := NewSet(docs...)
	want := Hardware{Price: Amount{30_000_000_000, "USD"}, Life: 30}
	if got := set.Hardware("H100"); got == nil || *got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := set.Profile("H100"); got != nil {
		t.Errorf("got the profile %+v, want none", got)
	}
	if got := set.SimilarProfile("NVIDIA H100"); got != "" {
		t.Errorf("got the similar profile %q, want none", got)
	}
	const text = "kind: DeviceProfile\nmodel: H100\nhardware: {price: 30000 USD/device, life: 30 months}\n"
	if got := string(Render(docs[0])); got != text {
		t.Errorf("got %q, want %q", got, text)
	}
}

func TestARigPricesItsModels(t *testing.T) {
	priced := strings.NewReplacer(
		"limit: 450W", "limit: 450W, hardware: {price: 1800 USD, life: 4y}",
		"power: 3.25kW", "power: 3.25kW, hardware: {price: 900 USD, life: 3y}")
	docs, err := Parse("rig.yaml", []byte(priced.Replace(testRig)))
	if err != nil {
		t.Fatal(err)
	}
	for model, want := range map[workload.ModelName]Hardware{
		"RTX 4090":         {Price: Amount{1_800_000_000, "USD"}, Life: 48},
		"Antminer S19 Pro": {Price: Amount{900_000_000, "USD"}, Life: 36},
	} {
		if got := NewSet(docs...).Hardware(model); got == nil || *got != want {
			t.Errorf("%s: got %+v, want %+v", model, got, want)
		}
	}
}

func FuzzParseLife(f *testing.F) {
	for _, seed := range []string{"4y", "2.5 Years", "1mo", "600 months", "601 months", "0y", "0.01y", "999.999999y", "-1y", "4", ""} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		life, err := ParseLife(text)
		if err != nil {
			return
		}
		if life < 1 || life > maxLife {
			t.Errorf("%q: got %d months, want 1 to %d", text, life, maxLife)
		}
		if back, err := ParseLife(life.String()); err != nil || back != life {
			t.Errorf("%q: got %d months and error %v, want %d", life.String(), back, err, life)
		}
	})
}
