package runner

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/runner/delta"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
)

// inputsDir lies below Config.Data. Each entry is a closed folder with the input's files in filesPart.
const (
	inputsDir = "inputs"
	filesPart = delta.FilesDir
	// sizeFile holds an entry's bytes on disk, with those that it shares. Its time is that of the last use.
	sizeFile = "size.json"
)

// inputCache says which entries must stay.
type inputCache struct {
	mu sync.Mutex
	// used holds those of the node's jobs. While it is nil, nothing may go.
	used map[workload.InputKey]bool
	// wanted holds those of queued jobs, which go only from a disk that lacks room.
	wanted map[workload.InputKey]bool
	// arriving holds the expected bytes of each fetch.
	arriving map[workload.InputKey]int64
	// refused holds the free room for which each refused fetch waits.
	refused map[workload.InputKey]int64
	totals  inputTotals
}

// fetchNeeds returns the least free room with which a refused fetch could begin, or 0.
func (c *inputCache) fetchNeeds() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.refused, func(key workload.InputKey, _ int64) bool { return !c.wanted[key] })
	if len(c.refused) == 0 {
		return 0
	}
	return slices.Min(slices.Collect(maps.Values(c.refused)))
}

type cachedInput struct {
	key   workload.InputKey
	bytes int64
	used  time.Time
	idle  bool // Only inputsToEvict sets it.
}

func (r *Runner) inputPath(key workload.InputKey, below ...string) string {
	return filepath.Join(r.config.Data, inputsDir, string(key), filepath.Join(below...))
}

// KeepInputs names the entries that the node's jobs use, and those that queued jobs want.
func (r *Runner) KeepInputs(used, wanted map[workload.InputKey]bool) {
	r.inputs.mu.Lock()
	defer r.inputs.mu.Unlock()
	r.inputs.used, r.inputs.wanted = used, wanted
}

// CachedInputs lists the whole entries, ascending.
func (r *Runner) CachedInputs() (keys []workload.InputKey) {
	for _, name := range foldersIn(r.inputPath("")) {
		if !strings.HasPrefix(name, ".") {
			keys = append(keys, workload.InputKey(name))
		}
	}
	return keys
}

// HasInput reports whether an entry is whole.
func (r *Runner) HasInput(key workload.InputKey) bool { return exists(r.inputPath(key)) }

// inputsByAge lists the entries, the least recently used first.
func (r *Runner) inputsByAge() (entries []cachedInput) {
	for _, key := range r.CachedInputs() {
		e := cachedInput{key: key}
		if info, err := os.Stat(r.inputPath(key, sizeFile)); err == nil && shim.ReadJSON(r.inputPath(key), sizeFile, &e.bytes) == nil {
			e.used = info.ModTime()
		}
		entries = append(entries, e)
	}
	slices.SortStableFunc(entries, func(a, b cachedInput) int { return a.used.Compare(b.used) })
	return entries
}

// evictable must be called with the lock.
func (c *inputCache) evictable(key workload.InputKey, evenWanted bool) bool {
	return c.used != nil && !c.used[key] && (evenWanted || !c.wanted[key])
}

// evict removes an entry unless it must stay. The lock covers only the rename, as the agent's loop takes it too.
func (r *Runner) evict(key workload.InputKey, evenWanted bool) bool {
	trash := r.inputPath(workload.InputKey(".old-" + rand.Text()))
	r.inputs.mu.Lock()
	gone := r.inputs.evictable(key, evenWanted) && os.Rename(r.inputPath(key), trash) == nil
	r.inputs.mu.Unlock()
	removeTree(trash) // TrimInputs tries again.
	return gone
}

func (r *Runner) evictIdle(keys []workload.InputKey) {
	for _, key := range keys {
		r.evict(key, false)
	}
}

// TrimInputs removes the entries that no job has used for long, and gives way to the jobs' own files on a tight disk.
func (r *Runner) TrimInputs(now time.Time) {
	for _, name := range foldersIn(r.inputPath("")) {
		if strings.HasPrefix(name, ".") && !strings.HasPrefix(name, r.stagingPrefix()) {
			removeTree(r.inputPath(workload.InputKey(name)))
		}
	}
	for _, evenWanted := range []bool{false, true} {
		for _, e := range r.inputsByAge() {
			old := !evenWanted && now.Sub(e.used) > r.config.KeepEnded
			if d := r.statDisk(); old || d.Free < d.Reserve() {
				r.evict(e.key, evenWanted)
			}
		}
	}
}

// idleInputBytes sums the entries that no job needs.
func (r *Runner) idleInputBytes() (bytes int64) {
	for _, e := range r.inputsToEvict("") {
		if e.idle {
			bytes += e.bytes
		}
	}
	return bytes
}

// stagingPrefix tells this process's unfinished entries from those that a crash has left.
func (r *Runner) stagingPrefix() string { return fmt.Sprintf(".new-%d-", r.shares.began.UnixNano()) }

// discardInputs takes a removed tenant's entries out of use. TrimInputs removes their files.
func (r *Runner) discardInputs(tenant workload.TenantName) (err error) {
	for _, key := range r.CachedInputs() {
		if key.Tenant() == tenant {
			err = errors.Join(err, os.Rename(r.inputPath(key), r.inputPath(workload.InputKey(".old-"+rand.Text()))))
		}
	}
	return err
}

// inputRoom is what fetches may take of the disk. They stop well before the node removes any job's files.
func (d disk) inputRoom() int64 { return d.Free - d.FetchFloor() }

var errNoInputRoom = workload.Errorf(workload.Exhausted, "the node's disk has no room for it")

// arrival is an input on its way into the cache.
type arrival struct {
	workload.Input
	limit workload.DiskLimit
	// bytes is the room that it needs beside base, the entry whose files it shares. That may be "".
	bytes int64
	base  workload.InputKey
}

// chooseEvictions returns the idle entries that must go for a new one, and books the room. It chooses none in vain.
func (r *Runner) chooseEvictions(in arrival) (victims []workload.InputKey, _ error) {
	d, entries := r.statDisk(), r.inputsToEvict(in.base)
	c := &r.inputs
	c.mu.Lock()
	defer c.mu.Unlock()
	lack, held := in.bytes-d.inputRoom(), in.bytes
	alone := true
	for key, bytes := range c.arriving {
		if key != in.Key() {
			lack += bytes
			entries = append(entries, cachedInput{key: key, bytes: bytes})
			alone = alone && bytes == 0
		}
	}
	for _, e := range entries {
		if e.key.Tenant() == in.Tenant {
			held += e.bytes
		}
	}
	share := cmp.Or(in.limit.On(d.Size), math.MaxInt64)
	crowded := func() bool { return lack > 0 || len(entries)-len(victims) >= workload.MaxCached }
	for _, e := range entries {
		own := e.key.Tenant() == in.Tenant
		if !e.idle || !(crowded() || (own && held > share)) {
			continue
		}
		victims = append(victims, e.key)
		lack -= e.bytes
		if own {
			held -= e.bytes
		}
	}
	delete(c.refused, in.Key())
	if held > share {
		return nil, workload.Errorf(workload.Exhausted, "the tenant's inputs on this node would exceed its limits.disk of %s", workload.FormatBytes(share))
	}
	if lack > 0 && alone { // A running fetch counts in full, although a part of it has taken its room.
		c.refused[in.Key()] = d.Free + lack + in.bytes/10 // Files take more than their archive.
	}
	if crowded() {
		return nil, errNoInputRoom
	}
	c.arriving[in.Key()] = in.bytes
	return victims, nil
}

// AddInput makes room for a result, and fills its entry from the archive that read passes on. The files keep their times.
func (r *Runner) AddInput(in workload.Input, limit workload.DiskLimit, read func(use func(io.Reader) error) error) error {
	bytes := in.Tree.Bytes
	for _, part := range in.Others {
		bytes += part.Tree.Bytes
	}
	return r.addEntry(arrival{Input: in, limit: limit, bytes: bytes}, func(dir *os.Root, victims []workload.InputKey) error {
		return read(func(archive io.Reader) error {
			r.evictIdle(victims) // The store answers, so they do not go for nothing.
			unpacker := filetree.Unpacker{Root: dir, Path: filesPart, Name: ".", ReadOnly: true}
			archive = &roomReader{Reader: archive, runner: r}
			return filetree.Pipe(func(w io.Writer) error { return filetree.Select(w, archive, workload.JobDir, workPart, ".") }, unpacker.Unpack)
		})
	})
}

// beginFetch lets one fetch of an entry run, until end is called.
func (c *inputCache) beginFetch(key workload.InputKey) (end func(), _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, twice := c.arriving[key]; twice {
		return nil, workload.Errorf(workload.Unavailable, "another fetch of it has not ended")
	}
	c.arriving[key] = 0
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.arriving, key)
	}, nil
}

// addEntry books an entry's room, and gives it its name once it is whole and on disk. fill must evict the victims.
func (r *Runner) addEntry(in arrival, fill func(dir *os.Root, victims []workload.InputKey) error) error {
	if r.HasInput(in.Key()) {
		return nil
	}
	end, err := r.inputs.beginFetch(in.Key())
	if err != nil {
		return err
	}
	defer end()
	victims, err := r.chooseEvictions(in)
	if err != nil {
		return err
	}
	dir := r.inputPath(workload.InputKey(r.stagingPrefix() + rand.Text()))
	if err := errors.Join(os.MkdirAll(r.inputPath(""), 0o711), os.Mkdir(dir, 0o700)); err != nil {
		return err
	}
	defer removeTree(dir)
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := fill(root, victims); err != nil {
		return err
	}
	if info, err := root.Lstat(filesPart); err != nil || !info.IsDir() { // Root mounts it, so it must be no link.
		return errors.New("the archive holds no folder")
	}
	r.openToLayers(filepath.Join(dir, filesPart))
	if err := errors.Join(r.statDisk().writeSizes(dir), syncDisk(dir)); err != nil {
		return err
	}
	return os.Rename(dir, r.inputPath(in.Key()))
}

// roomReader ends a fetch once the disk lacks room. Jobs write meanwhile, and small files take more than their bytes.
type roomReader struct {
	io.Reader
	runner *Runner
	// unchecked estimates what the disk has taken since the last check.
	unchecked int
}

func (r *roomReader) Read(p []byte) (int, error) {
	const checkEvery, minReadCost = 1 << 20, 16 << 10
	r.unchecked += max(len(p), minReadCost)
	if r.unchecked >= checkEvery {
		r.unchecked = 0
		if r.runner.statDisk().inputRoom() < 0 {
			return 0, errNoInputRoom
		}
	}
	return r.Reader.Read(p)
}
