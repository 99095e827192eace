package sessions

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// agentVersion tells released agents, which state no version, by the abilities that they name.
func agentVersion(h *sluicev1.Hello) state.AgentVersion {
	switch {
	case h.Schema > 0:
		return state.AgentVersion(h.Schema)
	case h.ReadsBulks:
		return state.Version12
	case h.Attends:
		return state.Version10 // Version 11 says the same.
	}
	return state.Version4
}

// hostOf adds the caller's address to its host name, which a clone may share.
func hostOf(ctx context.Context, h *sluicev1.Hello) state.Host {
	return state.Host{
		Name:     fmt.Sprintf("%.64s (%s)", cmp.Or(h.Hostname, h.Address), identity.CallerAddress(ctx)),
		Hardware: fmt.Sprintf("%.64s", h.HardwareId),
	}
}

// checkMachine refuses a clone.
func (s *Service) checkMachine(ctx context.Context, v *state.View, reg state.NodeRegistered) error {
	s.hub.mu.Lock()
	update, err := s.hub.nodes.CheckMachine(v, reg, s.hub.steady(), s.Clock.Wall())
	s.hub.mu.Unlock()
	if update != nil {
		s.proposeMachine(ctx, *update)
	}
	return err
}

// logMachines follows a heartbeat. It logs the node's clones, and its agent's version after a raise.
func (s *Service) logMachines(ctx context.Context, ses *session) {
	s.hub.mu.Lock()
	clones := s.hub.nodes.Clones(ses.node, s.hub.steady())
	s.hub.mu.Unlock()
	for _, c := range clones {
		s.proposeMachine(ctx, c)
	}
	if ses.versionLogged {
		return
	}
	v := s.group.View()
	ses.versionLogged = v.Nodes.At(ses.node).Agent == ses.version
	if !ses.versionLogged && v.Has(state.FeatureNodeIdentity) {
		s.proposeMachine(ctx, state.Command{Actor: "node/" + string(ses.node), Devices: &state.DevicesChanged{Node: ses.node, Agent: ses.version}})
	}
}

func (s *Service) proposeMachine(ctx context.Context, c state.Command) {
	if _, _, err := s.group.Propose(ctx, c); err != nil { // The machine's next message brings it up again.
		s.Logger.Warn("cannot record a node's machine details", "err", err)
	}
}

// changedServers returns the servers' addresses unless the node has them.
func (s *session) changedServers(addresses []string) []string {
	if slices.Equal(s.servers, addresses) {
		return nil
	}
	s.servers = addresses
	return addresses
}
