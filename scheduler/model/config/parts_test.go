package config

import (
	"reflect"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestPartsTakeTheirFractionOfAProfile(t *testing.T) {
	const card = "training: {speed: 1.4, power: 400W, powerSteps: [{cap: 300W, speed: 0.9}]}\nidle: 50W\nmodes: [{algorithm: x, hashrate: 1MH/s, power: 200W}]\n"
	docs, err := Parse("p.yaml", []byte("kind: DeviceProfile\nmodel: A100\nparts: true\n"+card+"---\nkind: DeviceProfile\nmodel: H100\n"+card+"---\nkind: DeviceProfile\nmodel: A100 1of2\ntraining: {speed: 1, power: 9W}\nidle: 7W\n"))
	if err != nil {
		t.Fatal(err)
	}
	set := NewSet(docs...)
	for model, want := range map[workload.ModelName]*DeviceProfile{
		"A100 1of4":        {Idle: 13, Training: &TrainingProfile{Speed: 350_000, Power: 100}},
		"A100 MIG 2g.10gb": {Training: &TrainingProfile{Speed: 400_000, Power: 100}},
		"A100 1of2":        {Idle: 7, Training: &TrainingProfile{Speed: workload.One, Power: 9}},
		"H100 1of4":        nil,
		"H200 MIG 1g.18gb": nil,
	} {
		if got := set.Profile(model); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, want %+v", model, got, want)
		}
	}
}

func TestAJobAsksForAPart(t *testing.T) {
	for gang, want := range map[string]string{
		"gpus: 1, part: 25%": "", "gpus: 1, part: 10GiB": "",
		"gpus: 1, part: 0.25": "is no part of a GPU", "gpus: 1, part: 0%": "is no part of a GPU", "gpus: 1, part: 101%": "is no part of a GPU", "gpus: 2, part: 25%": "is for a job of one GPU",
	} {
		spec, err := ParseJob("j.yaml", []byte("kind: Job\nname: j\ngang: {"+gang+"}\nrun: {command: [x]}\n"))
		if want != "" {
			if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "j.yaml:3") {
				t.Errorf("%s: %v", gang, err)
			}
			continue
		}
		back, again := ParseJob("j.yaml", []byte(RenderJob(spec)))
		if err != nil || again != nil || spec.Gang.Part == (workload.PartWish{}) || back.Gang.Part != spec.Gang.Part {
			t.Errorf("%s: %+v %v, read back %+v %v", gang, spec.Gang, err, back.Gang, again)
		}
	}
}
