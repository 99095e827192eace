package pieces

import (
	"bytes"
	"encoding/binary"
	"io"
	"slices"

	"github.com/sluice-project/sluice/workload/filetree"
)

// FileWriter writes a tree with its list. What has not changed since the last copy is neither read nor sent again.
type FileWriter struct {
	// Pack writes one entry, and notes its checksum.
	Pack func(*filetree.Writer, *filetree.Entry) error
	// Base is the last copy. Its zero value has no files.
	Base Files
	// Stored finds a piece that the upload may list.
	Stored func(Digest) (ID, bool)

	out *cutter
	// piece holds the piece of Base that was fetched last.
	piece   bytes.Buffer
	pieceID ID
}

// Write writes the entries of a list. w must be the writer that the function Write passes to pack.
func (fw *FileWriter) Write(w io.Writer, list filetree.List) error {
	fw.out, list = w.(*cutter), slices.Clone(list)
	archive, base := filetree.NewWriter(w, true), fw.Base.List.ByName()
	var run span // These bytes of Base come next.
	for i := range list {
		e, was := &list[i], base[list[i].Name]
		e.Offset, e.Length = fw.out.written+run.to-run.from, 0
		if e.Deleted {
			continue
		}
		reuses := was != nil && e.HasContentOf(*was)
		if !reuses || was.Offset != run.to {
			if err := fw.reuse(run); err != nil {
				return err
			}
			run = span{}
		}
		if reuses {
			e.Length, e.Sum = was.Length, was.Sum
			run = span{was.Offset - (run.to - run.from), was.Offset + was.Length}
		} else if err := fw.pack(archive, e); err != nil {
			return err
		}
	}
	if err := fw.reuse(run); err != nil {
		return err
	}
	if err := archive.Close(); err != nil {
		return err
	}
	return fw.writeList(list)
}

// WriteKept writes some entries of Base, in its order and with their stored content. w is as in Write.
func (fw *FileWriter) WriteKept(w io.Writer, kept filetree.List) error {
	fw.out = w.(*cutter)
	kept = slices.Clone(kept)
	var run span // These bytes of Base come next.
	for i, e := range kept {
		if e.Offset != run.to {
			if err := fw.reuse(run); err != nil {
				return err
			}
			run.from = e.Offset
		}
		kept[i].Offset = fw.out.written + e.Offset - run.from
		run.to = e.Offset + e.Length
	}
	if err := fw.reuse(run); err != nil {
		return err
	}
	if err := filetree.NewWriter(w, true).Close(); err != nil {
		return err
	}
	return fw.writeList(kept)
}

func (fw *FileWriter) pack(archive *filetree.Writer, e *filetree.Entry) error {
	err := fw.Pack(archive, e)
	e.Length = fw.out.written - e.Offset
	if e.Length >= fineSize { // A change of the next file then leaves this one's last piece alone.
		fw.out.cut()
	}
	return err
}

// reuse lists the pieces of Base that lie wholly within a span, and fetches the others.
func (fw *FileWriter) reuse(s span) error {
	base := &fw.Base
	for s.from < s.to {
		i := base.pieceAt(s.from)
		p, start := base.manifest[i], base.starts[i]
		from, to := s.from-start, min(s.to-start, p.Size)
		s.from = start + to
		if id, stored := fw.Stored(p.Digest); stored && to-from == p.Size {
			fw.out.cut()
			fw.out.written += p.Size
			fw.out.add(&Piece{id, p.Size})
			continue
		}
		if err := fw.fetch(p); err != nil {
			return err
		}
		if _, err := fw.out.Write(fw.piece.Bytes()[from:to]); err != nil {
			return err
		}
		if to == p.Size { // Pieces would otherwise grow together.
			fw.out.cut()
		}
	}
	return nil
}

func (fw *FileWriter) fetch(p Piece) error {
	if fw.pieceID == p.ID {
		return nil
	}
	fw.pieceID = ID{}
	if err := fw.Base.get.Verified(fw.Base.ctx, p.ID, &fw.piece); err != nil {
		return err
	}
	if int64(fw.piece.Len()) != p.Size {
		return ErrDamaged
	}
	fw.pieceID = p.ID
	return nil
}

func (fw *FileWriter) writeList(list filetree.List) error {
	fw.out.cut()
	trailer := binary.BigEndian.AppendUint64([]byte(trailerMagic), uint64(fw.out.written))
	if err := list.Write(fw.out); err != nil {
		return err
	}
	fw.out.cut()
	_, err := fw.out.Write(trailer)
	return err
}
