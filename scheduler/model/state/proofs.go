package state

import (
	"maps"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

// PoolProof says which login of a pool is known to work. A login without a record is unproven, so no edit of the policy
// reaches the fleet before the leader has seen it.
type PoolProof struct {
	Coin   workload.CoinName `json:"coin,omitempty"`
	Passed workload.Login    `json:"passed,omitzero"`
	// Shared says that Passed has had a share accepted. A spare needs only the node's login.
	Shared bool      `json:"shared,omitempty"`
	Trial  PoolTrial `json:"trial,omitzero"`
}

// PoolTrial is the test of a pool's present login. The zero value stands for none.
type PoolTrial struct {
	Login string     `json:"login"` // It is a digest.
	Phase ProofPhase `json:"phase"`
	// Canary is the device that tries the login. Its node logs in first.
	Canary workload.DeviceID `json:"canary,omitempty"`
	Since  workload.Instant  `json:"since,omitempty"` // The phase began at this real time.
	// Released is the canary's at that time. A later release asks for another try.
	Released uint64 `json:"released,omitempty"`
	// Failures counts the tries that have cost the canary a restart.
	Failures int    `json:"failures,omitempty"`
	Error    string `json:"error,omitempty"`
}

// ProofPhase is a step of a PoolTrial. The last two end it.
type ProofPhase string

const (
	ProofLogin    ProofPhase = "login"
	ProofCanary   ProofPhase = "canary"
	ProofFailed   ProofPhase = "failed"
	ProofLoggedIn ProofPhase = "logged-in"
	ProofShared   ProofPhase = "shared"
)

// PoolTried records the next step of a pool's trial.
type PoolTried struct {
	Pool  workload.PoolName `json:"pool"`
	Trial PoolTrial         `json:"trial,omitzero"`
}

func (s *State) applyTried(c PoolTried) Result {
	login, known := LoginOf(s.Policy, c.Pool)
	if c.Trial.Login != "" && (!known || c.Trial.Login != login.Digest()) {
		return Result{} // The policy has changed meanwhile.
	}
	proof := s.Proofs[c.Pool]
	proof.Trial = c.Trial
	if known && (c.Trial.Phase == ProofLoggedIn || c.Trial.Phase == ProofShared) {
		proof = PoolProof{Coin: s.Policy.Pool(c.Pool).Coin, Passed: login, Shared: c.Trial.Phase == ProofShared}
	}
	proofs := map[workload.PoolName]PoolProof{}
	maps.Copy(proofs, s.Proofs)
	proofs[c.Pool] = proof
	if !known {
		delete(proofs, c.Pool)
	}
	s.Proofs = proofs
	for _, id := range s.NodeIDs() {
		s.touch(id)
	}
	return Result{}
}

// passAllPools takes the logins of an upgraded cluster as proven, since its devices have them already. A cluster
// that retires all earlier behaviours needs proofs from its raise on.
func (s *State) passAllPools() {
	for d := range s.Policy.OfKind(config.KindPool) {
		if login, known := LoginOf(s.Policy, workload.PoolName(d.Name)); known {
			s.applyTried(PoolTried{Pool: login.Pool, Trial: PoolTrial{Login: login.Digest(), Phase: ProofShared}})
		}
	}
}

// LoginOf returns the login that a policy names for a pool. It reports false if the pool or its wallet is missing.
func LoginOf(set *config.Set, name workload.PoolName) (workload.Login, bool) {
	pool := set.Pool(name)
	if pool == nil || set.Wallet(pool.Wallet) == nil {
		return workload.Login{}, false
	}
	return workload.Login{Pool: name, Endpoints: pool.Endpoints, Wallet: set.Wallet(pool.Wallet).Address, Password: pool.Password}, true
}

// ProofOf returns a pool's present login, and its record without the parts that an edit has outdated.
func (s *State) ProofOf(name workload.PoolName) (workload.Login, PoolProof) {
	login, known := LoginOf(s.Policy, name)
	if !known {
		return login, PoolProof{}
	}
	proof := s.Proofs[name]
	if proof.Coin != s.Policy.Pool(name).Coin {
		proof = PoolProof{Trial: proof.Trial}
	}
	if proof.Trial.Login != "" && proof.Trial.Login != login.Digest() {
		proof.Trial = PoolTrial{}
	}
	return login, proof
}

// NeedsProof reports whether a pool's logins are tried first. A payout key leaves no former login signed, and a ban on
// pools must be able to move miners to a solo one at once.
func (s *State) NeedsProof(name workload.PoolName) bool {
	pool := s.Policy.Pool(name)
	if pool == nil || pool.Scheme == config.SchemeSOLO || s.Policy.Cluster().Payout != nil {
		return false
	}
	return s.Has(FeaturePoolProofs) && !s.Keeps(legacy.UntriedPools)
}
