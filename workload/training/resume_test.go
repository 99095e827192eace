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
		"a node that does not save":         {first, nil, 1, "has no complete checkpoint"},
		"and the job names no files":        {&workload.Resume{Epoch: 9, Step: 30, Savers: []int{0}, Pathless: true}, nil, 1, "30 "},
		"only an older step is left":        {first, Markers{0: marker("a-N", 20)}, 0, "has no complete checkpoint"},
		"which a person has accepted":       {&workload.Resume{Epoch: 9, Step: 30, Savers: []int{0}, AllowOlder: true}, Markers{0: marker("a-N", 20)}, 0, "20 a-20"},
		"one of two declared parts":         {both, Markers{0: part(0, 2, 30)}, 0, "has no complete checkpoint"},
		"both declared parts":               {both, Markers{0: part(0, 2, 30, 40), 1: part(1, 2, 30)}, 1, "30 step-30"},
		"the same part twice":               {both, Markers{0: part(0, 2, 30), 1: part(0, 2, 30)}, 1, "has no complete checkpoint"},
		"alone, with a step half saved":     {nil, Markers{0: part(0, 2, 10, 20), 1: part(1, 2, 10)}, 0, "10 step-10"},
		"and sees the first one's":          {first, Markers{0: marker("a-N", 30, 40)}, 1, "30 a-30"},
		"all have deleted the step":         {both, Markers{0: marker("a-N", 40, 50), 1: marker("b-N", 30, 40)}, 1, "40 b-40"},
		"a node has overwritten the step":   {both, Markers{0: marker("latest", 30, 40)}, 0, "has no complete checkpoint"},
		"a node has lost its disk":          {both, nil, 1, "has no complete checkpoint"},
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
	left, _ := marker("N", 1, 2, 3).Present(func(path string, _ int64) bool { return path == "2" })
	if got := left.All(); len(got) != 1 || got[0].Step != 2 {
		t.Errorf("%v is left, want step 2", got)
	}
}

// part returns the marker of a node that has written one part into each step's common directory.
func part(index, parts int, steps ...int64) checkpoint.Saved {
	var kept []checkpoint.Kept
	for _, step := range steps {
		kept = checkpoint.Add(kept, checkpoint.Line{Step: step, Path: fmt.Sprint("step-", step), Part: index, Parts: parts}, 1)
	}
	return checkpoint.MarkerOf(kept)
}

func TestANodeCopiesWhatItLacks(t *testing.T) {
	r := workload.Resume{Epoch: 9, Step: 30, Savers: []int{0, 1}}
	for name, tt := range map[string]struct {
		own, other Markers
		want       string
	}{
		"the other's part":           {Markers{0: part(0, 2, 30)}, Markers{1: part(1, 2, 30, 40)}, "rank 1 step 30;"},
		"its own too, from a copy":   {nil, Markers{0: part(0, 2, 30), 1: part(1, 2, 30)}, "rank 0 step 30;rank 1 step 30;"},
		"a newer step that all have": {Markers{0: part(0, 2, 40, 50)}, Markers{1: part(1, 2, 30, 40)}, "rank 1 step 40;"},
		"no older step":              {Markers{0: part(0, 2, 20)}, Markers{1: part(1, 2, 20, 30)}, "missing"},
		"no other undeclared step":   {Markers{0: marker("a-N", 40)}, Markers{1: marker("b-N", 30, 40)}, "missing"},
	} {
		offers := []Offer{{Node: "n2", Markers: tt.other}}
		copies, ok := Copies(tt.own, offers, r.Step, r.Savers)
		if !ok {
			copies, ok = SubstituteCopies(tt.own, offers, r)
		}
		got := ""
		for _, c := range copies {
			got += fmt.Sprintf("rank %d step %d;", c.Rank, c.Step)
		}
		if !ok {
			got = "missing"
		}
		if got != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}

func TestAJobOnOneNodeStartsWithNoLessThanTheLeaderKnows(t *testing.T) {
	course := workload.Course{Saved: &workload.Resume{Epoch: 9, Step: 30, Savers: []int{0}}}
	for want, saved := range map[string]map[string]Markers{
		"epoch-9 40":  {"epoch-9": {0: marker("N", 30, 40)}},
		"epoch-12 35": {"epoch-9": {0: marker("N", 30)}, "epoch-12": {0: marker("N", 35)}},
		"missing":     {"epoch-5": {0: marker("N", 10)}},
	} {
		local := Local{Epoch: 20, Saved: saved}
		p, err := ResumeFrom(Required(course, local), local, 0)
		got := fmt.Sprint(p.Dir, " ", p.Step)
		if workload.KindOf(err) == workload.NotFound {
			got = "missing"
		}
		if got != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}

func TestOnlyEpochsBeforeTheResumedOneAreSuperseded(t *testing.T) {
	saved := map[string]Markers{"epoch-2": nil, "epoch-5": nil, "epoch-9": nil, "epoch-12": nil}
	for keep, want := range []string{"[epoch-2 epoch-5]", "[epoch-2 epoch-5]", "[epoch-2]", "[]"} {
		if got := fmt.Sprint(Superseded(saved, "epoch-9", keep)); got != want {
			t.Errorf("keep %d: got %s, want %s", keep, got, want)
		}
	}
	if got := Superseded(saved, "", 1); got != nil {
		t.Errorf("a job that starts anew supersedes %v", got)
	}
}
