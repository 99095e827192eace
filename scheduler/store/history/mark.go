package history

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/atomicfile"
)

// mark remembers how much was durable when Sync last returned. What Open finds
// wrong behind it was being written when the server died and is cut; what it
// finds wrong before it was damaged later, and is never cut.
type mark struct {
	File string `json:"file"`
	Size int64  `json:"size"`
	Head
}

type markFile struct {
	Mark mark `json:"mark"`
	Sum  Hash `json:"sum"` // SHA-256 of the JSON of Mark
}

const markName = "history.mark"

func writeMark(dir string, m mark) error {
	body, err := json.Marshal(m)
	if err != nil {
		return err
	}
	data, err := json.Marshal(markFile{m, sha256.Sum256(body)})
	if err != nil {
		return err
	}
	file := filepath.Join(dir, markName)
	if err := atomicfile.Write(file, append(data, '\n'), atomicfile.Options{Mode: 0o600, Temp: file + ".tmp", Sync: true}); err != nil {
		return err
	}
	return atomicfile.SyncDir(dir)
}

func readMark(dir string) (mark, error) {
	file := filepath.Join(dir, markName)
	data, err := os.ReadFile(file)
	if errors.Is(err, os.ErrNotExist) {
		return mark{}, nil
	}
	if err != nil {
		return mark{}, err
	}
	var m markFile
	if err := json.Unmarshal(data, &m); err == nil {
		body, _ := json.Marshal(m.Mark)
		again, _ := json.Marshal(m)
		if m.Sum == sha256.Sum256(body) && string(again)+"\n" == string(data) {
			return m.Mark, nil
		}
	}
	return mark{}, workload.Errorf(workload.Internal, "%s was altered: its checksum does not match", file).
		Hint("check the disk; then move %s away, after which the end of the history is checked by its hashes alone", file)
}
