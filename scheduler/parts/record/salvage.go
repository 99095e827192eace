package record

import (
	"errors"
	"io"
	"iter"
	"os"
	"path/filepath"

	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/backup"
	"github.com/sluice-project/sluice/scheduler/store/history"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
	"github.com/sluice-project/sluice/workload"
)

// Replay applies one server's whole log to a fresh machine.
type Replay func(raftlog.Machine) (raftlog.Found, error)

// WriteAll writes a backup of everything that this server holds, for use when no server leads. It
// returns the last index that the backup covers.
func (s *Service) WriteAll(w io.Writer, whole bool, replay Replay) (uint64, error) {
	var past *history.Log
	if whole {
		past = s.machine.history
	}
	h, _, err := salvage(w, backup.Header{Cluster: s.Cluster, ClusterID: s.ClusterID, Version: s.Version}, s.Dir, s.conf.Code, replay, func() *history.Log { return past })
	return h.Index, err
}

// Salvage writes a backup of all that the data directory of a stopped server holds. h names cluster
// and program. A history that is damaged is left out: the state does not need it.
func Salvage(w io.Writer, h backup.Header, dir string, code CodeFiles, replay Replay) (_ raftlog.Found, err error) {
	var past *history.Log
	_, found, err := salvage(w, h, dir, code, replay, func() *history.Log { // It runs only after replay has seen that no server runs.
		past, _ = history.Open(filepath.Join(dir, "history"))
		return past
	})
	if past != nil {
		err = errors.Join(err, past.Close())
	}
	return found, err
}

// salvage replays the log into a scratch machine below dir, so that entries which may never be
// committed stay out of the server's history and books.
func salvage(w io.Writer, h backup.Header, dir string, code CodeFiles, replay Replay, past func() *history.Log) (_ backup.Header, found raftlog.Found, err error) {
	scratch, err := os.MkdirTemp(dir, ".salvage-")
	if err != nil {
		return h, found, workload.Errorf(workload.Invalid, "data directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	m, err := Open("", scratch, func(error) {}) // capture returns any fatal error.
	if err != nil {
		return h, found, err
	}
	defer func() { err = errors.Join(err, m.Close()) }()
	folded := &fromSnapshot{Machine: m}
	if found, err = replay(folded); err != nil {
		return h, found, err
	}
	body, index, err := m.capture()
	if err != nil {
		return h, found, err
	}
	if index == 0 {
		return h, found, workload.Errorf(workload.NotFound, "server %s never received the cluster's state", found.ID).Hint("use another server")
	}
	h.Server, h.Index, h.Term, h.Wall, h.Stale = found.ID, index, found.Term, part.Wall(), true
	var lines iter.Seq2[[]byte, error]
	if before := past(); before != nil {
		if _, complete := before.Contiguous(); complete && before.Head().Index >= folded.head.Index {
			h.Archived = before.ArchivedTo(body.head.Index)
			lines = concatLines(before.LinesTo(folded.head.Index, h.Archived...), m.history.LinesBehind(folded.head))
		}
	}
	return h, found, backup.WriteWith(w, h, code.after(body), lines)
}

// fromSnapshot notes where the history stood in the snapshot.
type fromSnapshot struct {
	*Machine
	head history.Head
}

func (f *fromSnapshot) Restore(r io.Reader) error {
	err := f.Machine.Restore(r)
	f.head = f.history.Head()
	return err
}

func concatLines(parts ...iter.Seq2[[]byte, error]) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		for _, lines := range parts {
			for line, err := range lines {
				if !yield(line, err) {
					return
				}
			}
		}
	}
}
