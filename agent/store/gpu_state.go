package store

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// LockGPUState makes and locks the directory of GPU settings and faults. It waits for an agent that is still ending,
// because a pod can start before its predecessor has gone. unlock removes the directory if it is empty.
func LockGPUState(ctx context.Context, dir string, log *slog.Logger) (unlock func(), err error) {
	for warned := false; ctx.Err() == nil; {
		var lock *os.File
		if err = os.MkdirAll(dir, 0o700); err == nil {
			lock, err = os.Open(dir)
		}
		if err != nil {
			return nil, workload.Errorf(workload.Unavailable, "--gpu-state-dir: %w", err).Hint("name a directory that the agent can write")
		}
		if part.TryLock(lock, time.Second) && isAt(lock, dir) {
			return func() {
				_ = os.Remove(dir) // A directory with files stays for the next agent.
				lock.Close()
			}, nil
		}
		lock.Close()
		if !warned {
			warned = true
			log.Warn("waiting for another agent of this node to end", "dir", dir)
		}
	}
	return nil, ctx.Err()
}

// isAt reports whether an open directory still has its path. The previous holder of its lock may have removed it.
func isAt(dir *os.File, path string) bool {
	open, _ := dir.Stat() // SameFile is false after an error.
	named, _ := os.Stat(path)
	return os.SameFile(open, named)
}

const faultsFile = "faults.json"

// faults is the part of a Record that an agent with a new data directory needs to keep a faulty GPU out of service.
type faults struct {
	// Cluster is the cluster whose log the numbers in Released belong to.
	Cluster string         `json:"cluster"`
	Slots   map[string]int `json:"slots"`
	DeviceMemory
}

// FaultCopy keeps a copy of a record's faults outside the data directory. The file exists only while there is a fault.
type FaultCopy struct {
	Dir, Cluster string

	saved []byte
}

// Restore adds the copy's faults to a new record.
func (c *FaultCopy) Restore(rec *Record) error {
	var f faults
	if err := shim.ReadJSON(c.Dir, faultsFile, &f); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	if f.Cluster != c.Cluster {
		f.Released = nil
	}
	rec.Slots, rec.DeviceMemory = f.Slots, f.DeviceMemory
	return nil
}

// Save updates the copy.
func (c *FaultCopy) Save(rec Record) error {
	f := faults{Cluster: c.Cluster, Slots: rec.Slots, DeviceMemory: rec.DeviceMemory}
	data, err := json.Marshal(f)
	if err != nil || bytes.Equal(data, c.saved) {
		return err
	}
	if len(f.Ladder)+len(f.Faults) > 0 {
		err = shim.WriteJSON(c.Dir, faultsFile, f, false)
	} else if err = os.Remove(filepath.Join(c.Dir, faultsFile)); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err == nil {
		c.saved = data
	}
	return err
}
