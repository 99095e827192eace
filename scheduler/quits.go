package scheduler

import (
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// quit is what the log keeps of mining that failed. While some server is too old to read
// it, it is left out: the end itself must not wait for an upgrade.
func (s *Server) quit(e *sluicev1.WorkloadEvent) *workload.Quit {
	if s.machine.View().AtVersion4() {
		return nil
	}
	return wire.QuitFromProto(e.GetQuit())
}
