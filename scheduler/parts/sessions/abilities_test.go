package sessions

import (
	"context"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// proposals is a log that only collects commands.
type proposals struct {
	Group
	view     *state.View
	commands []state.Command
}

func (p *proposals) View() *state.View { return p.view }

func (p *proposals) Propose(_ context.Context, c state.Command) (uint64, state.Result, error) {
	p.commands = append(p.commands, c)
	return 0, state.Result{}, nil
}

func TestAbilitiesEnterTheLogOnceItCanHoldThem(t *testing.T) {
	log := &proposals{view: state.New()}
	s := &Service{group: log}
	ses := &session{node: "n1", unloggedAbilities: abilitiesOf(&sluicev1.Hello{Abilities: &sluicev1.MaintenanceAbilities{Reboot: true}})}
	s.logAbilities(t.Context(), ses)
	expect.Equal(t, "commands before the upgrade is finalized", log.commands, nil)

	log.view.Schema = int(state.FeatureMaintenanceAbilities)
	s.logAbilities(t.Context(), &session{node: "older", unloggedAbilities: abilitiesOf(&sluicev1.Hello{})})
	s.logAbilities(t.Context(), ses)
	want := &workload.MaintenanceAbilities{Reboot: true}
	log.view.Nodes.Put("n1", state.Node{Abilities: want})
	s.logAbilities(t.Context(), ses)
	expect.Equal(t, "commands", log.commands, []state.Command{{Actor: "node/n1", Devices: &state.DevicesChanged{Node: "n1", Abilities: want}}})
	expect.Equal(t, "left to log", ses.unloggedAbilities, nil)
}
