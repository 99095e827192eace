package settings

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/atomicfile"
)

// lastFile holds the digests of the flags that the cluster has taken into account. It lies in the data
// directory, so a replaced server has none, and its lack of flags removes nothing.
const lastFile = "settings.json"

const (
	publishEvery = time.Second
	startPoll    = 50 * time.Millisecond // It applies until the server has caught up with the log.
	publishWait  = 10 * time.Second      // After waits no longer.
)

func (s *Service) loadLast() {
	data, err := os.ReadFile(filepath.Join(s.Dir, lastFile))
	if err == nil {
		err = json.Unmarshal(data, &s.last)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.last = nil
		s.Logger.Warn("cannot read the flags of the previous start; keeping the cluster's settings", "err", err)
	}
}

// Run brings this server's flags into the cluster. It goes on after that, because the cluster takes these
// flags again if another server removes its own.
func (s *Service) Run(ctx context.Context) error {
	for !s.group.Started() {
		if !part.Wait(ctx, nil, startPoll) {
			return ctx.Err()
		}
	}
	warned, notePublished := false, sync.OnceFunc(func() { close(s.published) })
	for {
		err := s.publish(ctx)
		if err == nil {
			notePublished()
		}
		failed := err != nil && ctx.Err() == nil && workload.KindOf(err) != workload.Conflict
		if failed && !warned {
			s.Logger.Warn("this server's flags have not reached the cluster; trying again", "err", err)
		}
		warned = failed
		if !part.Wait(ctx, nil, publishEvery) {
			return ctx.Err()
		}
	}
}

// After returns a duty that begins once the log has this server's flags. Otherwise the first backup would
// lack the setting that caused it, and a cluster restored from it would take no backups.
func (s *Service) After(duty part.Loop) part.Loop {
	return func(ctx context.Context) error {
		if !part.Wait(ctx, s.published, publishWait) {
			return ctx.Err()
		}
		return duty(ctx)
	}
}

// publish proposes what this server's flags change.
func (s *Service) publish(ctx context.Context) error {
	if !s.group.View().Has(state.FeatureSharedSettings) {
		return nil
	}
	now := map[string]digests{}
	for _, one := range s.settings {
		if err := s.publishOne(ctx, one); err != nil {
			return err
		}
		one.edited.Store(false)
		now[one.name] = one.own
	}
	if s.last != nil && maps.Equal(s.last, now) {
		return nil
	}
	s.last = now
	data, err := json.Marshal(now)
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(s.Dir, lastFile), data, atomicfile.Options{Mode: 0o600, Sync: true})
}

func (s *Service) publishOne(ctx context.Context, one *setting) error {
	kept, exists := s.group.View().Settings[one.name]
	change := state.SettingChanged{Name: one.name, Over: kept.Index}
	if one.value == nil {
		removed := exists && s.last[one.name].Shared == kept.Digest
		if !removed {
			return nil
		}
		s.Logger.Warn("this server's flags were removed; the cluster drops the setting unless another server has them", "setting", one.name)
		return s.propose(ctx, change)
	}
	// The value is unreadable if the cluster has none, or was restored without its authority.
	value, err := s.keys.Seal().Open(sealContext(one.name), kept.Sealed)
	firstAndAlone := s.last == nil && len(s.group.Servers()) == 1
	wins := err != nil || one.edited.Load() || firstAndAlone
	if !wins || (err == nil && s.digest(value) == one.own.All) {
		return nil
	}
	if err := s.rotateKey(ctx, one, value); err != nil { // It comes first, as it needs the old value after a failure too.
		return err
	}
	if change.Sealed, err = s.keys.Seal().Seal(sealContext(one.name), one.value); err != nil {
		return err
	}
	change.Digest = one.own.Shared
	return s.propose(ctx, change)
}

func (s *Service) propose(ctx context.Context, change state.SettingChanged) error {
	index, _, err := s.group.Propose(ctx, state.Command{Actor: "server/" + s.Self, Setting: &change})
	if err != nil {
		return err
	}
	return part.Await(ctx, s.group, func(v *state.View) bool { return v.Index >= index })
}
