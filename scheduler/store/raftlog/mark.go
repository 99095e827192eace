package raftlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc64"
	"os"
	"path/filepath"

	"github.com/sluice-project/sluice/workload/atomicfile"
)

// mark remembers, beside the log, how far the log was written and what this
// server promised in elections. When a log is opened, its newest entries may be
// gone: cut off, or dropped because a bit in them turned, which looks the same as
// a write that a crash tore. Entries that were acknowledged must not go that way,
// and only something outside the log can tell which were.
//
// It is written after each write of the log, without a sync, so that it costs a
// microsecond. It is exact after the process was killed. After a power cut it may
// be behind, never ahead: what is taken back is synced first.
type mark struct {
	file *os.File
	at   position
}

// position is what a mark holds.
type position struct {
	Last uint64 // newest entry that was written and synced; 0 while the log is empty
	Term uint64 // newest term
	Vote uint64 // newest term in which a vote was given
}

const (
	markName  = "log.mark"
	markMagic = "sluicemk"
	markSize  = len(markMagic) + 3*8 + sumSize
)

// openMark opens the mark of a directory, or makes one; fresh tells which.
func openMark(dir string) (m *mark, fresh bool, err error) {
	name := filepath.Join(dir, markName)
	f, err := os.OpenFile(name, os.O_RDWR, 0o600)
	if errors.Is(err, os.ErrNotExist) {
		fresh = true
		f, err = os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	}
	if err != nil {
		return nil, false, err
	}
	m = &mark{file: f}
	if fresh {
		if err := errors.Join(m.write(position{}), f.Sync(), atomicfile.SyncDir(dir)); err != nil {
			return nil, false, errors.Join(err, f.Close())
		}
		return m, true, nil
	}
	buf := make([]byte, markSize+1)
	n, _ := f.ReadAt(buf, 0)
	if n != markSize || string(buf[:len(markMagic)]) != markMagic ||
		crc64.Checksum(buf[:markSize-sumSize], crcTable) != binary.LittleEndian.Uint64(buf[markSize-sumSize:]) {
		return nil, false, errors.Join(fmt.Errorf("%s is damaged", name), f.Close())
	}
	field := func(i int) uint64 { return binary.LittleEndian.Uint64(buf[len(markMagic)+8*i:]) }
	m.at = position{field(0), field(1), field(2)}
	return m, false, nil
}

// write replaces the mark. It fits a sector, which a disk writes whole or not.
func (m *mark) write(p position) error {
	buf := make([]byte, 0, markSize)
	buf = append(buf, markMagic...)
	for _, v := range []uint64{p.Last, p.Term, p.Vote} {
		buf = binary.LittleEndian.AppendUint64(buf, v)
	}
	buf = binary.LittleEndian.AppendUint64(buf, crc64.Checksum(buf, crcTable))
	if _, err := m.file.WriteAt(buf, 0); err != nil {
		return fmt.Errorf("writing the log's mark: %w", err)
	}
	m.at = p
	return nil
}

// advance notes what was written.
func (m *mark) advance(change func(*position)) error {
	if m == nil {
		return nil
	}
	p := m.at
	if change(&p); p == m.at {
		return nil
	}
	return m.write(p)
}

// retreat notes, before the log is cut behind last, that it will be.
func (m *mark) retreat(last uint64) error {
	if m == nil || last >= m.at.Last {
		return nil
	}
	p := m.at
	p.Last = last
	return errors.Join(m.write(p), m.file.Sync())
}

func (m *mark) close() error {
	if m == nil {
		return nil
	}
	return errors.Join(m.file.Sync(), m.file.Close())
}
