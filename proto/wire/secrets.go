package wire

import (
	"crypto/ecdh"
	"crypto/hpke"
	"encoding/json"
	"fmt"

	"github.com/sluice-project/sluice/workload"
)

// SecretsKey decrypts the secrets of an agent process's jobs. It is never stored, so the secrets in
// a stored plan are useless to anybody else.
type SecretsKey struct{ key hpke.PrivateKey }

// NewSecretsKey makes a key.
func NewSecretsKey() (SecretsKey, error) {
	key, err := hpke.DHKEM(ecdh.X25519()).GenerateKey()
	return SecretsKey{key}, err
}

// Public returns the public key, which the agent sends to the leader.
func (k SecretsKey) Public() []byte { return k.key.PublicKey().Bytes() }

// SealSecrets encrypts the secrets of a job, by name, to an agent process. They open for
// that job on that node alone.
func SealSecrets(public []byte, node workload.NodeID, job workload.JobID, values map[string][]byte) ([]byte, error) {
	to, err := hpke.DHKEM(ecdh.X25519()).NewPublicKey(public)
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "the key of node %s: %w", node, err)
	}
	plain, err := json.Marshal(values)
	if err != nil {
		return nil, err
	}
	return hpke.Seal(to, hpke.HKDFSHA256(), hpke.AES256GCM(), secretsOf(node, job), plain)
}

// Open returns what SealSecrets was given. The error is of kind Denied and tells nothing
// of the values.
func (k SecretsKey) Open(node workload.NodeID, job workload.JobID, sealed []byte) (map[string][]byte, error) {
	plain, err := hpke.Open(k.key, hpke.HKDFSHA256(), hpke.AES256GCM(), secretsOf(node, job), sealed)
	var values map[string][]byte
	if err != nil || json.Unmarshal(plain, &values) != nil {
		return nil, workload.Errorf(workload.Denied, "the secrets of job %s are not sealed to this agent", job)
	}
	return values, nil
}

func secretsOf(node workload.NodeID, job workload.JobID) []byte {
	return fmt.Appendf(nil, "sluice secrets v1 %s %d", node, job)
}
