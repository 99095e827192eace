package oci

import (
	"oras.land/oras-go/v2/registry/remote/credentials"

	"github.com/sluice-project/sluice/workload"
)

// Login says on whose behalf an image is requested. The zero Login is the node's own.
type Login struct {
	Tenant workload.TenantName
	// Config is the tenant's config.json, as docker login writes it; nil takes the node's.
	Config []byte
}

func (l Login) store() (credentials.Store, error) {
	if l.Config == nil {
		return credentials.NewStore(dockerConfig(), credentials.StoreOptions{})
	}
	// This store starts no helper program that the file may name.
	store, err := credentials.NewMemoryStoreFromDockerConfig(l.Config)
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "the registrySecret of tenant %s is not a config.json", l.Tenant)
	}
	return store, nil
}

// accessHint returns a hint on how to get access to a registry.
func (l Login) accessHint(registry string) string {
	if l.Config != nil {
		return "put credentials for " + registry + " into the registrySecret of tenant " + string(l.Tenant)
	}
	return "docker login " + registry + ", or write its credentials to " + dockerConfig()
}
