package filetree

import (
	"archive/tar"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
)

type unionEntry struct{ shape, content digest }

// join adds a source's archive. Files of equal size prove different only after they have passed, so join then reads a second time.
func (u *Union) join(s Source, want Want) error {
	pass := func(visit func(*tar.Header, io.Reader) error) error {
		return s.Read(want, func(r io.Reader) error { return eachEntry(r, visit) })
	}
	node := s.Node
	again := map[digest]bool{}
	err := pass(func(h *tar.Header, content io.Reader) error {
		if u.top == "" {
			u.top = h.Name
		}
		key := digestOfText(h.Name)
		earlier, known := u.seen[key]
		switch {
		case want != nil && !want[h.Name]:
			return nil
		case !known:
			return u.write(h, content)
		case earlier.shape != shapeOf(h):
			return u.writeApart(node, h, content)
		}
		sum, err := u.copy(io.Discard, content)
		if sum != earlier.content {
			again[key] = true
		}
		return err
	})
	if err != nil || len(again) == 0 {
		return err
	}
	return pass(func(h *tar.Header, content io.Reader) error {
		if !again[digestOfText(h.Name)] {
			return nil
		}
		return u.writeApart(node, h, content)
	})
}

func shapeOf(h *tar.Header) digest {
	return digestOfText(fmt.Sprintf("%c %d %s %s", h.Typeflag, h.Size, h.PAXRecords[sizeRecord], h.Linkname))
}

func (u *Union) copy(w io.Writer, content io.Reader) (digest, error) {
	sum := sha256.New()
	_, err := io.CopyBuffer(io.MultiWriter(w, sum), content, u.out.buffer)
	return digest(sum.Sum(nil)), err
}

func (u *Union) write(h *tar.Header, content io.Reader) error {
	if len(u.seen) >= MaxEntries {
		return errors.New("the nodes have too many files for one copy")
	}
	h.Format = tar.FormatPAX
	if err := u.out.WriteHeader(h); err != nil {
		return err
	}
	if c := u.chosen[h.Name]; c != nil && c.IsFile() && len(c.rivals) == 0 { // Nothing is compared with it.
		u.seen[digestOfText(h.Name)] = unionEntry{}
		_, err := io.CopyBuffer(u.out, content, u.out.buffer)
		return err
	}
	sum, err := u.copy(u.out, content)
	u.seen[digestOfText(h.Name)] = unionEntry{shapeOf(h), sum}
	return err
}

// writeApart writes an entry into its node's folder.
func (u *Union) writeApart(node string, h *tar.Header, content io.Reader) error {
	if h.Name == u.top && h.Typeflag == tar.TypeReg && u.FirstSuffices {
		u.Differing = []string{strings.ToValidUTF8(h.Name, "?")}
		return nil
	}
	below := path.Join("node-"+node, strings.TrimPrefix(h.Name, u.top+"/"))
	if h.Name == u.top || h.Typeflag == tar.TypeDir || u.Has(path.Join(u.top, below)) {
		return fmt.Errorf("%s differs from that of an earlier node", h.Name)
	}
	name := u.top
	for part := range strings.SplitSeq(path.Dir(below), "/") {
		name = path.Join(name, part)
		if _, sent := u.seen[digestOfText(name)]; sent {
			continue
		}
		if err := u.write(&tar.Header{Typeflag: tar.TypeDir, Name: name, Mode: 0o755, ModTime: h.ModTime}, strings.NewReader("")); err != nil {
			return err
		}
	}
	if h.Typeflag == tar.TypeSymlink && !path.IsAbs(h.Linkname) {
		target := path.Join(path.Dir(h.Name), h.Linkname)
		h.Linkname = strings.Repeat("../", strings.Count(below, "/")) + strings.TrimPrefix(target, u.top+"/")
	}
	h.Name = path.Join(u.top, below)
	if len(u.Differing) < maxChanged {
		u.Differing = append(u.Differing, strings.ToValidUTF8(h.Name, "?"))
	}
	return u.write(h, content)
}
