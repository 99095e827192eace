package decide_test

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/decidetest"
)

func TestValidateNamesEveryDefect(t *testing.T) {
	for path, breakIt := range map[string]func(*decide.Problem){
		"zones[0].parent":                func(p *decide.Problem) { p.Zones[0].Parent = 3 },
		"zones[0].cap_w":                 func(p *decide.Problem) { p.Zones[0].CapW = 1 << 60 },
		"zones[0].energy_micro_per_kwh":  func(p *decide.Problem) { p.Zones[0].EnergyMicroPerKWh = -(1 << 62) },
		"classes[1].zone":                func(p *decide.Problem) { p.Classes[1].Zone = 1 },
		"classes[0].devices":             func(p *decide.Problem) { p.Classes[0].Devices = -1 },
		"classes[0].idle_watts":          func(p *decide.Problem) { p.Classes[0].IdleWatts = -1 },
		"classes[0].nodes":               func(p *decide.Problem) { p.Classes[0].Devices = 9 },
		"classes[0].nodes[0]":            func(p *decide.Problem) { p.Classes[0].Nodes[0].Free = 9 },
		"mining[1]":                      func(p *decide.Problem) { p.Mining[1].Option = 0 },
		"mining[0].coin":                 func(p *decide.Problem) { p.Mining[0].Coin = 2 },
		"mining[0].gross_micro_per_hour": func(p *decide.Problem) { p.Mining[0].GrossMicroPerHour = decide.MaxScalar + 1 },
		"mining[0].haircut_ppm":          func(p *decide.Problem) { p.Mining[0].HaircutPPM = decide.PPM + 1 },
		"mining[0].watts_meter":          func(p *decide.Problem) { p.Mining[0].WattsMeter = 3 },
		"mining[0].enter_micro":          func(p *decide.Problem) { p.Mining[0].EnterMicro = -1 },
		"mining[0].locked":               func(p *decide.Problem) { p.Mining[0].Locked = 9 },
		"mining[0].horizon_minutes":      func(p *decide.Problem) { p.Mining[0].HorizonMinutes = -1 },
		"classes[0].resting":             func(p *decide.Problem) { p.Classes[0].Resting = p.Classes[0].Devices - p.Mining[0].Current + 1 },
		"jobs[0].tenant":                 func(p *decide.Problem) { p.Jobs[0].Tenant = -1 },
		"jobs[0].kill_micro":             func(p *decide.Problem) { p.Jobs[0].KillMicro = -5 },
		"jobs[0].current":                func(p *decide.Problem) { p.Jobs[0].Current = 1 },
		"jobs[0]":                        func(p *decide.Problem) { p.Jobs[0].Pinned = true },
		"offers[1].per_node":             func(p *decide.Problem) { p.Offers[1].PerNode = 3 },
		"offers[0].width":                func(p *decide.Problem) { p.Offers[0].Width = 0 },
		"offers[0].class":                func(p *decide.Problem) { p.Offers[0].Class = 2 },
		"offers[3].job":                  func(p *decide.Problem) { p.Offers[3].Job = 4 },
		"offers[0].net_micro_per_hour":   func(p *decide.Problem) { p.Offers[0].NetMicroPerHour = -1 },
		"rows[0].tenant":                 func(p *decide.Problem) { p.Rows[0].Tenant = 2 },
		"rows[0].sense":                  func(p *decide.Problem) { p.Rows[0].Sense = decide.AtLeast },
		"rows[0].kind":                   func(p *decide.Problem) { p.Rows[0].Kind = "" },
		"policy.horizon_minutes":         func(p *decide.Problem) { p.Policy.HorizonMinutes = 0 },
		"policy.max_moves":               func(p *decide.Problem) { p.Policy.MaxMoves = -1 },
		"mining":                         func(p *decide.Problem) { p.Mining[0].GrossMicroPerHour = decide.MaxScalar },
	} {
		p := decidetest.Hall()
		breakIt(&p)
		found := false
		for _, x := range decide.Validate(&p) {
			found = found || x.Path == path
		}
		if !found {
			t.Errorf("%s: not named in %v", path, decide.Validate(&p))
		}
	}
}
