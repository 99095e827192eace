package solve

import "github.com/sluice-project/sluice/scheduler/decision/decide"

// sampled is a job that stands for weight jobs like it.
type sampled struct {
	job    int32
	weight float64
}

const (
	sampleOffers = 20_000 // fewer are quicker visited than sampled
	sampleEvery  = 8      // of the jobs that are not wide
	sampleWide   = 256    // devices; jobs as wide as this are few and each counts
)

// walkSample is run with most of its sweeps over a sample of the jobs: steps are
// large at first and ask only for a direction, which a part of the jobs shows as
// well. The last sweeps see all of them, and only those count as a bound.
func (g *pricer) walkSample(sweeps int64) {
	g.stand()
	g.run(sweeps, 1, 0.0005)
	g.restore()
	g.sample, g.best = nil, inf
	g.run(max(1, sweeps/8), 0.01, 0.0003)
}

// stand chooses jobs that stand for all while prices are far from settled: every
// wide one, and one in sampleEvery of the others of each width, as they come.
func (g *pricer) stand() {
	in, p := g.in, g.in.p
	seen := map[int64]int{}
	for j := range p.Jobs {
		lo, hi := in.offLo[j], in.offLo[j+1]
		if lo == hi {
			continue
		}
		w := p.Offers[hi-1].Width
		if in.must[j] || p.Jobs[j].Current != decide.None || w >= sampleWide {
			g.sample = append(g.sample, sampled{int32(j), 1})
			continue
		}
		if seen[w]%sampleEvery == 0 {
			g.sample = append(g.sample, sampled{int32(j), sampleEvery})
		}
		seen[w]++
	}
}
