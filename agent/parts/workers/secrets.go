package workers

import (
	"bytes"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner/oci"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// AddSecrets decrypts the secrets that the leader sealed for the job.
func (wp *Pool) AddSecrets(s *part.Start) error {
	order := s.Run.Train
	asked := order.Spec.Run
	if len(asked.SecretNames()) == 0 && order.Registry == "" {
		return nil
	}
	values, err := wp.config.SecretsKey.Open(wp.Name, order.Job, s.Sealed)
	if err != nil {
		return err
	}
	gone := func(name string) error {
		return workload.Errorf(workload.NotFound, "secret %s no longer exists", name).Hint("sluice secret set %s", name)
	}
	secrets := &shim.Secrets{Files: map[string][]byte{}, Registry: values[workload.RegistrySecret]}
	for _, text := range asked.Secrets {
		use, err := workload.ParseSecretUse(text)
		if err != nil {
			return err
		}
		value, ok := values[use.Name]
		switch {
		case !ok:
			return gone(use.Name)
		case bytes.IndexByte(value, 0) >= 0:
			return workload.Errorf(workload.Invalid, "secret %s contains a NUL byte, which is not allowed in an environment variable", use.Name).Hint("list the secret under run.secretFiles")
		}
		secrets.Env = append(secrets.Env, use.Variable+"="+string(value))
	}
	for _, name := range asked.SecretFiles {
		value, ok := values[name]
		if !ok {
			return gone(name)
		}
		secrets.Files[name] = value
	}
	s.Spec.Secrets = secrets
	return nil
}

// LoginFor returns the tenant of an attempt with its registry credentials, if it has any.
func (wp *Pool) LoginFor(e reconcile.Fetch) (oci.Login, error) {
	login := oci.Login{Tenant: e.Tenant}
	if e.Registry == "" {
		return login, nil
	}
	values, err := wp.config.SecretsKey.Open(wp.Name, e.Attempt.Job, wp.sealed[e.Attempt.Job])
	if login.Config = values[workload.RegistrySecret]; err == nil && login.Config == nil {
		err = workload.Errorf(workload.NotFound, "tenant %s has no secret %s, which its registrySecret names", e.Tenant, e.Registry).
			Hint("sluice secret set %s --tenant %s --file config.json", e.Registry, e.Tenant)
	}
	return login, err
}

// SealingKey returns the public key for which the leader seals secrets.
func (wp *Pool) SealingKey() []byte { return wp.config.SecretsKey.Public() }

// SetSecrets takes the sealed secrets of the newest plan.
func (wp *Pool) SetSecrets(sealed map[workload.JobID][]byte) { wp.sealed = sealed }
