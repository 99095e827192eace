package config_test

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func TestSimilarProfile(t *testing.T) {
	docs, err := config.Parse("x", []byte("kind: DeviceProfile\nmodel: S19j Pro\nidle: 25W\ntraining: {speed: 1, power: 300W}\n---\nkind: DeviceProfile\nmodel: RTX 3080\nidle: 20W\ntraining: {speed: 1, power: 300W}\n---\nkind: DeviceProfile\nmodel: Antminer S21 XP\nidle: 20W\ntraining: {speed: 1, power: 300W}\n"))
	if err != nil {
		t.Fatal(err)
	}
	set := config.NewSet(docs...)
	for model, want := range map[workload.ModelName]string{"Antminer S19j Pro": "S19j Pro", "GeForce RTX 3080 Ti": "RTX 3080", "S21 XP": "Antminer S21 XP", "Antminer S19": "", "": "", "RTX 30": ""} {
		if got := set.SimilarProfile(model); got != want {
			t.Errorf("%s: %q, want %q", model, got, want)
		}
	}
}
