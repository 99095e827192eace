package leader

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A plan for more devices than a command can name takes effect all the same, and nothing
// of it is refused because it came in pieces.
func TestALongPlanIsCommittedInPieces(t *testing.T) {
	const nodes, each, most = 8, 500, 256 << 10
	c := ready(t, each)
	for i := range nodes - 1 {
		c.node(workload.NodeID(fmt.Sprintf("n%d", i+2)), each)
	}
	plan, _ := c.decide().Plan()
	pieces := SplitPlan(&plan, c.s.View(), most)
	if len(plan.Moves) != nodes*each || len(pieces) < 3 {
		t.Fatalf("%d moves in %d pieces, want %d in some", len(plan.Moves), len(pieces), nodes*each)
	}
	for _, p := range pieces {
		text, err := state.Encode(state.Command{Plan: p})
		if err != nil || len(text) > most+1000 {
			t.Errorf("a piece has %d bytes, want about %d at most; %v", len(text), most, err)
		}
		if r := c.do(state.Command{Plan: p}); len(r.Refused) > 0 {
			t.Errorf("refused: %+v", r.Refused[0])
		}
	}
	for _, d := range c.s.View().Devices.All() {
		if d.Assigned.Kind != workload.Mining {
			t.Fatalf("%s is to be %s", d.ID, d.Assigned.Kind)
		}
	}
}

// What lowers the draw is committed before what raises it, and a gang with all that makes
// room for it.
func TestPiecesPassNoCap(t *testing.T) {
	c := ready(t, 2000)
	plan, _ := c.decide().Plan()
	c.do(state.Command{Plan: &plan})
	v := c.s.View()
	swap := state.Plan{Waits: []state.Wait{{Job: 9}}, Starts: []state.Start{{Group: 1, Job: 7}}}
	for i, id := range v.DeviceIDs() {
		d := v.Devices.At(id)
		m := state.Move{Device: id, Epoch: d.Epoch, Use: d.Assigned, Work: d.Work}
		switch {
		case i%10 == 0:
			m.Group = 1
		case i%2 == 0:
			m.Work.Watts += 10
		default:
			m.Use, m.Work = workload.Use{Kind: workload.Parked}, state.Work{Watts: 5}
		}
		swap.Moves = append(swap.Moves, m)
	}
	pieces := SplitPlan(&swap, v, 32<<10)
	raised, moves, gangs := false, 0, 0
	for _, p := range pieces {
		grouped := 0
		for _, m := range p.Moves {
			up := m.Work.Watts > v.Devices.At(m.Device).Work.Watts
			if raised && !up {
				t.Fatalf("%s goes down after others went up", m.Device)
			}
			if m.Group > 0 {
				grouped++
			}
		}
		for _, m := range p.Moves {
			raised = raised || m.Work.Watts > v.Devices.At(m.Device).Work.Watts
		}
		if len(p.Starts) > 0 {
			gangs++
			if grouped != 200 {
				t.Errorf("the gang starts with %d of the 200 moves that make room for it", grouped)
			}
		}
		moves += len(p.Moves)
	}
	if moves != 2000 || gangs != 1 || len(pieces) < 5 || len(pieces[len(pieces)-1].Waits) != 1 {
		t.Errorf("%d moves and %d gangs in %d pieces", moves, gangs, len(pieces))
	}
}
