package etcd

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/sluice-project/sluice/workload/pace"
)

// Watch delivers the policy after every change. Each delivery is a whole
// snapshot read at one revision, so that whatever the watch itself loses (an
// outage, a compaction) cannot be missed or applied twice.
func (s *Source) Watch(ctx context.Context, after int64) <-chan config.Snapshot {
	out := make(chan config.Snapshot, 1)
	go func() {
		defer close(out)
		var seen position
		for ctx.Err() == nil {
			snap, at, err := s.read(ctx)
			if err != nil {
				pace.Sleep(ctx, s.probe/10)
				continue
			}
			if at.raw != seen.raw && (seen.raw != 0 || snap.Regressed || snap.Revision > after) {
				deliver(out, snap)
			}
			seen = at
			s.await(ctx, at)
		}
	}()
	return out
}

// deliver replaces what a slow reader has not taken yet.
func deliver(out chan config.Snapshot, snap config.Snapshot) {
	select {
	case <-out:
	default:
	}
	out <- snap // one writer: there is room now
}

// await returns when something may have changed since etcd was read: an event,
// the end of the watch, or a probe that finds etcd gone back in time, which a
// watch for a later revision would sleep through.
func (s *Source) await(ctx context.Context, since position) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ch := s.client.Watch(clientv3.WithRequireLeader(ctx), s.prefix, clientv3.WithPrefix(), clientv3.WithRev(since.raw+1))
	tick := time.NewTicker(s.probe)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case resp, ok := <-ch:
			if !ok || resp.Err() != nil {
				pace.Sleep(ctx, s.probe/100)
				return
			}
			if len(resp.Events) > 0 {
				return
			}
		case <-tick.C:
			if s.wentBack(ctx, since) {
				return
			}
		}
	}
}

// wentBack asks for etcd's revision and cluster.
func (s *Source) wentBack(ctx context.Context, since position) bool {
	call, cancel := s.call(ctx)
	defer cancel()
	resp, err := s.client.Get(call, s.prefix+metaKey, clientv3.WithKeysOnly())
	return err == nil && (resp.Header.Revision < since.raw || resp.Header.ClusterId != since.cluster)
}
