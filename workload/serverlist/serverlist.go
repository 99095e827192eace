// Package serverlist remembers the addresses that a cluster has named for its servers. Nodes and clients
// try them when their configured servers are gone.
package serverlist

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload/atomicfile"
)

// maxLearned is far above the five servers of a large cluster.
const maxLearned = 32

// Merge returns the configured addresses, and then the other valid ones of learned.
func Merge(configured, learned []string) []string {
	all := slices.Clone(configured)
	for _, addr := range learned[:min(len(learned), maxLearned)] {
		if _, _, err := net.SplitHostPort(addr); err == nil && !slices.Contains(all, addr) {
			all = append(all, addr)
		}
	}
	return all
}

// File is the path of a list with one address in each line.
type File string

// OfAgent returns the list in an agent's data directory.
func OfAgent(dataDir string) File { return File(filepath.Join(dataDir, "servers")) }

func (f File) load() []string {
	text, _ := os.ReadFile(string(f)) // Without the file, the configured servers remain.
	return strings.Fields(string(text))
}

// After merges the file's addresses into the configured ones.
func (f File) After(configured []string) []string { return Merge(configured, f.load()) }

// Save writes the list if it has changed.
func (f File) Save(addresses []string) error {
	if slices.Equal(f.load(), addresses) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(string(f)), 0o700); err != nil {
		return err
	}
	text := strings.Join(addresses, "\n") + "\n"
	return atomicfile.Write(string(f), []byte(text), atomicfile.Options{Mode: 0o600, Sync: true})
}
