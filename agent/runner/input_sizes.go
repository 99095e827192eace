package runner

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"hash/fnv"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// Versions share files, and counting them all again after each fetch would take minutes. So each entry lists its
// files once, in batches that their inodes identify. A batch that several entries list counts once.
const (
	batchesFile = "batches"
	// batchBytes is a batch's mean size, and so about what one changed file makes count twice.
	batchBytes = 1 << 20
)

type fileBatch struct {
	Inodes uint64 // It is a hash.
	Bytes  int64
}

// walkEntry visits a directory after all that lies below it. It passes over what it cannot read.
func walkEntry(parent int, name string, depth int, visit func(parent int, name string, st *unix.Stat_t)) {
	var st unix.Stat_t
	if unix.Fstatat(parent, name, &st, unix.AT_SYMLINK_NOFOLLOW) != nil {
		return
	}
	defer visit(parent, name, &st)
	if st.Mode&unix.S_IFMT != unix.S_IFDIR || depth == maxDepth {
		return
	}
	fd, err := unix.Openat(parent, name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return
	}
	dir := os.NewFile(uintptr(fd), name)
	defer dir.Close()
	for names, _ := dir.Readdirnames(1024); len(names) > 0; names, _ = dir.Readdirnames(1024) {
		for _, child := range names {
			walkEntry(fd, child, depth+1, visit)
		}
	}
}

// writeSizes measures a new entry. A file's name and size alone end a batch, so a change moves no other batch.
func (d disk) writeSizes(dir string) error {
	var list bytes.Buffer
	var total, inBatch int64
	inodes := fnv.New64a()
	endBatch := func() {
		if inBatch > 0 {
			binary.Write(&list, binary.BigEndian, fileBatch{inodes.Sum64(), inBatch}) // Memory takes every write.
		}
		inodes.Reset()
		inBatch = 0
	}
	walkEntry(unix.AT_FDCWD, dir, 0, func(_ int, name string, st *unix.Stat_t) {
		size, kind := max(st.Blocks*512, d.perFile), st.Mode&unix.S_IFMT
		total += size
		if kind == unix.S_IFDIR || size >= batchBytes {
			endBatch()
		}
		if kind != unix.S_IFREG {
			return
		}
		inodes.Write(binary.BigEndian.AppendUint64(nil, st.Ino))
		inBatch += size
		if int64(crc32.ChecksumIEEE([]byte(name)))%batchBytes < size {
			endBatch()
		}
	})
	return errors.Join(os.WriteFile(filepath.Join(dir, batchesFile), list.Bytes(), 0o600), shim.WriteJSON(dir, sizeFile, total, false))
}

// inputsToEvict lists the idle entries by age, and then the others, among which is base. Shared files count for the last
// entry that has them, so each has the bytes that its eviction frees in this order.
func (r *Runner) inputsToEvict(base workload.InputKey) []cachedInput {
	entries := r.inputsByAge()
	r.inputs.mu.Lock()
	for i, e := range entries {
		entries[i].idle = e.key != base && r.inputs.evictable(e.key, false)
	}
	r.inputs.mu.Unlock()
	slices.SortStableFunc(entries, func(a, b cachedInput) int { return workload.CompareBool(b.idle, a.idle) })
	counted := map[fileBatch]bool{}
	for i, e := range slices.Backward(entries) {
		data, _ := os.ReadFile(r.inputPath(e.key, batchesFile)) // An older agent's entry shares nothing.
		var batch fileBatch
		for list := bytes.NewReader(data); binary.Read(list, binary.BigEndian, &batch) == nil; {
			if counted[batch] {
				entries[i].bytes -= batch.Bytes
			}
			counted[batch] = true
		}
	}
	return entries
}

// inputTotals remembers what each tenant's entries take, until the entries change.
type inputTotals struct {
	mu    sync.Mutex
	keys  []workload.InputKey
	bytes map[workload.TenantName]int64
}

func (r *Runner) inputBytes() map[workload.TenantName]int64 {
	t := &r.inputs.totals
	t.mu.Lock()
	defer t.mu.Unlock()
	if keys := r.CachedInputs(); !slices.Equal(keys, t.keys) {
		t.keys, t.bytes = keys, map[workload.TenantName]int64{}
		for _, e := range r.inputsToEvict("") {
			t.bytes[e.key.Tenant()] += e.bytes
		}
	}
	return maps.Clone(t.bytes)
}

// withInputs adds the cache to the tenants' shares.
func (r *Runner) withInputs(shares []workload.DiskShare) []workload.DiskShare {
	left := r.inputBytes()
	for i, share := range shares {
		shares[i].Inputs = left[share.Tenant]
		delete(left, share.Tenant)
	}
	for tenant, bytes := range left { // The list is sorted below.
		shares = append(shares, workload.DiskShare{Tenant: tenant, Inputs: bytes})
	}
	slices.SortFunc(shares, func(a, b workload.DiskShare) int { return cmp.Compare(a.Tenant, b.Tenant) })
	return shares
}
