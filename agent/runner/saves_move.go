package runner

import (
	"errors"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload/filetree"
	"github.com/sluice-project/sluice/workload/training"
)

// Pack writes the whole folder as an archive. It leaves out the epochs of other jobs, and all records, so that the
// copy's epochs belong to the job that receives them.
func (s *Saves) Pack(w io.Writer) error {
	return s.withPacker(func(packer *filetree.Packer) error { return packer.Pack(w) })
}

func (s *Saves) withPacker(use func(*filetree.Packer) error) error {
	skip := func(name string) bool {
		if epoch, isRecord := strings.CutSuffix(name, recordSuffix); isRecord {
			return training.IsEpochDir(strings.TrimPrefix(epoch, "."))
		}
		return strings.HasPrefix(name, filetree.StagingPrefix) || (training.IsEpochDir(name) && !s.ownsEpoch(name))
	}
	return s.inRoot(func(root *os.Root) error {
		grown := &expansion{seen: map[uint64]bool{}}
		packer := filetree.Packer{Root: root, Path: ".", Name: ".", Skip: skip, Check: grown.add, Sparse: true}
		return use(&packer)
	})
}

// Receive adds the archive of another node's Pack to the folder, durably. It may take room bytes.
func (s *Saves) Receive(archive io.Reader, room int64) error {
	before, err := s.epochs()
	if err != nil {
		return err
	}
	if err := s.unpack(archive, room); err != nil {
		return err
	}
	after, err := s.epochs()
	for _, epoch := range after {
		if !slices.Contains(before, epoch) { // Without its record, nobody could list or remove an epoch of a job that never starts here.
			err = errors.Join(err, s.Begin(epoch))
		}
	}
	return err
}

func (s *Saves) epochs() (own []string, err error) {
	err = s.Read(func(_ string, epochs []string) { own = epochs })
	return own, err
}

func (s *Saves) unpack(archive io.Reader, room int64) error {
	return s.inRoot(func(root *os.Root) error {
		unpacker := filetree.Unpacker{Root: root, Path: ".", Name: ".", MaxBytes: room}
		if err := unpacker.Unpack(archive); err != nil {
			return err
		}
		return syncDisk(shim.Via(s.dir))
	})
}

func (s *Saves) inRoot(f func(*os.Root) error) error {
	return s.reach.As(func() error {
		root, err := os.OpenRoot(shim.Via(s.dir))
		if err != nil {
			return err
		}
		defer root.Close()
		return f(root)
	})
}
