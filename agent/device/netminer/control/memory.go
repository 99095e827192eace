package control

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/atomicfile"
)

// Memory is the path of a directory that stores the miner settings that Sluice has overwritten, in one
// subdirectory for each miner. Several processes share it, so each value ("fact") has its own file and writers
// cannot lose each other's updates. If the path is empty, values last only as long as the Miner.
type Memory string

// MemoryIn returns the directory for saved miner settings within an agent's data directory.
func MemoryIn(dataDir string) Memory { return Memory(filepath.Join(dataDir, "miners")) }

// Of returns the directory of one miner.
func (m Memory) Of(uuid string) string { return filepath.Join(string(m), parse.SafeName(uuid)) }

// UUIDs lists the miners that have a directory.
func (m Memory) UUIDs() (uuids []string) {
	entries, _ := os.ReadDir(string(m)) // Unwatched reports a missing directory.
	for _, entry := range entries {
		if entry.IsDir() {
			uuids = append(uuids, entry.Name())
		}
	}
	return uuids
}

// Save writes a value that belongs to no single miner.
func (m Memory) Save(name string, value any) error {
	data, err := json.Marshal(value)
	if m == "" || err != nil {
		return err
	}
	return writeIfChanged(filepath.Join(string(m), name), data)
}

// Load decodes the value that Save has written. If there is none, it changes nothing.
func (m Memory) Load(name string, into any) error {
	if m == "" {
		return nil
	}
	data, err := os.ReadFile(filepath.Join(string(m), name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return json.Unmarshal(data, into)
}

// These are the keys under which Memory saves the state of a miner.
const (
	ModeFact  = "mode"  // It holds the mode in which a stock Antminer was last awake.
	powerFact = "power" // It holds a savedPower.
	poolsFact = "pools" // It holds a savedPools.

	tokenFact   = "token"    // It holds the v2Token that a Whatsminer issued last.
	onePoolFact = "one-pool" // It is true if an Avalon's API sets only one pool.

	FirmwareFact = "firmware" // It holds the firmware's version and algorithm.
	SleptFact    = "slept"    // It is true if the agent has put the miner to sleep.
)

// savedPower holds a miner's original power target (Own) and the one that Sluice set instead, in watts.
type savedPower struct {
	Own int64 `json:"own"`
	Set int64 `json:"set"`
}

// savedPools holds the pools that a miner had before Sluice first replaced them.
type savedPools struct {
	Pools    []PoolSetting `json:"pools,omitempty"`
	Released bool          `json:"released,omitempty"` // Released is set once their restoration has begun.
	Kept     bool          `json:"kept,omitempty"`     // Kept is set while Sluice controls the miner and has written no pools.
}

func (m *Miner) factPath(fact string) string {
	if m.Memory == "" || m.UUID == "" {
		return ""
	}
	return filepath.Join(m.Memory.Of(m.UUID), fact+".json")
}

// Recall decodes the value that Remember saved for this miner under a key, and reports whether there was one.
func (m *Miner) Recall(key string, into any) bool {
	data, unwritten := m.unsaved[key]
	if file := m.factPath(key); file != "" && !unwritten {
		var err error
		if data, err = os.ReadFile(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			m.Log.Error("the miner's former settings cannot be read", "address", m.Host, "error", err)
		}
	}
	if len(data) == 0 || string(data) == "null" {
		return false
	}
	err := json.Unmarshal(data, into)
	if err != nil {
		m.Log.Error("the miner's former settings are damaged", "file", m.factPath(key), "error", err)
	}
	return err == nil
}

// Remember saves a value for this miner under a key, or erases it if value is nil. If the disk fails, it logs
// the error and keeps the value in RAM, because cutting power on time matters more than a saved setting.
func (m *Miner) Remember(key string, value any) {
	data, err := json.Marshal(value)
	if file := m.factPath(key); file != "" && err == nil {
		if err = writeIfChanged(file, data); err == nil {
			delete(m.unsaved, key)
			return
		}
	}
	if err != nil {
		m.Log.Error("the miner's former settings are not saved to disk", "address", m.Host, "error", err)
	}
	m.unsaved[key] = data
}

// writeIfChanged replaces a file atomically, unless it already holds the data. Only the owner may read
// it, because pools include passwords.
func writeIfChanged(file string, data []byte) error {
	if old, err := os.ReadFile(file); err == nil && bytes.Equal(old, data) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return atomicfile.Write(file, data, atomicfile.Options{Mode: 0o600, Sync: true})
}

// wakeMode returns the mode in which a stock Antminer last mined, and whether that mode is known.
func (m *Miner) wakeMode() (string, bool) {
	var mode string
	if m.Recall(ModeFact, &mode) && IsAwakeMode(mode) {
		return mode, true
	}
	return "0", false
}

// IsAwakeMode reports whether a stock Antminer's mode is a number other than that of sleep.
func IsAwakeMode(mode string) bool {
	return mode != "" && mode != "1" && strings.Trim(mode, "0123456789") == ""
}

// isReleased reports whether Sluice has begun to give the miner its original pools back.
func (m *Miner) isReleased() bool {
	var own savedPools
	return m.Recall(poolsFact, &own) && own.Released
}

// Unreleased names the miners whose original pools are still replaced.
func (m Memory) Unreleased() (names []string) {
	for _, uuid := range m.UUIDs() {
		var own savedPools
		data, err := os.ReadFile(filepath.Join(string(m), uuid, poolsFact+".json"))
		if err == nil && json.Unmarshal(data, &own) == nil && !own.Released {
			names = append(names, uuid)
		}
	}
	return names
}

// managedAddressesFile names the file that lists the addresses of the running agent's miners. That agent locks it.
const managedAddressesFile = "watched"

// LockAddresses records the addresses that an agent manages. The record is valid until the returned
// file is closed.
func (m Memory) LockAddresses(addrs []netip.Addr) (*os.File, error) {
	if err := errors.Join(os.MkdirAll(filepath.Dir(string(m)), 0o711), os.MkdirAll(string(m), 0o700)); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(filepath.Join(string(m), managedAddressesFile), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	var text []byte
	for _, a := range addrs {
		text = append(a.AppendTo(text), '\n')
	}
	if err = tryLock(f); err == nil {
		err = f.Truncate(0)
	}
	if err == nil {
		_, err = f.Write(text)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// Unwatched returns nil unless a running agent manages one of the miners. It then returns Conflict, because
// that agent would overwrite the miner's restored settings. It returns NotFound if no agent has used m.
func (m Memory) Unwatched(miners []*Miner) error {
	file := filepath.Join(string(m), managedAddressesFile)
	f, err := os.Open(file)
	if errors.Is(err, fs.ErrNotExist) {
		return workload.Errorf(workload.NotFound, "no saved miner state found in %s", filepath.Dir(string(m))).Hint("give the agent's data directory with --data-dir")
	} else if err != nil {
		return err
	}
	defer f.Close()
	if tryReadLock(f) == nil {
		return nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	watched := strings.Fields(string(text))
	slices.Sort(watched)
	for _, one := range miners {
		if _, is := slices.BinarySearch(watched, one.Host); is {
			return workload.Errorf(workload.Conflict, "the running agent manages %s and would take it over again", one.Host).Hint("stop the agent, or restart it without that address in --miners")
		}
	}
	return nil
}
