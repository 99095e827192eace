package planner

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// World lends the fixture to preview_test.go, which holds previews against the rounds that follow them.
type World = world

var NewWorld, Start, TariffAt, DearTariff, TargetOf = newWorld, start, price, dearTariff, target

func (w *world) At() workload.Instant                      { return w.at }
func (w *world) Docs() *config.Set                         { return w.docs }
func (w *world) UseDocs(docs *config.Set)                  { w.docs = docs }
func (w *world) Round() *Round                             { return w.round }
func (w *world) State() *state.State                       { return w.s }
func (w *world) Node(name, place, model string, n int)     { w.node(name, place, model, n) }
func (w *world) Pass(d time.Duration)                      { w.pass(d) }
func (w *world) Run() state.Plan                           { return w.run() }
func (w *world) Set(yaml ...string)                        { w.set(yaml...) }
func (w *world) WantUses(want map[string]int)              { w.wantUses(want) }
func (w *world) WantReason(use string, code workload.Code) { w.wantReason(use, code) }

func (w *world) Submit(name string, gpus int, bid string, edit ...func(*workload.Spec)) workload.JobID {
	return w.submit(name, gpus, bid, edit...)
}
