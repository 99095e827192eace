package part

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
)

// Group describes the cluster's servers as this server sees them.
type Group struct {
	Cluster  string
	Version  string
	Self     string
	Leader   string
	Term     uint64
	LogIndex uint64
	Backup   workload.Condition // It fails while this server cannot take the backup that is due.
	Notices  workload.Condition // It fails while this server cannot deliver notifications.
	Servers  []GroupServer
	Faults   []incident.Fault // Only the leader runs the checks that find them.
	// Dismissed says why each server was sent away that has lately come back after a rescue.
	Dismissed map[string]string
	// Clocks holds the offset from the right time of each node whose clock is wrong. Only the leader knows it.
	Clocks map[workload.NodeID]time.Duration
}

// GroupServer describes one server. Its State is leader, follower or unreachable.
type GroupServer struct {
	ID, Address, State string
	Voter              bool

	Trouble string             // Trouble says why the server accepts no commands.
	DiskLow bool               // DiskLow is set if the trouble is a full disk.
	Store   workload.Condition // It fails while the server cannot read the policy store.
}

// Member is another server of the group.
type Member struct {
	ID      string
	Life    string // It tells the server's data directory from any that it had before.
	Address string // It is for gRPC, and empty while it is not known.
}

// Host is what a server knows of itself and its machine.
type Host struct {
	Free, Size   int64                // They are bytes of the data directory's disk. Size is 0 if unknown.
	Low          bool                 // The disk is so full that the server accepts no new jobs.
	ClockLead    time.Duration        // The clock is ahead by this much, or behind if negative. It is 0 for a reliable clock.
	Certificates map[string]time.Time // It maps each certificate's purpose to its expiry.
	Backup       time.Time            // This server took its newest backup then. Zero means never.
	BackupFails  bool                 // The last backup that was due failed.
	Commands     int                  // This is the newest command version that the server reads.
	Stopped      string               // It says why the server left the group, and is empty for a member.

	StoreBytes, StoreRoom int64 // The store's folder holds so many bytes, and can take so many more.
	StoreCounted          bool  // Both are known.
	EtcdBytes, EtcdQuota  int64 // They are the size and the limit of the embedded etcd's database, or 0 without one.
}
