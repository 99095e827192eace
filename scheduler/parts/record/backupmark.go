package record

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// backupFile marks this server's newest backup. Its modification time dates the backup, and its
// text is the backup's last log index. The cluster's newest backup is the newest of all servers.
const backupFile = "last-backup"

type backupMark struct {
	at    time.Time // It is zero if no backup was taken.
	index uint64    // It is 0 if an older release took the backup.
}

// NoteBackup remembers that a backup was taken now, up to an entry.
func (s *Service) NoteBackup(index uint64) {
	s.mu.Lock()
	s.backupMark = backupMark{time.Now(), index}
	s.mu.Unlock()
	if err := os.WriteFile(filepath.Join(s.Dir, backupFile), fmt.Appendln(nil, index), 0o600); err != nil {
		s.Logger.Warn("cannot record the date of the backup", "err", err)
	}
}

func (s *Service) lastBackup() backupMark {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.backupMark
}

// LastBackup returns when this server took its newest backup, and whether scheduled backups fail.
func (s *Service) LastBackup() (at time.Time, fails bool) {
	return s.lastBackup().at, s.backups().GetTrouble() != ""
}

func readBackupMark(dir string) (m backupMark, err error) {
	file := filepath.Join(dir, backupFile)
	info, err := os.Stat(file)
	if errors.Is(err, fs.ErrNotExist) {
		return m, nil
	} else if err != nil {
		return m, err
	}
	text, err := os.ReadFile(file)
	if err == nil && len(text) > 0 {
		_, err = fmt.Sscan(string(text), &m.index)
	}
	m.at = info.ModTime()
	return m, err
}
