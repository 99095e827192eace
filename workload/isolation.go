package workload

import "slices"

// Profile names a set of isolation for workloads. Policy chooses it: the Miner
// document for miners, the Tenant for jobs; a job may ask for a tighter one.
type Profile string

const (
	// ProfileOpen isolates nothing beyond the account and no_new_privs.
	ProfileOpen Profile = "open"
	// ProfileTraining is the default of jobs: what Python, CUDA and NCCL need
	// stays possible.
	ProfileTraining Profile = "training"
	// ProfileSealed is for jobs on one node that need no network.
	ProfileSealed Profile = "sealed"
	// ProfileStrict is the default of miners: closed programs of strangers.
	ProfileStrict Profile = "strict"
)

// Profiles lists the known profiles, loosest first.
func Profiles() []Profile {
	return []Profile{ProfileOpen, ProfileTraining, ProfileSealed, ProfileStrict}
}

// Tighter returns the tighter of a tenant's profile p and its job's profile q; the empty one does not count.
// Strict and sealed each allow something that the other denies, so between them the tenant's holds.
func (p Profile) Tighter(q Profile) Profile {
	ranks := Profiles()
	if p == ProfileSealed || slices.Index(ranks, q) <= slices.Index(ranks, p) {
		return p
	}
	return q
}
