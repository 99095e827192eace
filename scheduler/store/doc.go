// Package store keeps data on disks and in databases. raftlog stores and replicates the log, history keeps
// every applied command, and etcd holds the policy. books is the database behind the reports, and backup
// saves them all.
package store
