package datastore

import (
	"bytes"
	"context"
	"io"
	"os"
	"sync"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
	"github.com/sluice-project/sluice/workload/pieces"
)

// SaveSet uploads an archive as a set's newest version, for the caller and by the rules of a client. It calls read twice,
// and once more if this server has no room to sort the files.
func (s *Store) SaveSet(ctx context.Context, set state.SetName, read func(use func(io.Reader) error) error) (*sluicev1.DataSet, error) {
	if _, err := ownSet(ctx, s.cluster.View(), string(set.Tenant), set.Name); err != nil {
		return nil, err
	}
	var files filetree.Repacker
	if err := read(files.List); err != nil {
		return nil, err
	}
	if files.Bytes == 0 {
		return nil, workload.Errorf(workload.Invalid, "the path holds no data").Hint("sluice job files list JOB")
	}
	onDisk := &spool{store: s}
	upload := func(spool filetree.Spool) (*sluicev1.DataSet, error) {
		return s.uploadSet(ctx, set, files.Bytes, func(w io.Writer) error {
			return read(func(archive io.Reader) error { return files.Pack(w, archive, spool) })
		})
	}
	version, err := upload(onDisk)
	onDisk.close()
	if onDisk.failed {
		return upload(nil)
	}
	return version, err
}

// uploadSet stores what pack writes. It goes on with the pieces of an upload that has broken off.
func (s *Store) uploadSet(ctx context.Context, set state.SetName, size int64, pack func(io.Writer) error) (*sluicev1.DataSet, error) {
	calls := service{Store: s}
	open, err := calls.OpenUpload(ctx, &sluicev1.OpenUploadRequest{Name: set.Name, Tenant: string(set.Tenant), Bytes: size})
	if err != nil {
		return nil, wire.FromStatus(err)
	}
	put, err := s.putMissing(open)
	if err != nil {
		return nil, err
	}
	manifest, err := pieces.Write(ctx, put, pack)
	if err != nil {
		return nil, err
	}
	version, err := calls.FinishUpload(ctx, &sluicev1.FinishUploadRequest{Dir: open.Dir, Upload: open.Upload, Manifest: manifest.Digest.String()})
	return version, wire.FromStatus(err)
}

// putMissing stores the pieces that an open upload lacks.
func (s *Store) putMissing(open *sluicev1.OpenUploadResponse) (pieces.Put, error) {
	var ids sync.Map
	stored, err := pieces.Decode(open.Stored)
	for _, p := range stored {
		ids.Store(p.Digest, p.ID)
	}
	return func(ctx context.Context, digest pieces.Digest, data []byte) (pieces.ID, error) {
		id := pieces.ID{Upload: open.Upload, Digest: digest}
		if known, has := ids.LoadOrStore(digest, id); has {
			return known.(pieces.ID), nil
		}
		return id, s.putOwn(ctx, open, id, data)
	}, err
}

func (s *Store) putOwn(ctx context.Context, open *sluicev1.OpenUploadResponse, id pieces.ID, data []byte) error {
	p := pieces.Piece{ID: id, Size: int64(len(data))}
	if err := s.admit(ctx, open.Dir, p, open.Bucket); err != nil {
		return err
	}
	return s.write(ctx, storedDir{open.Dir, open.Bucket}, p, data)
}

// write stores a piece that this server has made.
func (s *Store) write(ctx context.Context, in storedDir, p pieces.Piece, data []byte) error {
	if in.inBucket {
		bucket, err := s.bucket()
		if err != nil {
			return err
		}
		return bucket.Write(ctx, p.Path(in.dir), bytes.NewReader(data))
	}
	err := s.putOnMajority(ctx, in.dir, p, writing(data))
	if workload.KindOf(err) == workload.Unavailable { // If this disk has just filled up, the second try is relayed.
		err = s.putOnMajority(ctx, in.dir, p, writing(data))
	}
	v := s.cluster.View()
	return withDeletable(err, v, v.Data.Uploads[in.dir].Tenant)
}

// spool is a file without a name, so that no crash leaves it behind. It takes only room that is free, from its first write on.
type spool struct {
	store  *Store
	file   *os.File
	failed bool // A write has failed.
}

func (s *spool) Write(p []byte) (n int, err error) {
	if s.file == nil {
		s.file, err = s.store.folder.createUnnamed()
	}
	if err == nil {
		n, err = roomWriter{s.file, s.store.fits}.Write(p)
	}
	s.failed = s.failed || err != nil
	return n, err
}

func (s *spool) ReadAt(p []byte, offset int64) (int, error) { return s.file.ReadAt(p, offset) }

func (s *spool) close() {
	if s.file != nil {
		s.file.Close()
	}
}

func (f folder) createUnnamed() (*os.File, error) {
	dir := f.path(incomingDir)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	file, err := os.CreateTemp(dir, "")
	if err == nil {
		os.Remove(file.Name()) // Otherwise a sweep does.
	}
	return file, err
}
