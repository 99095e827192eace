package client

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
)

// Copied describes a copy that has arrived whole.
type Copied struct {
	Bytes int64
	// Target is where a copy from a job lies on this machine.
	Target string
	// Changed lists some files that were written while they were read. Skipped lists the links that were
	// left out because they lead to nothing in the copy.
	Changed, Skipped []string
}

// Progress is told how many bytes of a copy have passed.
type Progress func(done, total int64)

// CopyFromJob copies a file or folder of a job to this machine, as cp -r does. It writes only below the
// destination, and changes no file there unless all of the copy has the sender's digest.
func (c *Client) CopyFromJob(ctx context.Context, req *sluicev1.ReadJobFilesRequest, destination string, progress Progress) (Copied, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var stream sluicev1.Operator_ReadJobFilesClient
	var last *sluicev1.ReadJobFilesResponse
	err := c.Try(ctx, func(s Services) (err error) {
		if stream, err = s.ReadJobFiles(ctx, req); err == nil {
			last, err = stream.Recv()
		}
		return err
	})
	if err != nil {
		return Copied{}, err
	}
	root, name, err := openDestination(destination)
	if err != nil {
		return Copied{}, workload.Errorf(workload.Invalid, "%w", err)
	}
	defer root.Close()
	total := last.GetTotalBytes()
	unpacker := filetree.Unpacker{Root: root, Path: name, LocalLinks: true, Progress: func(done int64) { progress(done, total) }}
	if req.GetPath() != "" || !req.GetCheckpoint() { // Only the server knows a checkpoint's name.
		unpacker.Name = filetree.NameOf(req.GetPath())
	}
	err = unpacker.Unpack(filetree.Receive(func() (piece, digest []byte, err error) {
		if last, err = stream.Recv(); err != nil && err != io.EOF {
			err = wire.FromStatus(err)
		}
		return last.GetData(), last.GetSha256(), err
	}))
	target := filepath.Join(root.Name(), filepath.FromSlash(unpacker.Target))
	return Copied{Bytes: unpacker.Bytes, Target: target, Changed: last.GetChanged(), Skipped: unpacker.Skipped}, copyError(err)
}

// openDestination opens a destination that is a folder, or else its parent. It makes missing folders.
func openDestination(destination string) (root *os.Root, name string, err error) {
	dir, name := filepath.Split(destination)
	if info, err := os.Stat(destination); name == "" || (err == nil && info.IsDir()) {
		dir, name = destination, "."
	}
	dir = filepath.Clean(dir)
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, "", err
	}
	root, err = os.OpenRoot(dir)
	return root, name, err
}

// copyError gives a kind to the errors of this machine's files.
func copyError(err error) error {
	switch {
	case err == nil || errors.As(err, new(*workload.Error)) || errors.Is(err, context.Canceled):
		return err
	case errors.Is(err, filetree.ErrCut) || errors.Is(err, filetree.ErrDamaged):
		return workload.Errorf(workload.Unavailable, "%w", err).Hint("copy again")
	case errors.Is(err, os.ErrNotExist):
		return workload.Errorf(workload.NotFound, "%w", err)
	}
	return workload.Errorf(workload.Conflict, "%w", err)
}

// CopyToJob copies a file or folder of this machine into a running job, as cp -r does. The node changes no
// file unless all of the copy has arrived.
func (c *Client) CopyToJob(ctx context.Context, source string, to *sluicev1.JobFiles, progress Progress) (Copied, error) {
	packer, err := openSource(source)
	if err != nil {
		return Copied{}, copyError(err)
	}
	defer packer.Root.Close()
	total, err := packer.Size()
	if err != nil {
		return Copied{}, copyError(err)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := c.openUpload(ctx, to)
	if err != nil {
		return Copied{}, err
	}
	var sent int64
	digest, err := filetree.Send(packer.Pack, func(piece []byte) error {
		sent += int64(len(piece))
		progress(min(sent, total), total)
		return stream.Send(&sluicev1.Visit{Body: &sluicev1.Visit_Input{Input: piece}})
	})
	if err == nil {
		err = stream.Send(&sluicev1.Visit{Body: &sluicev1.Visit_InputSha256{InputSha256: digest}})
	}
	if err != nil && !errors.Is(err, io.EOF) { // After io.EOF the answer holds the reason.
		return Copied{}, copyError(err)
	}
	reply, err := stream.Recv()
	if err != nil {
		return Copied{}, wire.FromStatus(err)
	}
	return Copied{Bytes: total, Changed: packer.Changed}, wire.FilesError(reply.GetEnd())
}

// openUpload returns the stream to a job's node, once the node is ready for the archive.
func (c *Client) openUpload(ctx context.Context, to *sluicev1.JobFiles) (stream sluicev1.Operator_WriteJobFilesClient, err error) {
	var reply *sluicev1.VisitReply
	err = c.Try(ctx, func(s Services) (err error) {
		if stream, err = s.WriteJobFiles(ctx); err != nil {
			return err
		}
		stream.Send(&sluicev1.Visit{Body: &sluicev1.Visit_Files{Files: to}}) // Recv reports a failure.
		reply, err = stream.Recv()
		return err
	})
	if err != nil {
		return nil, err
	}
	return stream, wire.FilesError(reply.GetEnd())
}

// openSource returns the packer of a path that a person has typed. It follows a link at that path.
func openSource(source string) (*filetree.Packer, error) {
	real, err := filepath.EvalSymlinks(source)
	if err != nil {
		return nil, err
	}
	packer := &filetree.Packer{Path: ".", Name: filetree.NameOf(strings.TrimPrefix(filepath.ToSlash(source), filepath.VolumeName(source)))}
	if info, err := os.Stat(real); err == nil && !info.IsDir() {
		real, packer.Path = filepath.Dir(real), filepath.Base(real)
	}
	packer.Root, err = os.OpenRoot(real)
	return packer, err
}
