package config

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// These are the values of Cluster.Bindings.
const (
	BindingsRequired = "required"
	BindingsOptional = "optional"
)

// RequiresBindings reports whether a token needs a binding to have any right.
func (s Rules) RequiresBindings() bool {
	said := s.Cluster().Bindings
	return said == BindingsRequired || (said == "" && s.BindingsByDefault)
}

// Peers are the tenants whose jobs reach those of a tenant over the network: each names the other.
func (s *Set) Peers(name workload.TenantName) (peers []workload.TenantName) {
	if t := s.Tenant(name); t != nil {
		for _, peer := range t.Reaches {
			if other := s.Tenant(peer); other != nil && slices.Contains(other.Reaches, name) {
				peers = append(peers, peer)
			}
		}
	}
	return peers
}

// checkMountsAndPeers checks what a tenant may mount and reach.
func (v *validator) checkMountsAndPeers(t *Tenant) {
	for i, text := range t.Mounts {
		dir := strings.TrimSuffix(strings.TrimSuffix(text, ":ro"), ":rw")
		if (text == workload.NoMounts && len(t.Mounts) == 1) || (path.IsAbs(dir) && path.Clean(dir) != "/" && !strings.Contains(dir, ":")) {
			continue
		}
		v.issues = append(v.issues, Issue{Document: v.key, Path: fmt.Sprintf("mounts[%d]", i), Text: fmt.Sprintf("%q is not a folder of the nodes", text),
			Next: "write /data/NAME or /data/NAME:ro; [none] allows no mount"})
	}
	for i, peer := range t.Reaches {
		v.refers(fmt.Sprintf("reaches[%d]", i), KindTenant, string(peer))
	}
}
