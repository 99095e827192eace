package raftlog

import (
	"context"
	"errors"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Room is what a file system may still take and its usable size, in bytes.
type Room struct{ Free, Size int64 }

// diskRoom asks the file system of a directory; a size of 0 means that it does
// not tell.
func diskRoom(dir string) Room {
	var fs syscall.Statfs_t
	if err := syscall.Statfs(dir, &fs); err != nil {
		return Room{}
	}
	d := workload.DiskOfBlocks(int64(fs.Bsize), fs.Blocks, fs.Bfree, fs.Bavail)
	return Room{d.Free, d.Usable()}
}

// floor is the room below which a server is low. It is back when there is twice as much.
func (r Room) floor() int64 { return workload.Disk{Size: r.Size}.LogFloor() }

// keeper watches the room on the disk. A log that meets the end of its disk in the
// middle of a write is out of use until a person has made room and the server was
// started again; one that stops before goes on by itself.
type keeper struct {
	ask  func() Room
	low  atomic.Bool // The server leads only if no other has room.
	full atomic.Bool // The server writes no entry.
	room atomic.Pointer[Room]
}

// roomEvery is how often the room is looked at.
const roomEvery = time.Second

// look notes the room there is and reports whether it has become low or ceased
// to be.
func (k *keeper) look() (turned bool) {
	r := k.ask()
	k.room.Store(&r)
	if r.Size <= 0 {
		return false
	}
	before := k.low.Load()
	low := r.Free < r.floor() || before && r.Free < 2*r.floor()
	k.low.Store(low)
	k.full.Store(r.Free < r.floor()/4)
	return low != before
}

var errFull = errors.New("the disk is nearly full")

// noRoom is the error of entries of this server's own that would not leave room;
// what other leaders send, gate refuses.
func (r *Replica) noRoom() error {
	if !r.keeper.full.Load() {
		return nil
	}
	select {
	case <-r.ready:
		if r.raft != nil && r.IsLeader() {
			return errFull
		}
	default:
	}
	return nil
}

// errLow is what a proposer is told.
func (r *Replica) errLow() error {
	room := r.keeper.room.Load()
	refused := "new jobs"
	if r.keeper.full.Load() {
		refused = "commands"
	}
	const text = "server %s takes no %s: its disk has %d MiB left, and it keeps %d MiB free"
	return workload.Errorf(workload.Unavailable, text, r.conf.ID, refused, room.Free>>20, room.floor()>>20).
		Hint("free up space on the disk of %s, but delete nothing in that directory; the server resumes when %d MiB are free", r.conf.Dir, 2*room.floor()>>20)
}

// passive is how much slower a server with little room is to seek election.
const passive = 10

// LacksRoom returns an error while the disk is nearly full. The log then still takes commands, so that people can stop
// work and free room. Config.Admit should refuse those that can wait.
func (r *Replica) LacksRoom() error {
	if r.keeper.low.Load() {
		return r.errLow()
	}
	return nil
}

// keepRoom hands leadership over while the disk is nearly full, if another server is better off.
func (r *Replica) keepRoom() {
	tick := time.NewTicker(roomEvery)
	defer tick.Stop()
	for {
		select {
		case <-r.closed:
			return
		case <-tick.C:
		}
		if err := r.dropCutFiles(); err != nil {
			r.conf.Logger.Warn("cannot delete old Raft log files", "err", err)
		}
		turned := r.keeper.look()
		low := r.keeper.low.Load()
		if turned && low {
			r.conf.Logger.Error("the disk is nearly full", "server", r.conf.ID, "err", r.errLow())
		} else if turned {
			r.conf.Logger.Info("there is room on the disk again", "server", r.conf.ID)
		}
		leads, successor := r.IsLeader(), ""
		if low && leads {
			successor = r.roomierVoter()
		}
		r.setPassive(low && (!leads || successor != "")) // A passive leader's heartbeats would be late too.
		if successor != "" {
			_ = r.Transfer(context.Background(), successor) // tried again at the next look
		}
	}
}

func (r *Replica) setPassive(on bool) {
	slower := time.Duration(1)
	if on {
		slower = passive
	}
	rc := r.raft.ReloadableConfig()
	if rc.HeartbeatTimeout == slower*r.conf.Timers.Heartbeat {
		return
	}
	rc.HeartbeatTimeout, rc.ElectionTimeout = slower*r.conf.Timers.Heartbeat, slower*r.conf.Timers.Election
	if err := r.raft.ReloadConfig(rc); err != nil {
		r.conf.Logger.Warn("cannot change the election timeout", "err", err)
	}
}

// roomierVoter returns the voter with the most room among those that would take more commands than this low server, or "".
func (r *Replica) roomierVoter() (id string) {
	var most int64
	for _, s := range r.Servers() {
		if !s.Voter || s.ID == r.conf.ID || r.conf.RoomOf == nil {
			continue
		}
		room, low := r.conf.RoomOf(s)
		better := !low && room.Free >= room.floor()
		if r.keeper.full.Load() {
			better = room.Free >= room.floor()/3 // The margin keeps equal disks from taking turns.
		}
		if better && room.Free > most {
			id, most = s.ID, room.Free
		}
	}
	return id
}
