package workload

import (
	"hash/fnv"
	"path"
	"strings"
)

// These nameless uids lie above those that service managers allocate. First comes one for each miner
// slot, then one for each tenant.
const (
	MinerAccounts  = 1_900_000_000
	TenantAccounts = MinerAccounts + 1<<16
	EndOfAccounts  = TenantAccounts + 1<<24
)

// Account returns the uid under which the tenant's jobs run. It is the same on every node, as it owns
// checkpoints that nodes share.
func (t TenantName) Account() uint32 {
	h := fnv.New32a()
	h.Write([]byte(t))
	return TenantAccounts + h.Sum32()%(EndOfAccounts-TenantAccounts)
}

// Mountable lists the folders of a node that a tenant's containers may mount, each with :ro
// behind it where they may only read. An empty list sets no limit.
type Mountable []string

// NoMounts as the only entry of a Mountable allows no mount.
const NoMounts = "none"

// Permits refuses a mount that lies in no listed folder. Resolve gives the path at which a
// listed folder really lies; nil takes it as written.
func (list Mountable) Permits(m Mount, resolve func(string) string) error {
	if len(list) == 0 {
		return nil
	}
	host, readOnly := path.Clean(m.Host), false
	for _, text := range list {
		allowed, err := ParseMount(text)
		if err != nil {
			continue // The entry is NoMounts.
		}
		dir := path.Clean(allowed.Host)
		if resolve != nil {
			dir = resolve(dir)
		}
		if host != dir && !strings.HasPrefix(host, dir+"/") {
			continue
		}
		if m.ReadOnly || !allowed.ReadOnly {
			return nil
		}
		readOnly = true
	}
	if readOnly {
		return Errorf(Denied, "the tenant may only read %s", host).Hint("add :ro to the end of the mount")
	}
	return Errorf(Denied, "the tenant may not mount %s", host).Hint("the Tenant document allows these mounts: %s", strings.Join(list, ", "))
}

// RegistrySecret is the name under which a node gets a tenant's registry credentials, along with a
// job's secrets. No user's secret can have this name.
const RegistrySecret = "@registry"
