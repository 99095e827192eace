package agent

import (
	"bytes"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/oci"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// addSecrets decrypts the secrets that the leader sealed for the job and adds them to spec.
func (w *worker) addSecrets(spec *runner.Spec, order *workload.TrainOrder) error {
	asked := order.Spec.Run
	if len(asked.SecretNames()) == 0 && order.Registry == "" {
		return nil
	}
	values, err := w.agent.secretsKey.Open(w.agent.config.Node, order.Job, w.sealed)
	if err != nil {
		return err
	}
	gone := func(name string) error {
		return workload.Errorf(workload.NotFound, "secret %s no longer exists", name).Hint("sluice secret set %s", name)
	}
	s := &shim.Secrets{Files: map[string][]byte{}, Registry: values[workload.RegistrySecret]}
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
		s.Env = append(s.Env, use.Variable+"="+string(value))
	}
	for _, name := range asked.SecretFiles {
		value, ok := values[name]
		if !ok {
			return gone(name)
		}
		s.Files[name] = value
	}
	spec.Secrets = s
	return nil
}

// loginFor returns the tenant of an attempt with its registry credentials, if it has any.
func (a *Agent) loginFor(e reconcile.Fetch) (oci.Login, error) {
	login := oci.Login{Tenant: e.Tenant}
	if e.Registry == "" {
		return login, nil
	}
	values, err := a.secretsKey.Open(a.config.Node, e.Attempt.Job, a.sealed[e.Attempt.Job])
	if login.Config = values[workload.RegistrySecret]; err == nil && login.Config == nil {
		err = workload.Errorf(workload.NotFound, "tenant %s has no secret %s, which its registrySecret names", e.Tenant, e.Registry).
			Hint("sluice secret set %s --tenant %s --file config.json", e.Registry, e.Tenant)
	}
	return login, err
}
