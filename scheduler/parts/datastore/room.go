package datastore

import (
	"cmp"
	"context"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pieces"
)

// floor is a level of free room on a disk.
type floor func(workload.Disk) int64

// roomFor is the level at which the store takes so many bytes.
func roomFor(bytes int64) floor {
	return func(d workload.Disk) int64 { return workload.AddClamped(d.StoreFloor(), bytes) }
}

func (s *Store) disk() (workload.Disk, error) { return s.statDisk(s.folder.path(incomingDir)) }

// checkRoom refuses if this server's disk is below a level, and then returns what it lacks.
func (s *Store) checkRoom(level floor) (lack int64, _ error) {
	d, err := s.disk()
	if err != nil || d.Free >= level(d) {
		return 0, err
	}
	lack = level(d) - d.Free
	const text = "the store is full: server %s lacks %s, as it keeps %s of its disk free for jobs and the log"
	return lack, workload.Errorf(workload.Exhausted, text, s.env.Self, workload.FormatBytes(lack), workload.FormatBytes(d.StoreFloor())).
		Hint("delete sets or unfinished uploads of sluice data list, or have an admin free that disk or move the store to a bucket")
}

// fits refuses bytes for which something would have to go.
func (s *Store) fits(bytes int64) error {
	_, err := s.checkRoom(roomFor(bytes))
	return err
}

// planRoom returns the spare versions that must go for a level, after the deleted pieces. It refuses if all of them would not do.
func (s *Store) planRoom(ctx context.Context, level floor) ([]state.TreeID, error) {
	if lack, err := s.checkRoom(level); lack == 0 {
		return nil, err
	}
	v := s.cluster.View() // A view from after the sweep could lack a version whose pieces still take room.
	_, sweepErr := s.Sweep(ctx, false)
	lack, refusal := s.checkRoom(level)
	if deleted := s.deletedBytes.Load(); lack > deleted {
		lack -= deleted
	} else if lack > 0 {
		return nil, nil
	}
	if lack == 0 || sweepErr != nil { // Without a working sweep, an eviction frees nothing.
		return nil, refusal
	}
	if victims := s.chooseVictims(ctx, v, lack); len(victims) > 0 {
		return victims, nil
	}
	return nil, refusal
}

// makeRoom evicts spare versions until the disk has a level.
func (s *Store) makeRoom(ctx context.Context, level floor) error {
	if lack, err := s.checkRoom(level); lack == 0 {
		return err
	}
	s.evicting.Lock()
	defer s.evicting.Unlock()
	for {
		victims, err := s.planRoom(ctx, level)
		if err != nil {
			return err
		}
		if len(victims) == 0 {
			return s.reclaim(ctx, level)
		}
		if err := s.record(ctx, state.DataChanged{Evict: victims}); err != nil {
			return err
		}
		if _, err := s.Sweep(ctx, false); err != nil {
			return err
		}
		if err := s.reclaim(ctx, level); err != nil {
			return err
		}
		s.awaitRoom(ctx, level)
	}
}

// awaitRoom gives the file system time to show a deletion, so that no second version goes for the same bytes.
func (s *Store) awaitRoom(ctx context.Context, level floor) {
	const timeout, pause = 10 * time.Second, 100 * time.Millisecond
	for range timeout / pause {
		if lack, _ := s.checkRoom(level); lack == 0 || !part.Wait(ctx, nil, pause) {
			return
		}
	}
}

// yieldRoom gives up spare versions when something else fills the disk, before a node there removes files.
func (s *Store) yieldRoom(ctx context.Context) time.Duration {
	if len(s.cluster.View().Data.Sets) == 0 {
		return time.Second
	}
	if s.makeRoom(ctx, workload.Disk.FetchFloor) == nil {
		return time.Second
	}
	_ = s.makeRoom(ctx, workload.Disk.Reserve) // Less may still save the node's files. The probe reports a full store.
	return probeEvery
}

// yieldToFetches gives up spare versions for a node that cannot fetch an input. It takes a disk of equal size on this
// machine for the server's. Each need is served once, as the fetch then takes that room.
func (s *Store) yieldToFetches() part.Pass {
	served := map[workload.NodeID]int64{}
	return func(ctx context.Context) time.Duration {
		v, pause := s.cluster.View(), time.Second
		maps.DeleteFunc(served, func(node workload.NodeID, free int64) bool { return v.Nodes.At(node).Shortage.FetchNeeds != free })
		for node := range v.Data.Faults {
			shortage := v.Nodes.At(node).Shortage
			if shortage.FetchNeeds == served[node] || v.OutOfReach(node) {
				continue
			}
			if d, _ := s.disk(); d.Size != shortage.Size || v.Nodes.At(node).Boot != s.boot {
				continue
			}
			if s.makeRoom(ctx, func(workload.Disk) int64 { return shortage.FetchNeeds }) == nil {
				served[node] = shortage.FetchNeeds
			} else {
				pause = probeEvery
			}
		}
		return pause
	}
}

func readBootID() workload.BootID {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // Without it, no node counts as local.
	return workload.BootID(strings.TrimSpace(string(id)))
}

// evictable lists the spare versions whose pieces a sweep of the servers' folders would delete.
func evictable(v *state.View) []state.SpareVersion {
	return slices.DeleteFunc(v.SpareVersions(), func(spare state.SpareVersion) bool {
		return spare.Tree.Bucket || slices.ContainsFunc(v.Data.Missing, func(id state.TreeID) bool { return id.Dir == spare.Tree.Dir })
	})
}

// chooseVictims returns the first spare versions that free so many bytes here, or none. Versions share pieces, so only
// their manifests say what each one frees.
func (s *Store) chooseVictims(ctx context.Context, v *state.View, lack int64) (victims []state.TreeID) {
	live, uses := v.LiveTrees(), map[string]map[pieces.Piece]int{}
	for _, spare := range evictable(v) {
		dir := spare.Tree.Dir
		if uses[dir] == nil {
			uses[dir] = s.countUses(ctx, dir, live[dir])
		}
		for _, p := range s.piecesOf(ctx, spare.Tree) {
			uses[dir][p]--
			if uses[dir][p] == 0 {
				lack -= p.Size
			}
		}
		victims = append(victims, state.IDOf(spare.Tree))
		if lack <= 0 {
			return victims
		}
	}
	return nil
}

// countUses counts how often some trees list each piece that this server has.
func (s *Store) countUses(ctx context.Context, dir string, trees []workload.Tree) map[pieces.Piece]int {
	uses := map[pieces.Piece]int{}
	stored, _ := list(ctx, s.folder, dir) // What cannot be listed frees nothing.
	for _, tree := range trees {
		for _, p := range s.piecesOf(ctx, tree) {
			if stored[p] {
				uses[p]++
			}
		}
	}
	return uses
}

// piecesOf lists nothing for a tree that this server does not have.
func (s *Store) piecesOf(ctx context.Context, tree workload.Tree) pieces.Manifest {
	manifest, _, _ := getterOf(s.folder, tree.Dir).Manifest(ctx, tree)
	return manifest
}

// offerRoom refuses bytes for which this server cannot make room. It returns what fits without an eviction.
func (s *Store) offerRoom(ctx context.Context, bytes int64) (int64, error) {
	if _, err := s.planRoom(ctx, roomFor(bytes)); err != nil {
		return 0, err
	}
	d, err := s.disk()
	return d.Free - d.StoreFloor(), err
}

// roomOnMajority is offerRoom for this server and a majority.
func (s *Store) roomOnMajority(ctx context.Context, bytes int64) (int64, error) {
	room, err := s.offerRoom(ctx, bytes)
	if err != nil || !s.cluster.View().Has(state.FeatureKeptVersions) {
		return room, err
	}
	var mu sync.Mutex
	err = s.askOthers(ctx, func(ctx context.Context, c sluicev1.DataClient) error {
		answer, err := c.CheckRoom(ctx, &sluicev1.CheckRoomRequest{Bytes: bytes})
		if err != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		room = min(room, answer.GetRoomBytes())
		return nil
	})
	return room, err
}

// maxOverhead is how many times larger than its files an archive is taken to be at most. Tiny files have large headers.
const maxOverhead = 4

// checkUpload refuses an upload that the servers' disks cannot take beside the other running uploads. It reports whether the
// caller should count the missing pieces first, because they may not fit.
func (s *Store) checkUpload(ctx context.Context, u state.Upload, req *sluicev1.OpenUploadRequest,
	usable map[pieces.Piece]bool) (countFirst bool, _ error) {
	minMissing, begun := req.GetBytes(), false
	for p := range usable {
		minMissing -= p.Size
		begun = begun || p.Upload == u.Upload
	}
	missing, counted := max(minMissing, 0), req.GetMissingBytes() > 0
	if counted {
		missing = req.GetMissingBytes()
	}
	v := s.cluster.View()
	missing = min(missing, v.Policy.DataShareOf(u.Tenant))
	others := s.pending.announce(v, u, missing)
	room, err := s.roomOnMajority(ctx, others+missing+missing/100) // A piece fills its last block.
	left, beyondHalf := s.checkHalf(v, u, missing, req.GetBytes(), 0)
	err = cmp.Or(err, beyondHalf)
	if err != nil {
		s.pending.announce(v, u, 0)
	}
	if workload.KindOf(err) == workload.Exhausted && !begun && u.Set != "" { // A node tries its copy again.
		empty := state.UploadFinished{Tree: workload.Tree{Dir: u.Dir, Upload: u.Upload}}
		_ = s.commit(ctx, state.DataChanged{Finish: &empty}) // Otherwise it expires.
	}
	tight := u.Job != 0 || req.GetBytes() > (min(room-others, left)-pieces.MaxSize)/maxOverhead // A node names no size.
	return tight && !counted, err
}
