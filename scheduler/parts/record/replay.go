package record

import (
	"context"
	"errors"
	"math"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/audit"
	"github.com/sluice-project/sluice/scheduler/store/history"
)

// replay applies the history to a state, up to an index. After every entry it calls each with the
// command and the changes that people made by it. If the cluster was restored from a backup with
// history, replay revives the state at the same point.
func (s *Service) replay(ctx context.Context, replayed *state.State, upTo uint64, each func(index uint64, c state.Command, changes []audit.Entry) error) error {
	revived := s.machine.View().Revived
	revive := func(before uint64) error {
		for len(revived) > 0 && revived[0].Index < before && revived[0].Index <= upTo {
			r := revived[0]
			revived = revived[1:]
			replayed.Revive(r.At, r.Beyond)
			if err := each(r.Index, state.Command{}, nil); err != nil {
				return err
			}
		}
		return nil
	}
	for e, err := range s.machine.history.Read(0) {
		if errors.Is(err, history.ErrArchive) {
			s.setArchiveError(&s.archiveUnread, err)
		}
		if err != nil {
			return err
		}
		if e.Index > upTo {
			break
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		cmd, err := state.Decode(e.Command)
		if err != nil {
			return err
		}
		if err := revive(e.Index); err != nil {
			return err
		}
		changesOf := audit.Watch(replayed, cmd)
		if err := each(e.Index, cmd, changesOf(replayed.Apply(e.Index, cmd))); err != nil {
			return err
		}
	}
	return revive(math.MaxUint64)
}
