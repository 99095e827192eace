package codestore

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/copier"
	"github.com/sluice-project/sluice/scheduler/store/inventory"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/code"
)

// heldFile is an archive in its owner's folder, or a grant in its tenant's.
type heldFile struct {
	top, folder, digest string
	bytes               int64
	used                workload.Instant
}

// parseHeld refuses every other path, such as that of an unfinished archive.
func parseHeld(m *sluicev1.HeldItem) (heldFile, bool) {
	names := strings.Split(m.GetPath(), "/")
	if len(names) != 3 {
		return heldFile{}, false
	}
	f := heldFile{top: names[0], folder: names[1], digest: "sha256:" + names[2], bytes: m.GetBytes(), used: workload.Instant(m.GetAtMs())}
	return f, inventory.KindOf(f.top) == inventory.Code && fs.ValidPath(m.GetPath()) && workload.ValidDigest(f.digest)
}

func (s *Store) folderFor(f heldFile) code.Folder {
	return code.Folder(filepath.Join(s.env.Dir, f.top, f.folder))
}

// Held implements copier.Lister. The archives precede the grants.
func (s *Store) Held(context.Context) (items []*sluicev1.HeldItem, _ error) {
	for _, top := range []string{inventory.CodeDir, inventory.GrantsDir} {
		folders, _ := os.ReadDir(filepath.Join(s.env.Dir, top)) // The directory appears with its first file.
		for _, folder := range folders {
			for _, info := range code.Folder(filepath.Join(s.env.Dir, top, folder.Name())).List() {
				name := path.Join(top, folder.Name(), info.Name())
				items = append(items, &sluicev1.HeldItem{Path: name, Bytes: info.Size(), AtMs: info.ModTime().UnixMilli()})
			}
		}
	}
	return items, nil
}

// stock is what a server has, or is about to copy.
type stock struct {
	paths, digests map[string]bool
	usage          map[string]usage // The key is an owner's folder.
}

func (st stock) add(name string, f heldFile) {
	st.paths[name] = true
	if f.top == inventory.CodeDir {
		st.digests[f.digest] = true
		st.usage[f.folder] = usage{st.usage[f.folder].count + 1, st.usage[f.folder].bytes + f.bytes}
	}
}

// takes refuses an archive beyond its owner's quota, and a grant without its archive.
func (st stock) takes(f heldFile) bool {
	if f.top == inventory.GrantsDir {
		return st.digests[f.digest]
	}
	return st.usage[f.folder].takesAnother()
}

// Lacking implements copier.Holder. A file keeps its owner, tenant and last use, and so its quota, rights and retention.
func (s *Store) Lacking(ctx context.Context, offers []copier.Offer) (items []copier.Item, _ error) {
	v, own := s.cluster.View(), stock{map[string]bool{}, map[string]bool{}, map[string]usage{}}
	held, err := s.Held(ctx)
	for _, m := range held {
		if f, valid := parseHeld(m); valid {
			own.add(m.GetPath(), f)
		}
	}
	for _, offer := range offers {
		for _, m := range offer.Items {
			if f, valid := parseHeld(m); valid && !own.paths[m.GetPath()] && own.takes(f) && !s.expired(v, f) {
				own.add(m.GetPath(), f)
				items = append(items, copier.Item{ID: m.GetPath(), Name: nameOf(f.digest), Bytes: f.bytes, Fetch: s.copyFile(f)})
			}
		}
	}
	needed := neededBy(v) // These come whatever the quota, and also from servers that send no list.
	for _, digest := range slices.Sorted(maps.Keys(needed)) {
		if !own.digests[digest] {
			items = append(items, copier.Item{ID: digest, Name: nameOf(digest), Fetch: download(digest, s.folderOf(needed[digest]))})
		}
	}
	return items, err
}

func nameOf(digest string) string {
	return "code snapshot " + digest[:min(len(digest), len("sha256:")+12)]
}

// expired reports whether a file's server is about to delete it, so that a copy would bring it back.
func (s *Store) expired(v *state.View, f heldFile) bool {
	if time.Since(f.used.Time()) > code.Retention {
		return true
	}
	if f.top == inventory.GrantsDir {
		return f.used <= v.Removed[workload.TenantName(f.folder)].Wall
	}
	for _, r := range v.Removed {
		if s.removes(r, s.folderFor(f), f.digest, f.used) {
			return true
		}
	}
	return false
}

func (s *Store) copyFile(f heldFile) copier.Call {
	return func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		folder := s.folderFor(f)
		if _, err := os.Stat(folder.Path(f.digest)); err == nil { // Its upload has arrived meanwhile.
			return nil
		}
		if f.top == inventory.GrantsDir {
			err = s.grant(f.digest, workload.TenantName(f.folder))
		} else {
			err = download(f.digest, folder)(ctx, conn)
		}
		if err != nil {
			return err
		}
		err = os.Chtimes(folder.Path(f.digest), time.Time{}, f.used.Time())
		if s.expired(s.cluster.View(), f) { // Its tenant was removed meanwhile.
			return errors.Join(err, os.Remove(folder.Path(f.digest)))
		}
		return err
	}
}
