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
	"syscall"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// Memory is a directory that keeps what orders have overwritten, with a directory for each machine.
// The agent, its pilot and commands by hand share it. Each fact has a file of its own, so no
// writer can lose another's. The empty Memory lasts as long as its Miner.
type Memory string

// MemoryIn is the memory below the data directory of an agent.
func MemoryIn(dataDir string) Memory { return Memory(filepath.Join(dataDir, "miners")) }

// Of is the directory of one machine.
func (m Memory) Of(uuid string) string { return filepath.Join(string(m), parse.SafeName(uuid)) }

// The facts.
const (
	ModeFact  = "mode"  // string: the mode of a stock Antminer when it was last awake
	powerFact = "power" // ownPower
	poolsFact = "pools" // ownPools

	FirmwareFact = "firmware" // firmware
	SleptFact    = "slept"    // true: the agent has put the machine to sleep
)

// savedPower is the target that a machine had, and the one that an order has put in its place.
type savedPower struct {
	Own int64 `json:"own"`
	Set int64 `json:"set"`
}

// savedPools are those that a machine had when Sluice took it over.
type savedPools struct {
	Pools    []PoolSetting `json:"pools,omitempty"`
	Released bool          `json:"released,omitempty"` // it gets them back, or has
}

func (m *Miner) file(fact string) string {
	if m.Memory == "" || m.UUID == "" {
		return ""
	}
	return filepath.Join(m.Memory.Of(m.UUID), fact+".json")
}

// Recall reads a fact; false where there is none.
func (m *Miner) Recall(fact string, into any) bool {
	data, unwritten := m.unsaved[fact]
	if file := m.file(fact); file != "" && !unwritten {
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
		m.Log.Error("the miner's former settings are damaged", "file", m.file(fact), "error", err)
	}
	return err == nil
}

// Remember writes a fact before the order that overwrites it; nil forgets it. A disk that takes no
// writes holds no order back: a grid call matters more than a mode.
func (m *Miner) Remember(fact string, value any) {
	data, err := json.Marshal(value)
	if file := m.file(fact); file != "" && err == nil {
		if err = writeIfChanged(file, data); err == nil {
			delete(m.unsaved, fact)
			return
		}
	}
	if err != nil {
		m.Log.Error("the miner's former settings are not saved to disk", "address", m.Host, "error", err)
	}
	m.unsaved[fact] = data
}

// writeIfChanged writes a file whole or not at all, unless it holds the data already. Pools come with
// passwords, so only its owner reads it.
func writeIfChanged(file string, data []byte) error {
	if old, err := os.ReadFile(file); err == nil && bytes.Equal(old, data) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(file), ".new-")
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), file)
	}
	if err != nil {
		os.Remove(f.Name())
	}
	return err
}

// wakeMode is the mode in which a stock Antminer last mined; false where nobody has seen it.
func (m *Miner) wakeMode() (string, bool) {
	var mode string
	if m.Recall(ModeFact, &mode) && IsAwakeMode(mode) {
		return mode, true
	}
	return "0", false
}

// IsAwakeMode reports whether a text is a number other than that of sleep.
func IsAwakeMode(mode string) bool {
	return mode != "" && mode != "1" && strings.Trim(mode, "0123456789") == ""
}

// released reports whether the machine was handed back since Sluice took it over.
func (m *Miner) released() bool {
	var own savedPools
	return m.Recall(poolsFact, &own) && own.Released
}

// watchedFile lists the addresses of the agent that runs, which holds a lock on it.
const watchedFile = "watched"

// LockAddresses says which addresses an agent looks after, until the file is closed.
func (m Memory) LockAddresses(addrs []netip.Addr) (*os.File, error) {
	if err := errors.Join(os.MkdirAll(filepath.Dir(string(m)), 0o711), os.MkdirAll(string(m), 0o700)); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(filepath.Join(string(m), watchedFile), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	var text []byte
	for _, a := range addrs {
		text = append(a.AppendTo(text), '\n')
	}
	if err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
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

// Unwatched returns a Conflict where a running agent looks after one of the miners: it would take
// a released machine over again.
func (m Memory) Unwatched(miners []*Miner) error {
	file := filepath.Join(string(m), watchedFile)
	f, err := os.Open(file)
	if errors.Is(err, fs.ErrNotExist) {
		return workload.Errorf(workload.NotFound, "no agent has kept anything of miners in %s", filepath.Dir(string(m))).Hint("name its data directory with --data-dir")
	} else if err != nil {
		return err
	}
	defer f.Close()
	if syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) == nil {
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
			return workload.Errorf(workload.Conflict, "the agent looks after %s and would take it over again", one.Host).Hint("stop the agent, or restart it without that address in --miners")
		}
	}
	return nil
}
