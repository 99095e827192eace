package control

import (
	"net/netip"
	"path/filepath"
	"strings"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// These environment variables pass a miner to the process that controls it.
const (
	EnvAddr   = "SLUICE_MINER_ADDR"
	EnvFamily = "SLUICE_MINER_FAMILY"
	EnvLogin  = "SLUICE_MINER_LOGIN" // The value is user:password.
	EnvPorts  = "SLUICE_MINER_PORTS" // The value has the format of ParsePorts.
	EnvUUID   = "SLUICE_MINER_UUID"  // The value is the UUID of the miner that is expected at the address.
	// EnvMemory holds the directory in which the agent saves that miner's original settings.
	EnvMemory = device.EnvMemory
)

// Environment returns the variables that pass the miner to another process.
func (m *Miner) Environment() []string {
	id := string(m.Identity.Family)
	if m.Identity.V3 {
		id += "/3"
	}
	env := []string{EnvAddr + "=" + m.Host, EnvFamily + "=" + id, EnvLogin + "=" + m.Login.User + ":" + m.Login.Password, EnvPorts + "=" + m.Ports.String(), EnvUUID + "=" + m.UUID}
	if m.Memory != "" {
		env = append(env, EnvMemory+"="+m.Memory.Of(m.UUID))
	}
	return env
}

// FromEnvironment rebuilds a Miner from the variables that Environment returned.
func FromEnvironment(getenv func(string) string) (*Miner, error) {
	host := getenv(EnvAddr)
	if _, err := netip.ParseAddr(host); err != nil {
		return nil, workload.Errorf(workload.Invalid, "%s contains no miner address", EnvAddr).Hint("let the agent start this process; the agent sets the variable")
	}
	ports, err := ParsePorts(getenv(EnvPorts))
	if err != nil {
		return nil, err
	}
	family, v3 := strings.CutSuffix(getenv(EnvFamily), "/3")
	user, password, _ := strings.Cut(getenv(EnvLogin), ":")
	m := NewMiner(host, ports, Identity{Family: parse.Family(family), V3: v3}, Login{user, password})
	m.UUID = getenv(EnvUUID)
	if getenv(EnvMemory) != "" {
		m.Memory = Memory(filepath.Dir(getenv(EnvMemory)))
	}
	return m, nil
}
