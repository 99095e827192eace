package datastore

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/backup/place"
	"github.com/sluice-project/sluice/workload"
)

const (
	probeEvery = 15 * time.Second
	// probeTimeout is the time after which a bucket counts as too slow.
	probeTimeout = 20 * time.Second
)

// Lead checks the store during a term, and tidies the bucket.
func (s *Store) Lead(ctx context.Context) error {
	return s.location.Follow(ctx, func(ctx context.Context, location Location) error {
		return part.Run(ctx, s.watch(location).Repeat, part.Pass(s.audit).Repeat)
	})
}

// watch logs a fault once two probes in a row have failed.
func (s *Store) watch(location Location) part.Pass {
	failed := false
	return func(ctx context.Context) time.Duration {
		if (location.Address == "" && !s.cluster.View().Data.InUse()) || s.Prepare(ctx) != nil {
			return time.Second
		}
		err, again := s.probe(ctx, location.Bucket), failed
		failed = err != nil
		if failed && !again {
			return time.Second
		}
		s.setHealth(ctx, func(h *state.StoreHealth) {
			if err == nil {
				h.Fault = ""
			} else if h.Fault == "" { // Each error has other ports and ids.
				h.Fault = part.Clip(strings.TrimSuffix(err.Error()+"; "+workload.NextOf(err), "; "))
			}
		})
		return probeEvery
	}
}

func (s *Store) probe(ctx context.Context, bucket *place.Bucket) error {
	if bucket == nil {
		_, err := s.planRoom(ctx, roomFor(0))
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return bucket.Write(ctx, s.cluster.View().Data.Prefix+"/probe", strings.NewReader(s.env.Cluster+"\n"))
}

// audit logs the trees that lack a piece.
func (s *Store) audit(ctx context.Context) time.Duration {
	if !s.cluster.View().Data.InUse() {
		return sweepEvery
	}
	onServers, _ := s.Sweep(ctx, false) // Run reports the error.
	inBucket, err := s.Sweep(ctx, true)
	if err != nil && ctx.Err() == nil {
		s.env.Logger.Warn("cannot tidy the store's bucket", "err", err)
	}
	isLive := s.cluster.View().IsLive()
	missing := slices.DeleteFunc(slices.Concat(onServers, inBucket), func(id state.TreeID) bool { return !isLive(id) })
	s.setHealth(ctx, func(h *state.StoreHealth) { h.Missing = missing[:min(len(missing), maxMissing)] })
	return sweepEvery
}

// maxMissing bounds one command.
const maxMissing = 5000

func (s *Store) setHealth(ctx context.Context, change func(*state.StoreHealth)) {
	s.health.Lock()
	defer s.health.Unlock()
	old := s.cluster.View().Data.StoreHealth
	health := old
	change(&health)
	if ctx.Err() != nil || (health.Fault == old.Fault && slices.Equal(health.Missing, old.Missing)) {
		return
	}
	if err := s.record(ctx, state.DataChanged{Checked: &health}); err != nil {
		s.env.Logger.Warn("cannot log the store's health", "err", err)
	}
}
