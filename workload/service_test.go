package workload

import (
	"fmt"
	"slices"
	"testing"
)

func TestOnlyAutoscalingNeedsLoadMetrics(t *testing.T) {
	metrics := func(n int) (names []string) {
		for i := range n {
			names = append(names, fmt.Sprint("requests_", i))
		}
		return names
	}
	fixed, scaled := Scaling{Min: 1, Max: 1}, Scaling{Min: 1, Max: 2, Each: 8}
	for name, c := range map[string]struct {
		spec ServiceSpec
		want []string
	}{
		"fixed":            {ServiceSpec{Replicas: fixed, Serve: &Serve{}}, nil},
		"scaled without":   {ServiceSpec{Replicas: scaled, Serve: &Serve{}}, []string{"serve.load"}},
		"scaled with one":  {ServiceSpec{Replicas: scaled, Serve: &Serve{Load: metrics(1)}}, nil},
		"the most metrics": {ServiceSpec{Replicas: scaled, Serve: &Serve{Load: metrics(MaxLoadMetrics)}}, nil},
		"one too many":     {ServiceSpec{Replicas: scaled, Serve: &Serve{Load: metrics(MaxLoadMetrics + 1)}}, []string{"serve.load"}},
		"no server":        {ServiceSpec{Replicas: scaled}, []string{"serve"}},
	} {
		c.spec.Job = Spec{Name: "chat", Gang: Gang{GPUs: 1}, Run: Run{Command: []string{"serve"}}}
		var got []string
		for _, p := range c.spec.Validate() {
			got = append(got, p.Path)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got problems at %q, want them at %q", name, got, c.want)
		}
	}
}
