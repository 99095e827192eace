package oci

import (
	"os"
	"path/filepath"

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
		return nil, workload.Errorf(workload.Invalid, "the registrySecret of tenant %s is no config.json", l.Tenant)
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

// tenantsDir is in the folder of an image that was pulled with a tenant's credentials. It has a file for
// each tenant to which a registry has granted the image. Other images are open to all tenants.
const tenantsDir = "tenants"

// admits reports whether the store's tenant may use a stored image.
func (s Store) admits(digest string) bool {
	dir := filepath.Join(s.Dir, digest, tenantsDir)
	if _, err := os.Stat(dir); os.IsNotExist(err) || s.For.Tenant == "" {
		return true
	}
	_, err := os.Stat(filepath.Join(dir, string(s.For.Tenant)))
	return err == nil
}

// admit records that a registry has granted the image to the store's tenant.
func (s Store) admit(digest string) error {
	if s.admits(digest) {
		return nil
	}
	return os.WriteFile(filepath.Join(s.Dir, digest, tenantsDir, string(s.For.Tenant)), nil, 0o600)
}

// RevokeAll takes back every image that a registry has granted to the store's tenant.
func (s Store) RevokeAll() error {
	entries, _ := os.ReadDir(s.Dir) // The folder appears with the first image.
	for _, e := range entries {
		if !e.IsDir() {
			continue
		}
		if err := os.Remove(filepath.Join(s.Dir, e.Name(), tenantsDir, string(s.For.Tenant))); err != nil && !os.IsNotExist(err) {
			return err
		}
	}
	return nil
}
