//go:build linux

package oci

import (
	"os"
	"path/filepath"
)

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
