package filetree

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// A save is a checkpoint folder, or a file outside one. It has settled once nobody writes it, and it has been quiet
// for one of these times. The saves of a series differ only in their numbers.
const (
	minQuiet   = 2 * time.Second
	firstQuiet = 10 * time.Second // It holds for the first folder of a series.
	maxQuiet   = time.Minute      // It holds for a save that is empty, or smaller than its predecessor.
)

var (
	checkpointName = pattern.New(`(?i)(^|[-_.])(checkpoint|ckpt|step|epoch|iter|iteration|snapshot)[-_=.]?\d+$|\.ckpt$|` +
		`^(last|latest|best|final)([-_](model|checkpoint))?$`)
	// processName matches the folders whose number names a process or a run, and no point in time.
	processName = pattern.New(`(?i)rank|node|worker|shard|part|gpu|version|run|seed|trial`)
	number      = pattern.New(`\d+`)
)

// seriesOf replaces the numbers in a path's last name.
func seriesOf(name string) string {
	dir, base := path.Split(name)
	return dir + number.ReplaceAllString(base, "#")
}

// isSmaller allows for the numbers and names within a save, whose lengths vary.
func isSmaller(bytes, than int64) bool { return bytes < than-than/100-min(than/2, 64) }

type save struct {
	name    string
	folder  bool
	files   int
	bytes   int64
	changed int64 // It is the newest time within, in nanoseconds since 1970.
	open    bool
}

// Settler chooses what a copy takes of a running job's files. The folders at a list's top are no checkpoints.
type Settler struct {
	// Before is the list of the last copy, and HeldBefore what that copy held back.
	Before     List
	HeldBefore []string
	// Began is the time for which all nodes judge their checkpoint folders.
	Began, Now time.Time
	// IsOpen reports whether a process writes a file.
	IsOpen func(name string) bool
}

// Settle returns the list of the next copy, in which Before stands in for all that has not settled.
func (s Settler) Settle(now List) (List, []workload.SaveState) {
	before, folders := s.Before.ByName(), checkpointFolders(now, s.Before)
	isOpen := func(e Entry) bool {
		was := before[e.Name]
		return (was == nil || !e.Unchanged(*was)) && s.IsOpen(e.Name)
	}
	saves := listSaves(now, folders, isOpen)
	closed := func(Entry) bool { return false }
	held := s.unsettled(saves, listSaves(s.Before, folders, closed))
	stays := s.companions(now, before, held)
	maps.Copy(stays, held)
	next := slices.DeleteFunc(slices.Clone(now), func(e Entry) bool { return within(e.Name, stays) })
	for _, e := range s.Before {
		if within(e.Name, stays) {
			next = append(next, e)
		}
	}
	next.sort()
	return next, s.describe(saves, listSaves(next, folders, closed), held)
}

// checkpointFolders finds them by their usual names, or as a series of folders without subfolders.
func checkpointFolders(lists ...List) map[string]bool {
	dirs, parents, members := map[string]bool{}, map[string]bool{}, map[string]int{}
	for _, list := range lists {
		for _, e := range list {
			if e.Mode.IsDir() && !e.Rebuilt && !dirs[e.Name] && strings.Contains(e.Name, "/") {
				dirs[e.Name] = true
				parents[path.Dir(e.Name)] = true
				members[seriesOf(e.Name)]++
			}
		}
	}
	maps.DeleteFunc(dirs, func(name string, _ bool) bool {
		base := path.Base(name)
		plain := !parents[name] || number.FindString(base) == base
		inSeries := members[seriesOf(name)] > 1 && plain && !processName.MatchString(base)
		return !inSeries && !checkpointName.MatchString(base)
	})
	return dirs
}

// listSaves returns a list's saves, the oldest first.
func listSaves(list List, folders map[string]bool, isOpen func(Entry) bool) []*save {
	saves := map[string]*save{}
	for _, e := range list {
		name := e.Name
		for dir := name; dir != "."; dir = path.Dir(dir) {
			if folders[dir] {
				name = dir
			}
		}
		if e.Deleted || isLog(e.Name) || (!e.IsFile() && !folders[name]) {
			continue
		}
		s := cmp.Or(saves[name], &save{name: name, folder: folders[name]})
		saves[name] = s
		s.changed = max(s.changed, e.ModTime)
		if e.IsFile() {
			s.files++
			s.bytes += e.Size
			s.open = s.open || isOpen(e)
		}
	}
	return slices.SortedFunc(maps.Values(saves), func(a, b *save) int {
		return cmp.Or(cmp.Compare(a.changed, b.changed), cmp.Compare(len(a.name), len(b.name)), cmp.Compare(a.name, b.name))
	})
}

// unsettled compares each save with its version in the last copy, or else with the newest settled one of its series.
func (s Settler) unsettled(saves, copied []*save) map[string]bool {
	held, versions, newest := map[string]bool{}, map[string]*save{}, map[string]*save{}
	for _, c := range copied {
		versions[c.name] = c
		newest[seriesOf(c.name)] = c
	}
	last := map[string]*save{}
	for _, c := range saves {
		last[seriesOf(c.name)] = c
	}
	for _, c := range saves {
		series := seriesOf(c.name)
		predecessor := cmp.Or(versions[c.name], newest[series])
		if predecessor == nil && last[series] != c { // The job has gone on to the next.
			predecessor = c
		}
		if s.hasSettled(c, predecessor) {
			newest[series] = c
		} else {
			held[c.name] = true
		}
	}
	return held
}

func (s Settler) hasSettled(c, predecessor *save) bool {
	quiet := s.age(c.changed)
	if c.folder {
		quiet -= s.Now.Sub(s.Began)
	}
	switch {
	case c.open:
		return false
	case predecessor == nil && c.files == 0:
		return quiet >= maxQuiet
	case predecessor == nil && c.folder:
		return quiet >= firstQuiet
	case predecessor == nil: // A job may overwrite the file more often.
		return quiet >= minQuiet || slices.Contains(s.HeldBefore, c.name)
	case c.files < predecessor.files || isSmaller(c.bytes, predecessor.bytes):
		return quiet >= maxQuiet
	}
	return !c.folder || quiet >= minQuiet
}

// beginsSeries reports whether a numbered save has had no forerunner, not even one that the job deleted before it settled.
func (s Settler) beginsSeries(c *save) bool {
	series := seriesOf(c.name)
	precedes := func(name string) bool { return name != c.name && seriesOf(name) == series }
	copied := slices.ContainsFunc(s.Before, func(e Entry) bool { return e.Mode.IsDir() && precedes(e.Name) })
	return series != c.name && !copied && !slices.ContainsFunc(s.HeldBefore, precedes)
}

// age counts a time in the future as past, as a program has set it.
func (s Settler) age(nanoseconds int64) time.Duration {
	return s.Now.Sub(time.Unix(0, nanoseconds)).Abs()
}

// companions returns the paths beside the held saves that stay as the last copy has them: the files and links that were
// overwritten just now, such as DeepSpeed's `latest`, and the deleted saves that no newer one replaces.
func (s Settler) companions(now List, before map[string]*Entry, held map[string]bool) map[string]bool {
	current, saving := now.ByName(), map[string]bool{}
	for name := range held { // The loop fills a set, so order does not matter.
		if s.age(current[name].ModTime) < maxQuiet || current[name].Mode.IsDir() {
			saving[path.Dir(name)] = true
		}
	}
	stays, frozen, replaced := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, e := range now {
		dir, was := path.Dir(e.Name), before[e.Name]
		switch {
		case e.Deleted || held[e.Name] || isLog(e.Name):
		case was == nil || was.Deleted:
			replaced[seriesOf(e.Name)] = true
		case saving[dir] && !e.Unchanged(*was) && s.age(e.ModTime) < maxQuiet:
			stays[e.Name] = true
			frozen[dir] = true
		}
	}
	for name := range held { // A save that stalls for long must not cost its predecessor either.
		saving[path.Dir(name)] = true
	}
	for _, e := range slices.Concat(s.Before, now) { // Only now has the deletion of another node's file.
		dir := current[path.Dir(e.Name)]
		if is := current[e.Name]; (is != nil && !is.Deleted) || dir == nil || dir.Deleted || !dir.Mode.IsDir() {
			continue
		}
		busy := saving[dir.Name] || s.age(dir.ModTime) < maxQuiet // Some trainers delete first, and then save.
		if frozen[dir.Name] || (busy && !replaced[seriesOf(e.Name)]) {
			stays[e.Name] = true
		}
	}
	return stays
}

// describe lists the newest copied folder of each series, and then the saves that were held back, the newest first.
func (s Settler) describe(saves, copied []*save, held map[string]bool) (states []workload.SaveState) {
	var heldFolders, heldFiles []workload.SaveState
	newest := map[string]workload.SaveState{}
	for _, c := range copied {
		if c.folder && c.files > 0 {
			recent := s.age(c.changed)-s.Now.Sub(s.Began) < maxQuiet
			state := workload.SaveState{Path: c.name, Series: seriesOf(c.name), Recent: recent}
			state.First = recent && newest[state.Series].Path == "" && s.beginsSeries(c)
			newest[state.Series] = state
		}
	}
	for _, c := range slices.Backward(saves) {
		if !held[c.name] {
			continue
		}
		state := workload.SaveState{Path: c.name, Series: seriesOf(c.name), Held: true}
		if !c.folder {
			heldFiles = append(heldFiles, state)
			continue
		}
		heldFolders = append(heldFolders, state)
		// All nodes must have the same predecessor. Without a path, the state says that this one has none.
		newest[state.Series] = workload.SaveState{Path: newest[state.Series].Path, Series: state.Series, Recent: true}
	}
	states = slices.SortedFunc(maps.Values(newest), func(a, b workload.SaveState) int {
		return cmp.Or(workload.CompareBool(b.Recent, a.Recent), cmp.Compare(a.Series, b.Series))
	})
	states = slices.Concat(states[:min(len(states), workload.MaxSaveStates/2)], heldFolders, heldFiles)
	return states[:min(len(states), workload.MaxSaveStates)]
}
