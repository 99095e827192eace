package runner

import (
	"errors"
	"io"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
	"github.com/sluice-project/sluice/workload/pieces"
)

// ErrUnsettled says that a running job's files give no copy now.
var ErrUnsettled = errors.New("the files do not settle")

// maxCopyTries bounds how often a copy of a running job begins again, because a file has changed while it was read.
const maxCopyTries = 8

// Copier writes a node's part of the copy of a folder or a checkpoint directory.
type Copier struct {
	Order workload.CopyOrder
	Now   func() time.Time
	// Open reads the list of a stored tree, and Stored finds a piece that the upload may list.
	Open   func(workload.Tree) (*pieces.Files, error)
	Stored func(pieces.Digest) (pieces.ID, bool)
	// Saves describes the part of a running job.
	Saves []workload.SaveState

	changed []string // It names the file that has ended each try.
}

// PackFolder leaves out the files that another part has, and those that the set-up rebuilds.
func (c *Copier) PackFolder(w io.Writer, f Folder) error {
	versions := f.Versions()
	f.Sparse = true
	return f.withPacker(func(packer *filetree.Packer) error {
		return c.pack(w, packer, func() (filetree.List, error) {
			list, err := versions.listFolder(packer)
			return slices.DeleteFunc(list, func(e filetree.Entry) bool { return versions.borrows(e) || (e.Rebuilt && c.Order.Rebuilds) }), err
		})
	})
}

// PackSaves writes a whole checkpoint directory.
func (c *Copier) PackSaves(w io.Writer, s *Saves) error {
	if s.Empty() { // A replaced disk must not replace the copy.
		return ErrFolderGone
	}
	return s.withPacker(func(packer *filetree.Packer) error { return c.pack(w, packer, packer.List) })
}

func (c *Copier) pack(w io.Writer, packer *filetree.Packer, listFiles func() (filetree.List, error)) error {
	writer := pieces.FileWriter{Packer: packer, Stored: c.Stored}
	if c.Order.Base.Manifest != "" {
		base, err := c.Open(c.Order.Base)
		if err == nil {
			writer.Base = *base
		} else if !errors.Is(err, filetree.ErrNoList) {
			return err
		}
	}
	list, err := listFiles()
	switch {
	case errors.Is(err, filetree.ErrNoList) && c.Order.Running:
		return ErrUnsettled
	case errors.Is(err, filetree.ErrNoList):
		return packer.Pack(w)
	case err != nil:
		return err
	case c.Order.Running:
		list, c.Saves = c.settler(packer, writer.Base.List).Settle(list)
	}
	holds := slices.ContainsFunc(c.Saves, func(s workload.SaveState) bool { return s.Held })
	if holds && c.Order.Base.Manifest != "" && writer.Base.List == nil { // A copy without a list can lend no file.
		return ErrUnsettled
	}
	return writer.Write(w, list)
}

func (c *Copier) settler(packer *filetree.Packer, before filetree.List) filetree.Settler {
	s := filetree.Settler{Before: before, HeldBefore: c.Order.Held, Now: c.Now()}
	s.Began = s.Now
	if began := time.UnixMilli(int64(c.Order.Began)); c.Order.Began != 0 && began.Before(s.Now) {
		s.Began = began
	}
	s.IsOpen = func(name string) bool {
		first := slices.Index(c.changed, name)
		changedTwice := first >= 0 && slices.Contains(c.changed[first+1:], name)
		return changedTwice || packer.IsOpen(name)
	}
	return s
}

// Retry runs try until it ends for a cause that another try would meet again.
func (c *Copier) Retry(try func() error) error {
	for len(c.changed) < maxCopyTries {
		err := try()
		changed, hasChanged := errors.AsType[filetree.ChangedError](err)
		switch {
		case hasChanged && c.Order.Running:
			c.changed = append(c.changed, changed.Name)
		case isCopyLost(err) && c.Order.Base.Manifest != "" && !errors.Is(err, ErrFolderGone):
			c.Order.Base = workload.Tree{}
		default:
			return err
		}
	}
	return ErrUnsettled
}
