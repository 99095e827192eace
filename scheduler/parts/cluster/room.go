package cluster

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
)

// admitOnFullDisk refuses new jobs while the leader's disk is nearly full. The last room is for the orders that stop
// work, revoke or delete, and for the plans and reports that carry them out.
func (s *Service) admitOnFullDisk(command []byte) error {
	lack := s.replica.LacksRoom()
	if lack == nil {
		return nil
	}
	if c, err := state.Decode(command); err == nil && c.Submit != nil {
		return lack
	}
	return nil
}

// roomOf implements raftlog.Config.RoomOf.
func (s *Service) roomOf(m raftlog.Server) (room raftlog.Room, low bool) {
	d := s.Ask(context.Background(), m)
	if d.GetTrouble() != "" && !d.GetDiskLow() {
		return room, false
	}
	return raftlog.Room{Free: d.GetDiskFree(), Size: d.GetDiskSize()}, d.GetDiskLow()
}
