// Package access serves people's requests: logs, commands and signals in jobs, and actions on devices.
package access

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/agent/parts/part"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// Config has the part's settings, as in agent.Config.
type Config struct {
	KeepLogs time.Duration
}

// Needs is all that the part asks of the rest of the agent.
type Needs struct {
	Files interface {
		SendCheckpoint(pb.AgentService_AttendClient, *pb.CheckpointRead) *pb.VisitEnd
		ServeFiles(pb.AgentService_AttendClient, *pb.JobFiles) *pb.VisitEnd
	}
	Supervisor interface {
		Rebooted(workload.DeviceID, time.Duration)
	}
}

// Server holds the open requests.
type Server struct {
	*part.Node
	Needs
	config Config

	tails        part.PerSession[map[uint64]context.CancelFunc]
	execSessions *execSessions
}

// New returns the part without its Needs.
func New(node *part.Node, config Config) *Server {
	return &Server{Node: node, config: config, execSessions: &execSessions{signals: map[string]*signalOutcome{}}}
}
