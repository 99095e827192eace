package replay

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

var firstHall = flag.Uint64("first-hall", 1, "seed of the first of the 20 mixed halls")

func uninterrupted() error { return nil }

func splitNet(t *testing.T, s Scene, split Split) workload.Money {
	t.Helper()
	o, err := PlaySplit(s, split, uninterrupted)
	if err != nil {
		t.Fatal(err)
	}
	return o.Net()
}

// searchBestSplit searches as sluice sim run does.
func searchBestSplit(t *testing.T, s Scene) (best Split, bestNet workload.Money) {
	t.Helper()
	search := s.NewSplitSearch()
	splits, proposed := []Split{{}, s.DefaultSplit()}, 0
	for len(splits) > 0 {
		for _, split := range splits {
			net := splitNet(t, s, split)
			search.Record(split, net)
			if best == nil || net > bestNet {
				best, bestNet = split, net
			}
		}
		var err error
		if splits, err = search.Next(uninterrupted); err != nil {
			t.Fatal(err)
		}
		proposed += len(splits)
	}
	if proposed > search.MaxPlays() {
		t.Errorf("got %d plays, want at most %d", proposed, search.MaxPlays())
	}
	return best, bestNet
}

// wantStatedGain compares Sluice's gain over the split that the search finds with its gain over the best of all splits.
func wantStatedGain(t *testing.T, s Scene, fleet []cards, withinPoints float64) {
	t.Helper()
	var nets []workload.Money
	for _, split := range everySplit(fleet) {
		nets = append(nets, splitNet(t, s, split))
	}
	_, found := searchBestSplit(t, s)
	sluice, err := Play(s, Sluice, uninterrupted)
	if err != nil {
		t.Fatal(err)
	}
	gainOver := func(net workload.Money) float64 { return 100 * (float64(sluice.Net())/float64(net) - 1) }
	got, want := gainOver(found), gainOver(slices.Max(nets))
	t.Logf("%d GPUs, %d jobs, %d splits: the gain is %.2f %%, and overstated by %.2f points", s.GPUs(), len(s.Jobs), len(nets), want, got-want)
	if got-want > withinPoints {
		t.Errorf("got a gain of %.2f %%, want at most %g points above %.2f %%; the fleet is %+v", got, withinPoints, want, fleet)
	}
}

func TestTheStatedGainIsNearThatOverTheBestSplit(t *testing.T) {
	var seeds []uint64
	for i := range uint64(20) {
		seeds = append(seeds, *firstHall+i)
	}
	for _, seed := range testenv.Size([]uint64{9}, seeds) { // That hall has few splits and jobs.
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s, fleet := drawMixedHall(t, seed)
			wantStatedGain(t, s, fleet, 1)
		})
	}
}

// The estimate knows a ban and a cap only from the plays.
func TestTheSplitSearchUnderLimits(t *testing.T) {
	for _, seed := range testenv.Size([]uint64{10}, []uint64{9, 10, 11, 15, 18, 19}) { // These halls have one model with both uses.
		free, _ := drawMixedHall(t, seed)
		gpus := float64(free.GPUs())
		limits := []struct {
			name, document string
			withinPoints   float64
		}{
			{"ban", "kind: Calendar\nname: daytime\nforbids: [mine]\nwindow: {hours: \"06:00-20:00\"}", 1},
			{"cap", cappedSite(fmt.Sprintf("cap: %.0fW", 200*gpus)), 1},
			{"quota", fmt.Sprintf("%senergyQuota: {amount: %.0fkWh, per: month}", site, 0.18*gpus*24*28), 1},
		}
		for _, limit := range testenv.Sample(limits, 1) {
			t.Run(fmt.Sprint(limit.name, "/", seed), func(t *testing.T) {
				s, fleet := drawMixedHall(t, seed, limit.document)
				wantStatedGain(t, s, fleet, limit.withinPoints)
			})
		}
	}
}

// The jobs alone would use more than the quota. Of all 25 splits, those with 12 to 14 mining GPUs earn most.
func TestTheSplitSearchKnowsThatAQuotaStopsJobs(t *testing.T) {
	s, fleet := drawMixedHall(t, 15, site+"energyQuota: {amount: 3871kWh, per: month}")
	_, got := searchBestSplit(t, s)
	if want := splitNet(t, s, everySplit(fleet)[14]); got < want {
		t.Errorf("got a split with a profit of %d, want at least %d", got, want)
	}
}

// Two jobs ask for four GPUs all day. One runs on the cards that cannot mine, and one needs four of the eight others.
func TestGPUsWithOneUseKeepIt(t *testing.T) {
	s := gpuHall(t, []cards{
		{model: "both", count: 8, speed: 1, usdPerDay: 2},
		{model: "jobs", count: 4, speed: 1},
		{model: "miner", count: 4, usdPerDay: 2},
		{model: "unwanted", count: 4, speed: 1, usdPerDay: 2},
	}, 1)
	j := job(begin, 4, 24*time.Hour, 1_000_000)
	j.Spec.Gang.Models = []workload.ModelName{"both", "jobs"}
	s.Jobs = []Job{j, j}
	best, _ := searchBestSplit(t, s)
	want := []ModelSplit{{"both", 4, 4}, {"jobs", 4, 0}, {"miner", 0, 4}, {"unwanted", 0, 4}}
	if got := s.SplitByModel(best); !slices.Equal(got, want) {
		t.Errorf("got the split %+v, want %+v", got, want)
	}
}

func TestTheSplitSearchVariesOnlyGPUsWithBothUses(t *testing.T) {
	for both, want := range map[int]int{0: 1, 2: 3, 12: maxSplitPlays} {
		s := gpuHall(t, []cards{
			{model: "both", count: both, speed: 1, usdPerDay: 2},
			{model: "jobs", count: 2, speed: 1},
			{model: "miner", count: 2, usdPerDay: 2},
		}, 1)
		s.Jobs = []Job{job(begin, 1, time.Hour, 1_000_000)}
		search := s.NewSplitSearch()
		expect.Equal(t, fmt.Sprint("the most plays with ", both, " GPUs that have both uses"), search.MaxPlays(), want)
		var played []Split
		for range want + 1 {
			splits, err := search.Next(uninterrupted)
			expect.NoError(t, err)
			for _, split := range splits {
				byModel := s.SplitByModel(split)
				expect.Equal(t, "the GPUs with one use", byModel[len(byModel)-2:], []ModelSplit{{"jobs", 2, 0}, {"miner", 0, 2}})
				if slices.ContainsFunc(played, func(other Split) bool { return maps.Equal(split, other) }) {
					t.Errorf("got the split %+v twice, want it once", byModel)
				}
				search.Record(split, 0)
				played = append(played, split)
			}
		}
		if len(played) == 0 || len(played) > want {
			t.Fatalf("got %d plays, want 1 to %d", len(played), want)
		}
		expect.Equal(t, "the mining GPUs of the first play", len(played[0]), both+2)
	}
}

func TestTheSplitSearchCanBeInterrupted(t *testing.T) {
	s, _ := drawMixedHall(t, 1)
	want := errors.New("interrupted")
	if _, got := s.NewSplitSearch().Next(func() error { return want }); !errors.Is(got, want) {
		t.Errorf("got the error %v, want %v", got, want)
	}
}

func TestMiningTakesAModelsLastGroupsFirst(t *testing.T) {
	group := gpuGroup{gpus: make([]workload.DeviceID, 4), mines: true, runsJobs: true}
	s := SplitSearch{estimator: &splitEstimator{groups: []gpuGroup{group, group, group}}, models: []dualUseModel{{groups: []int{0, 1, 2}}}}
	expect.Equal(t, "six mining GPUs by group", s.miningByGroup([]int{6}), []int{0, 2, 4})
}

func TestTheSearchPlaysBothExtremesFirstOnlyUnderAQuota(t *testing.T) {
	for _, quota := range []bool{false, true} {
		s := gpuHall(t, []cards{{model: "both", count: 8, speed: 1, usdPerDay: 4.8}}, 1)
		s.Jobs = []Job{{At: s.From, Spec: workload.Spec{Gang: workload.Gang{GPUs: 3}, Value: workload.Value{Bid: 1e6}}}}
		search := s.NewSplitSearch()
		want := []int{8, 5} // The job pays more than mining, so its three GPUs stay free.
		if quota {
			search.estimator.spareWh = map[workload.SiteName]int64{"north": 1e9}
			want = []int{8, 0}
		}
		splits, err := search.Next(uninterrupted)
		expect.NoError(t, err)
		var got []int
		for _, split := range splits {
			got = append(got, len(split))
		}
		expect.Equal(t, fmt.Sprint("mining GPUs, with a quota: ", quota), got, want)
	}
}

// searchAmong has a model for each width, with so many GPUs. Each mines for 100, and a job that pays 1,000 for each GPU needs
// three of every model.
func searchAmong(widths ...int) *SplitSearch {
	s := &SplitSearch{estimator: &splitEstimator{until: workload.HourMillis}, byCounts: map[string]*splitCandidate{}}
	for i, gpus := range widths {
		group := gpuGroup{sample: &state.Device{}, mining: groupWork{margin: 100}, mines: true, runsJobs: true}
		for slot := range gpus {
			group.gpus = append(group.gpus, workload.NewDeviceID(workload.NodeID(fmt.Sprint("n", i)), slot))
		}
		s.estimator.groups = append(s.estimator.groups, group)
		s.estimator.jobs = append(s.estimator.jobs, batchJob{gpus: 3, placements: []placement{{group: i, speed: workload.One, margin: 1000}}})
		s.models = append(s.models, dualUseModel{groups: []int{i}, gpus: gpus})
	}
	return s
}

func TestAClimbFindsTheBestSplitFromEitherExtreme(t *testing.T) {
	for _, from := range [][]int{{0, 0}, {40, 25}} {
		s := searchAmong(40, 25)
		expect.NoError(t, s.climb(s.candidate(from), uninterrupted))
		expect.Equal(t, fmt.Sprint("the mining GPUs from ", from), s.ranked()[0].counts, []int{40 - 3, 25 - 3})
	}
}

func TestASearchAmongManyModelsKeepsToItsBounds(t *testing.T) {
	s := searchAmong(slices.Repeat([]int{64}, 16)...)
	plays := 0
	for range maxSplitPlays {
		splits, err := s.Next(uninterrupted)
		expect.NoError(t, err)
		for _, split := range splits {
			s.Record(split, 0)
			plays++
		}
	}
	expect.Equal(t, "plays and estimates", []int{plays, len(s.candidates)}, []int{maxSplitPlays, maxEstimates})
}

func TestOnlyGPUsThatCanMineAndSuitNoJobAlwaysMine(t *testing.T) {
	four := make([]workload.DeviceID, 4)
	s := SplitSearch{estimator: &splitEstimator{groups: []gpuGroup{{gpus: four, mines: true}, {gpus: four, runsJobs: true}, {gpus: four}}}}
	expect.Equal(t, "mining GPUs by group", s.miningByGroup(nil), []int{4, 0, 0})
}

func TestAScenesGPUsMineOnlyIfOneHasAWayTo(t *testing.T) {
	fleet := []cards{{model: "trains", count: 1, speed: 1}, {model: "mines", count: 1, usdPerDay: 4.8}}
	s := gpuHall(t, fleet, 1)
	expect.Equal(t, "with a GPU that mines", s.GPUsMine(), true)
	s.Start.Devices.Ref(fleet[1].id(0)).Kind = workload.ASIC
	expect.Equal(t, "if that is an ASIC", s.GPUsMine(), false)
}
