package part

import (
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Group is the servers as this one sees them.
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
	// Clocks are those of nodes that are off, less this server's. Only the leader knows them.
	Clocks map[workload.NodeID]time.Duration
}

// GroupServer is one member: leader, follower or unreachable.
type GroupServer struct {
	ID, Address, State string
	Voter              bool

	Trouble string             // why it takes no commands
	DiskLow bool               // that is its disk
	Store   workload.Condition // It fails while the server cannot read the policy store.
}

// Host is what a server knows of itself and its machine.
type Host struct {
	Free, Size   int64                // bytes of the disk below the data directory; Size 0: not known
	Low          bool                 // so full that the server takes no commands
	ClockLead    time.Duration        // by how much its clock runs ahead; 0 while it can be relied on
	Certificates map[string]time.Time // when they end, by what they are for
	Backup       time.Time            // newest backup that was taken from here; zero: none
	BackupFails  bool                 // the last one that was due could not be taken
	Commands     int                  // newest version of commands that it reads
	Stopped      string               // why it has left the group; empty while it takes part
}
