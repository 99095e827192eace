package store

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

func recordOf(serial uint64) Record {
	return Record{Memory: reconcile.Memory{Durable: reconcile.Durable{Serial: serial, Epochs: map[workload.DeviceID]workload.Epoch{"n/0": workload.Epoch(serial)}},
		Journal: []reconcile.Report{{Seq: serial, Kind: "freed"}}}, Slots: map[string]int{"u": 3}}
}

func opened(t *testing.T) *Store {
	t.Helper()
	s, err := Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// The lock of an agent that was killed may be with a process that it had just begun.
func TestTheLockOfAKilledAgentIsWaitedFor(t *testing.T) {
	old := opened(t)
	if f, err := os.Open(filepath.Join(old.dir, "lock")); err != nil || part.TryLock(f, 0) {
		t.Fatalf("a lock that is held is given away, %v", err)
	}
	go old.Close()
	next, err := Open(old.dir)
	if err != nil {
		t.Fatal(err)
	}
	next.Close()
}

func TestRecordRoundTrip(t *testing.T) {
	s := opened(t)
	if rec, note, err := s.Load(); err != nil || note != "" || rec.Durable.Serial != 0 {
		t.Errorf("a new directory: %+v %q %v", rec, note, err)
	}
	if err := s.Save(recordOf(7)); err != nil {
		t.Fatal(err)
	}
	rec, note, err := s.Load()
	if err != nil || note != "" || rec.Durable.Epochs["n/0"] != 7 || rec.Journal[0].Kind != "freed" || rec.Slots["u"] != 3 {
		t.Errorf("%+v %q %v", rec, note, err)
	}
}

func TestC10DamageIsFoundAndThePreviousGenerationUsed(t *testing.T) {
	s := opened(t)
	for serial := range uint64(2) {
		if err := s.Save(recordOf(serial + 1)); err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(s.dir, stateFile)
	good, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 300 {
		bad := append([]byte(nil), good...)
		if i%3 == 0 {
			bad = bad[:random.IntN(len(bad))]
		} else {
			bad[random.IntN(len(bad))] ^= 1 << random.IntN(8)
		}
		if err := os.WriteFile(path, bad, 0o600); err != nil {
			t.Fatal(err)
		}
		rec, note, err := s.Load()
		if err != nil || note == "" || rec.Durable.Serial != 1 {
			t.Fatalf("damage %d: serial %d, %q, %v", i, rec.Durable.Serial, note, err)
		}
	}
	if err := os.WriteFile(filepath.Join(s.dir, previousFile), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := s.Load(); err == nil {
		t.Error("both generations are damaged, and the agent would forget its epochs")
	}
}

func FuzzDecodeRecord(f *testing.F) {
	data, err := encodeRecord(recordOf(1))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(data)
	f.Add([]byte(magic + "\n{}"))
	f.Fuzz(func(t *testing.T, data []byte) {
		DecodeRecord(data)
	})
}

func TestAgentRunsWhereItsDirectoryIsLocked(t *testing.T) {
	t.Parallel()
	s := opened(t)
	if !AgentRuns(s.dir) {
		t.Error("the agent that has the directory is not seen")
	}
	if AgentRuns(t.TempDir()) {
		t.Error("an agent is seen where none ever was")
	}
	s.Close()
	if AgentRuns(s.dir) {
		t.Error("an agent is seen after its end")
	}
}
