package scheduler

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

func (m *maintained) describeDisk(dir string) (workload.Disk, error) {
	d := workload.Disk{Size: 1 << 40, Free: 1 << 39}
	if full := m.full.Load(); full != nil && strings.HasPrefix(dir, *full+"/") {
		d.Free = d.Reserve()
	}
	return d, os.MkdirAll(dir, 0o700)
}

// fillDisk lets another program fill one server's disk. Beside two others, that server stays full for the next steps.
func (m *maintained) fillDisk() {
	s := m.any()
	m.t.Logf("the disk of %s is full", s.conf.ID)
	m.full.Store(&s.conf.Dir)
	if len(m.running) > 1 {
		m.storeThrough(s)
		return
	}
	_, err := m.upload(s, "large", []byte("content"))
	expect.Equal(m.t, "an upload to a full server", workload.KindOf(err), workload.Exhausted)
	m.full.Store(nil)
}

// replaceWithBadDisk replaces a server by one whose disk changes a byte after the copy.
func (m *maintained) replaceWithBadDisk() {
	old, id := m.any(), m.newID()
	m.t.Logf("%s is replaced by %s, which flips a byte", old.conf.ID, id)
	m.join(id)
	m.awaitCopy(m.running[id])
	m.flipByte(m.running[id], m.stored[m.random.IntN(len(m.stored))].name)
	m.remove(old)
}

func (m *maintained) awaitCopy(s *Server) {
	wait.Until(m.t, s.conf.ID+" lacks nothing", func() bool {
		lacking, err := s.copier.Lists().ListLacking(m.t.Context(), nil)
		return err == nil && len(lacking.GetNames()) == 0
	})
}

// flipByte changes the first piece of a set on one server. Both versions list it.
func (m *maintained) flipByte(s *Server, set string) {
	if !m.flipSoundPiece(s, set) {
		m.t.Fatalf("got no sound first piece of %s on %s, want one", set, s.conf.ID)
	}
}

// flipSoundPiece is flipByte for a server that may have no sound copy. It reports whether there was one.
func (m *maintained) flipSoundPiece(s *Server, set string) bool {
	files := m.stored[slices.IndexFunc(m.stored, func(f storedFiles) bool { return f.name == set })]
	names, _ := filepath.Glob(filepath.Join(s.conf.Dir, "store/*/default/set-"+set, "*"))
	for _, name := range names {
		if content, _ := os.ReadFile(name); bytes.Equal(content, files.content[:pieceSize]) {
			content[7] ^= 1
			expect.NoError(m.t, os.WriteFile(name, content, 0o600))
			return true
		}
	}
	return false
}

func newMaintainedTrio(t *testing.T) (m *maintained, leader *Server, others []*Server) {
	m = newMaintained(t, 1)
	m.join(m.newID())
	m.join(m.newID())
	m.storeSomething()
	for _, s := range m.running {
		m.awaitCopy(s)
	}
	return m, m.leader(), m.besides(m.leader())
}

func TestAFullLeaderStopsNothing(t *testing.T) {
	t.Parallel()
	m, leader, others := newMaintainedTrio(t)
	data := sluicev1.NewDataClient(connectClient(t, leader))
	m.full.Store(&leader.conf.Dir)
	m.storeThrough(leader)
	lacking, err := leader.copier.Lists().ListLacking(t.Context(), nil)
	expect.Equal(t, "what the leader lacks", []any{lacking.GetNames(), err}, []any{[]string{"default's set n1"}, nil})

	expect.NoError(t, again(func() error {
		_, err := data.DeleteDataSet(m.admin, &sluicev1.DeleteDataSetRequest{Name: "n0", RequestId: "once"})
		return wire.FromStatus(err)
	}))
	wait.Until(t, "the leader gives up its deleted pieces", func() bool {
		_, _ = leader.data.Sweep(t.Context(), false) // The next try repeats it.
		names, _ := filepath.Glob(filepath.Join(leader.conf.Dir, "store/*/default/set-n0/*"))
		return len(names) == 0
	})
	var back *sluicev1.UndeleteDataSetResponse
	err = again(func() (err error) {
		back, err = data.UndeleteDataSet(m.admin, &sluicev1.UndeleteDataSetRequest{Name: "n0"})
		return wire.FromStatus(err)
	})
	// A server that is slow to confirm its pieces turns the answer into a warning. The reads below still prove the undeletion.
	if err == nil || !strings.Contains(err.Error(), "is back, but may lack pieces") {
		expect.NoError(t, err)
		expect.Equal(t, "undeleted versions", len(back.GetSets()), 2)
	}
	missing, _ := leader.data.Sweep(t.Context(), false)
	expect.Equal(t, "trees that count as lost", len(missing), 0)
	for _, files := range m.stored {
		expect.Equal(t, files.name+" reads through the leader", m.holds(leader, files.name, files.older, files.content[:pieceSize]), true)
	}
	m.awaitCopy(others[0])
}

func TestServersRepairEachOtherUntilNoCopyIsLeft(t *testing.T) {
	t.Parallel()
	m, leader, others := newMaintainedTrio(t)
	data := sluicev1.NewDataClient(connectClient(t, others[0]))
	verify := func() (last *sluicev1.VerifyDataSetResponse) {
		expect.NoError(t, again(func() error {
			stream, err := data.VerifyDataSet(m.admin, &sluicev1.VerifyDataSetRequest{Name: "n0"})
			for err == nil {
				var next *sluicev1.VerifyDataSetResponse
				if next, err = stream.Recv(); err == nil {
					last = next
				}
			}
			if errors.Is(err, io.EOF) {
				return nil
			}
			return wire.FromStatus(err)
		}))
		return last
	}
	m.flipByte(leader, "n0")
	m.flipByte(others[0], "n0")
	wait.Until(t, "a verification reaches every server", func() (bool, any) {
		got := verify()
		expect.Equal(t, "damaged versions with one sound copy", got.GetDamaged(), nil)
		return !slices.ContainsFunc(got.GetCopies(), func(c *sluicev1.VerifiedCopy) bool { return c.GetTrouble() != "" }), got
	})
	for _, s := range m.running {
		m.awaitCopy(s)
	}
	for _, s := range m.running {
		m.flipByte(s, "n0") // It fails unless the piece is sound again.
	}
	damaged := func(want int) func() bool {
		return func() bool { return len(leader.View().Data.DamagedVersions()) == want }
	}
	wait.Until(t, "a verification finds the loss, and the log has it", func() bool {
		for _, s := range m.running {
			m.flipSoundPiece(s, "n0") // A copy that was still on its way may have repaired the piece.
		}
		return len(verify().GetDamaged()) == 2 && damaged(2)()
	})
	_, err := m.upload(leader, "n0", m.stored[0].content)
	expect.NoError(t, err)
	wait.Until(t, "one upload repairs both versions", damaged(0))
	expect.Equal(t, "the older version reads", m.holds(leader, "n0", m.stored[0].older, m.stored[0].content[:pieceSize]), true)
}
