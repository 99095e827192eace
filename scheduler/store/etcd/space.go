package etcd

import (
	"context"
	"errors"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
)

// Alarm names an alarm under which all members refuse writes, such as NOSPACE, or is empty.
func (e *Embedded) Alarm() string {
	if alarms := e.etcd.Server.Alarms(); len(alarms) > 0 {
		return alarms[0].Alarm.String()
	}
	return ""
}

// Size returns the bytes of the database, and those at which it refuses writes.
func (e *Embedded) Size() (bytes, quota int64) {
	return e.etcd.Server.Backend().Size(), e.etcd.Server.Cfg.QuotaBackendBytes
}

// Reclaim shrinks a database that has passed half of its quota, and lifts NOSPACE once there is room.
// One goroutine at a time may call it.
func (e *Embedded) Reclaim(ctx context.Context) error {
	done := make(chan error, 1)
	go func() { done <- e.reclaim(ctx) }() // failureHook may end this goroutine.
	select {
	case err := <-done:
		return err
	case <-e.alive.Done():
		return context.Cause(e.alive)
	}
}

func (e *Embedded) reclaim(ctx context.Context) error {
	server := e.etcd.Server
	quota := server.Cfg.QuotaBackendBytes
	if server.Backend().Size() > max(quota/2, e.shrunkTo+quota/8) { // Live keys alone may fill half.
		_, err := server.Compact(ctx, &etcdserverpb.CompactionRequest{Revision: server.KV().Rev(), Physical: true})
		if err != nil && !errors.Is(err, mvcc.ErrCompacted) { // Another member may have been first.
			return err
		}
		if err := server.Defragment(); err != nil {
			return err
		}
		e.shrunkTo = server.Backend().Size()
	}
	for _, alarm := range server.Alarms() {
		if alarm.Alarm != etcdserverpb.AlarmType_NOSPACE || server.Backend().Size() > quota*3/4 {
			continue
		}
		disarm := &etcdserverpb.AlarmRequest{Action: etcdserverpb.AlarmRequest_DEACTIVATE, MemberID: alarm.MemberID, Alarm: alarm.Alarm}
		if _, err := server.Alarm(ctx, disarm); err != nil {
			return err
		}
	}
	return nil
}
