package planner

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

// hall fills a world with nodes of eight, one tenth of them training.
func hall(t testing.TB, devices, jobs int) *world {
	w := newWorld(t)
	w.caps = false
	for i := range 16 {
		w.set(fmt.Sprintf("\nkind: Site\nname: s%d\nzone: UTC\npower: {cap: %dkW, cooling: {pue: 1.1}}\ntariff: flat\n", i, devices/10/16+1))
	}
	models := []string{"g1", "g2", "a1"}
	for i := range devices / 8 {
		w.node(fmt.Sprintf("n%05d", i), fmt.Sprintf("s%d", i%16), models[i/16%3], 8)
	}
	for i := range jobs {
		w.submit(fmt.Sprintf("j%d", i), 1<<(i%5), "0.3", func(s *workload.Spec) { s.Value.Bid += workload.Rate(i % 97 * 1000) })
	}
	return w
}

// A queue of 100,000 jobs of some five hundred kinds on 10,000 devices: what a
// round's question costs, with the view it is made from.
func BenchmarkComposeQueue100k(b *testing.B) {
	for _, jobs := range []int{0, 1_000, 100_000} {
		b.Run(fmt.Sprint(jobs), func(b *testing.B) {
			w := hall(b, 10_000, jobs)
			v := w.s.View()
			var board *Board
			for b.Loop() {
				board = Compose(v, v.Policy, w.at, w.at)
			}
			b.ReportMetric(float64(len(board.Problem.Jobs)), "asked")
			b.ReportMetric(float64(len(board.queue.kins)), "kinds")
		})
	}
}
