package agent

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/sluice-project/sluice/agent/device/supervise"
	"github.com/sluice-project/sluice/agent/device/worklog"
	"github.com/sluice-project/sluice/agent/mining/diversion"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// record is all that an agent keeps on disk beside its run directories.
type record struct {
	reconcile.Memory
	// PlanBody and PlanSignature are the newest plan obeyed, as signed: it is
	// verified again when it is read back.
	PlanBody      []byte         `json:"plan_body,omitempty"`
	PlanSignature []byte         `json:"plan_signature,omitempty"`
	Slots         map[string]int `json:"slots,omitempty"`
	deviceMemory
	// Stuck are processes that could not be killed, by the UUID of the device
	// that they had: until they are gone the device is in use.
	Stuck map[string][]shim.Process `json:"stuck,omitempty"`
	// Service is the newest maintenance.
	Service maintenanceProgress `json:"service,omitzero"`
	// Payees is whom miners may pay.
	Payees payees `json:"payees,omitzero"`
	// Suspects are the miners that may have paid a stranger.
	Suspects map[workload.DeviceID]diversion.Suspects `json:"suspects,omitempty"`
	// PoolHosts holds the addresses of pools by name. A miner's connection outlasts a DNS record, and the agent.
	PoolHosts map[string]diversion.Host `json:"pool_hosts,omitempty"`
	// Work is what the devices did, for a leader that did not see it.
	Work worklog.Log `json:"work,omitzero"`
}

// store writes the record with a checksum, atomically, and keeps the previous
// generation for a file that a disk has torn.
type store struct {
	dir  string
	lock *os.File
}

const (
	stateFile    = "agent.state"
	previousFile = "agent.state.previous"
	magic        = "sluice-agent-1 "
)

// openStore locks a data directory. It returns a Conflict error while another
// agent has it: two agents would run everything twice.
func openStore(dir string) (*store, error) {
	if err := os.MkdirAll(dir, 0o711); err != nil {
		return nil, workload.Errorf(workload.Unavailable, "data directory: %w", err)
	}
	lock, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, workload.Errorf(workload.Unavailable, "data directory: %w", err)
	}
	if !locked(lock, lockPatience) {
		lock.Close()
		return nil, workload.Errorf(workload.Conflict, "another agent uses %s", dir).Hint("stop it, or give this one its own data directory")
	}
	return &store{dir: dir, lock: lock}, nil
}

// lockPatience is how long an agent waits for the lock of the one before it. That is held
// for a moment longer where it was killed as it started a process: until that one runs a
// program of its own.
const lockPatience = 3 * time.Second

func (s *store) close() error { return s.lock.Close() }

// load reads the newest intact generation. note says what was wrong with a
// newer one.
func (s *store) load() (rec record, note string, err error) {
	for i, name := range []string{stateFile, previousFile} {
		data, readErr := os.ReadFile(filepath.Join(s.dir, name))
		if errors.Is(readErr, os.ErrNotExist) {
			continue
		}
		rec, decodeErr := decodeRecord(data)
		if decodeErr = errors.Join(readErr, decodeErr); decodeErr != nil {
			note += fmt.Sprintf("%s is damaged: %v; ", name, decodeErr)
			continue
		}
		if i > 0 && note == "" {
			note = stateFile + " is missing; "
		}
		return rec, note, nil
	}
	if note != "" {
		// Starting from nothing would forget every epoch.
		return record{}, note, workload.Errorf(workload.Internal, "agent state in %s: %s", s.dir, note).
			Hint("restore the state file, or remove both files once nothing runs on this node and the leader has fenced the node")
	}
	return record{}, "", nil
}

func (s *store) save(rec record) error {
	data, err := encodeRecord(rec)
	if err != nil {
		return err
	}
	current, tmp := filepath.Join(s.dir, stateFile), filepath.Join(s.dir, "."+stateFile)
	f, err := os.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	// The current file is linked, not moved: there is no moment without one.
	previous, link := filepath.Join(s.dir, previousFile), filepath.Join(s.dir, "."+previousFile)
	os.Remove(link)
	if err := os.Link(current, link); err == nil {
		if err := os.Rename(link, previous); err != nil {
			return err
		}
	} else if !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := os.Rename(tmp, current); err != nil {
		return err
	}
	d, err := os.Open(s.dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

func encodeRecord(rec record) ([]byte, error) {
	body, err := json.Marshal(rec)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(body)
	return append([]byte(magic+hex.EncodeToString(sum[:])+"\n"), body...), nil
}

func decodeRecord(data []byte) (record, error) {
	head, body, ok := bytes.Cut(data, []byte("\n"))
	digits, isOurs := bytes.CutPrefix(head, []byte(magic))
	if !ok || !isOurs {
		return record{}, errors.New("not an agent's state")
	}
	sum := sha256.Sum256(body)
	if hex.EncodeToString(sum[:]) != string(digits) {
		return record{}, errors.New("checksum differs")
	}
	var rec record
	err := json.Unmarshal(body, &rec)
	return rec, err
}

// AgentRuns reports whether an agent uses a data directory.
func AgentRuns(dir string) bool {
	if _, err := os.Stat(filepath.Join(dir, "lock")); err != nil {
		return false
	}
	st, err := openStore(dir)
	if err != nil {
		return workload.KindOf(err) == workload.Conflict
	}
	st.close()
	return false
}

// deviceMemory has its own name, so that the record can embed it beside the reconciler's Memory.
type deviceMemory = supervise.Memory
