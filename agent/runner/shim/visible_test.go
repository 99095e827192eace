package shim

import (
	"os"
	"testing"
)

func TestGPUsAreNumberedOnlyWhereNoOtherOpens(t *testing.T) {
	for name, c := range map[string]struct {
		spec Spec
		want string
	}{
		"no other GPU":             {Spec{NumberGPUs: true}, "0,1"},
		"another GPU opens":        {Spec{NumberGPUs: true, Foreign: []string{os.DevNull}}, "GPU-b,GPU-a"},
		"an agent that lists none": {Spec{}, "GPU-b,GPU-a"},
	} {
		want := "CUDA_VISIBLE_DEVICES=" + c.want
		if got := c.spec.numberGPUs([]string{"CUDA_VISIBLE_DEVICES=GPU-b,GPU-a"})[0]; got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}
