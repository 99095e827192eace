package control

import (
	"net/netip"
	"path/filepath"
	"strings"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// The environment of a process that steers a miner.
const (
	EnvAddr   = "SLUICE_MINER_ADDR"
	EnvFamily = "SLUICE_MINER_FAMILY"
	EnvLogin  = "SLUICE_MINER_LOGIN" // user:password
	EnvPorts  = "SLUICE_MINER_PORTS" // of RPC, web, TLS and API 3, with commas
	EnvUUID   = "SLUICE_MINER_UUID"  // the machine that is meant
	// EnvMemory is the directory of that machine in the agent's Memory.
	EnvMemory = device.EnvMemory
)

// Environment passes a miner on to another process.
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

// FromEnvironment takes a miner over from Environment.
func FromEnvironment(getenv func(string) string) (*Miner, error) {
	host := getenv(EnvAddr)
	if _, err := netip.ParseAddr(host); err != nil {
		return nil, workload.Errorf(workload.Invalid, "%s names no miner", EnvAddr).Hint("the agent sets it for the process that steers a miner")
	}
	ports, err := ParsePorts(getenv(EnvPorts))
	if err != nil {
		return nil, err
	}
	family, v3 := strings.CutSuffix(getenv(EnvFamily), "/3")
	user, password, _ := strings.Cut(getenv(EnvLogin), ":")
	m := NewMiner(host, ports, Identity{Family: parse.Family(family), V3: v3}, Login{user, password})
	if m.UUID = getenv(EnvUUID); getenv(EnvMemory) != "" {
		m.Memory = Memory(filepath.Dir(getenv(EnvMemory)))
	}
	return m, nil
}
