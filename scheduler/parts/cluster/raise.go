package cluster

import (
	"context"
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

// Raise raises the command version once a person confirms that no older program will return. covers
// checks that the newest backup allows a rollback. Only the leader can raise it.
func (s *Service) Raise(ctx context.Context, req *sluicev1.RaiseCommandsRequest, covers func(context.Context, *sluicev1.Backups) error) (*sluicev1.RaiseCommandsResponse, error) {
	s.joining.Lock()
	defer s.joining.Unlock()
	from, to := s.View().Agreed(), int(s.schema)
	out := &sluicev1.RaiseCommandsResponse{From: int32(from), To: int32(to)}
	newest := s.newestBackup(ctx)
	out.BackupMs = newest.GetNewestMs()
	if from >= to {
		out.To = out.From
		return out, nil
	}
	s.findOutdated(ctx)
	if behind := s.behindNow(); len(behind) > 0 {
		return nil, workload.Errorf(workload.Conflict, "server %s does not support cluster version %d, or does not answer", strings.Join(behind, ", "), to).
			Hint("upgrade and start it, or remove it if it is gone permanently: sluice cluster members")
	}
	if !req.WithoutBackup {
		if err := covers(ctx, newest); err != nil {
			return nil, err
		}
	}
	actor := identity.CallerFrom(ctx).Actor()
	if err := s.raise(ctx, actor); err != nil {
		return nil, err
	}
	s.Note(ctx, "raised", "commands", fmt.Sprintf("%d to %d", from, to))
	s.Logger.Info("the cluster uses newer commands; an older program cannot come back", "from", from, "to", to, "by", actor, "without backup", req.WithoutBackup)
	return out, nil
}

// newestBackup returns the backup status of the server that took the newest backup.
func (s *Service) newestBackup(ctx context.Context) *sluicev1.Backups {
	var newest *sluicev1.Backups
	for _, m := range s.replica.Servers() {
		if d := s.Ask(ctx, m); d != nil && d.GetBackups().GetNewestMs() > newest.GetNewestMs() {
			newest = d.GetBackups()
		}
	}
	return newest
}
