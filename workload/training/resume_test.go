package training

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

// marker returns the marker of a rank that has saved at some steps, each under a name from the format.
func marker(name string, steps ...int64) checkpoint.Saved {
	var kept []checkpoint.Kept
	for _, step := range steps {
		kept = checkpoint.Keep(kept, checkpoint.Kept{Step: step, Path: strings.ReplaceAll(name, "N", fmt.Sprint(step))})
	}
	last := kept[len(kept)-1]
	return checkpoint.Saved{Step: last.Step, Path: last.Path, Earlier: kept[:len(kept)-1]}
}

func TestEveryNodeGoesOnAtTheLeadersStep(t *testing.T) {
	both := &workload.Resume{Epoch: 9, Step: 30, Savers: []int{0, 1}, First: 9}
	first := &workload.Resume{Epoch: 9, Step: 30, Savers: []int{0}, First: 9}
	for name, tt := range map[string]struct {
		decided *workload.Resume
		markers Markers
		rank    int
		want    string
	}{
		"a node that was further":           {both, Markers{0: marker("a-N", 20, 30, 40)}, 0, "30 a-30"},
		"its own shard in a shared place":   {both, Markers{0: marker("a-N", 30), 1: marker("b-N", 30, 40)}, 1, "30 b-30"},
		"a node that does not save":         {first, nil, 1, "30 "},
		"and sees the first one's":          {first, Markers{0: marker("a-N", 30, 40)}, 1, "30 a-30"},
		"all have deleted the step":         {both, Markers{0: marker("a-N", 40, 50), 1: marker("b-N", 30, 40)}, 1, "40 b-40"},
		"a node has overwritten the step":   {both, Markers{0: marker("latest", 30, 40)}, 0, "does not find whole"},
		"a node has lost its disk":          {both, nil, 1, "does not find whole"},
		"the leader knows of no whole save": {&workload.Resume{First: 9}, Markers{0: marker("a-N", 10)}, 0, "none"},
		"an earlier job's, in common":       {&workload.Resume{First: 12}, Markers{0: marker("a-N", 10, 20), 1: marker("b-N", 10)}, 0, "10 a-10"},
		"an earlier job's, apart":           {nil, Markers{0: marker("a-N", 20), 1: marker("b-N", 10)}, 0, "no step in common"},
	} {
		local := Local{Node: "n1", Epoch: 20, Earlier: []string{"epoch-9"}, Saved: map[string]Markers{}}
		if tt.markers != nil {
			local.Saved["epoch-9"] = tt.markers
		}
		p, err := ResumeFrom(tt.decided, local, tt.rank)
		got := fmt.Sprint(p.Step, " ", p.Path)
		if !p.Saved {
			got = "none"
		}
		if (err == nil && got != tt.want) || (err != nil && !strings.Contains(err.Error(), tt.want)) {
			t.Errorf("%s: %s, %v; want %s", name, got, err, tt.want)
		}
	}
}

func TestAMarkerStaysSmallAndForgetsWhatIsDeleted(t *testing.T) {
	steps := make([]int64, 100)
	for i := range steps {
		steps[i] = int64(i)
	}
	if short, long := marker("N", steps...), marker(strings.Repeat("x", 1000)+"N", steps...); len(short.Earlier) != 32 || len(long.Earlier) != 2 || short.Earlier[31].Step != 98 {
		t.Errorf("markers remember %d and %d steps", len(short.Earlier), len(long.Earlier))
	}
	left := marker("N", 1, 2, 3).Present(func(path string) bool { return path == "2" })
	if got := fmt.Sprint(left.All()); got != "[{2 2} {3 }]" {
		t.Errorf("%s is left", got)
	}
}
