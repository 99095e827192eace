package workload

import (
	"slices"
	"testing"
)

func TestResourcesCombineMemoryAndCPUsApart(t *testing.T) {
	a, b := Resources{Memory: 8, CPUs: 1}, Resources{Memory: 2, CPUs: 4}
	got := []Resources{a.Plus(b), a.Minus(b), a.Min(b), a.Max(b)}
	if want := []Resources{{10, 5}, {6, -3}, {2, 1}, {8, 4}}; !slices.Equal(got, want) {
		t.Errorf("got the sum, difference, minimum and maximum %v, want %v", got, want)
	}
}

func TestOnlyWhatARequestAsksForMustBeFree(t *testing.T) {
	for name, c := range map[string]struct {
		request, free Resources
		covered       PPM
	}{
		"exactly enough":             {Resources{8, 4}, Resources{8, 4}, One},
		"more than enough":           {Resources{8, 4}, Resources{16, 8}, One},
		"too little memory":          {Resources{8, 4}, Resources{2, 4}, One / 4},
		"too few CPUs":               {Resources{8, 4}, Resources{8, 2}, One / 2},
		"the shorter of both":        {Resources{8, 4}, Resources{4, 1}, One / 4},
		"unasked CPUs overcommitted": {Resources{Memory: 8}, Resources{8, -1}, One},
		"asked memory overcommitted": {Resources{Memory: 8}, Resources{-8, 4}, 0},
	} {
		fits, covered := c.request.FitsIn(c.free), c.request.Coverage(c.free)
		if want := c.covered == One; fits != want || covered != c.covered {
			t.Errorf("%s: got fits %t with coverage %d, want %t with %d", name, fits, covered, want, c.covered)
		}
	}
}

func TestWhatANodeHasNotReportedIsUnlimited(t *testing.T) {
	got := []Resources{Machine{}.Capacity(), Machine{Memory: 64}.Capacity(), Machine{Processors: 8}.Capacity()}
	if want := []Resources{{Unlimited, Unlimited}, {64, Unlimited}, {Unlimited, 8000}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestARequestTakesNothingOfANodeWithoutItsGPUs(t *testing.T) {
	r := (&Spec{Run: Run{Memory: HostShare{Amount: 64}, CPUs: HostShare{Amount: 8, PerGPU: true}}}).Request()
	if got, want := []Resources{r.On(0), r.On(1), r.On(3)}, []Resources{{}, {64, 8}, {64, 24}}; !slices.Equal(got, want) {
		t.Errorf("got %v for 0, 1 and 3 GPUs, want %v", got, want)
	}
}

func TestFreeResourcesBoundAJobsGPUsOnANode(t *testing.T) {
	free := Resources{Memory: 64, CPUs: 8}
	for request, want := range map[Request]int{
		{}:                              MaxGang,
		{Memory: HostShare{Amount: 64}}: MaxGang,
		{Memory: HostShare{Amount: 65}}: 0,
		{Memory: HostShare{Amount: 20, PerGPU: true}}: 3,
		{CPUs: HostShare{Amount: 8, PerGPU: true}}:    1,
	} {
		if got := request.MaxGPUs(free); got != want {
			t.Errorf("%s: got %d GPUs, want %d", request, got, want)
		}
		if got, want := request.IsZero(), request == (Request{}); got != want {
			t.Errorf("%s: got IsZero %t, want %t", request, got, want)
		}
	}
}
