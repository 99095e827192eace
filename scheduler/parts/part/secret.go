package part

import (
	"github.com/sluice-project/sluice/scheduler/auth/seal"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Keys supplies the key that decrypts secrets.
type Keys interface{ Seal() seal.Key }

// PolicySecret decrypts a secret of the policy. It cannot read the secrets of tenants and people.
func PolicySecret(v *state.View, keys Keys, name string) ([]byte, error) {
	secret, ok := v.Secrets[state.Secret{Name: name}.Key()]
	if !ok {
		return nil, workload.Errorf(workload.NotFound, "the policy has no secret %s", name).Hint("sluice secret set %s --policy", name)
	}
	return keys.Seal().Open(secret.Key(), secret.Sealed)
}
