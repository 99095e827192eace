package access

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/runner/shim"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

const (
	curvePoints = 400       // Thinning leaves this many lines, besides those of checkpoints.
	curveSaves  = 100       // This many of the newest checkpoint lines are sent.
	curveBytes  = 256 << 20 // Only the end of a longer file is read.
)

// curve is a job's progress, downsampled evenly. It keeps every nth line, the newest line, and the lines
// that report checkpoints.
type curve struct {
	every int // One in this many lines is kept.
	seen  int
	lines []point
	saves []point
	last  point
}

type point struct {
	at   int // This is the line number.
	text string
}

func (c *curve) add(line string, save bool) {
	p := point{c.seen, line}
	c.seen++
	c.last = p
	if save {
		if c.saves = append(c.saves, p); len(c.saves) > 2*curveSaves {
			c.saves = append(c.saves[:0], c.saves[curveSaves:]...)
		}
		return
	}
	if p.at%c.every != 0 {
		return
	}
	if c.lines = append(c.lines, p); len(c.lines) < 2*curvePoints {
		return
	}
	c.every *= 2
	kept := c.lines[:0]
	for _, l := range c.lines {
		if l.at%c.every == 0 {
			kept = append(kept, l)
		}
	}
	c.lines = kept
}

// text joins the lines in their original order.
func (c *curve) text() []byte {
	saves := c.saves[max(len(c.saves)-curveSaves, 0):]
	lines := c.lines
	var out []byte
	last := -1
	add := func(p point) {
		out = append(append(out, p.text...), '\n')
		last = p.at
	}
	for len(lines) > 0 || len(saves) > 0 {
		if len(saves) == 0 || (len(lines) > 0 && lines[0].at < saves[0].at) {
			add(lines[0])
			lines = lines[1:]
		} else {
			add(saves[0])
			saves = saves[1:]
		}
	}
	if c.seen > 0 && c.last.at != last {
		add(c.last)
	}
	return out
}

// readCurve reads the progress file of a run.
func readCurve(spec *shim.Spec) ([]byte, error) {
	f, err := spec.OpenProgress()
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil // The job reports no progress.
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return nil, err
	}
	if skip := info.Size() - curveBytes; skip > 0 {
		if _, err := f.Seek(skip, io.SeekStart); err != nil {
			return nil, err
		}
	}
	c := curve{every: 1}
	in := bufio.NewReaderSize(io.LimitReader(f, curveBytes), checkpoint.MaxLine+1)
	for {
		line, err := in.ReadSlice('\n')
		if m, wrong := checkpoint.ParseLine(line); wrong == nil {
			for len(line) > 0 && (line[len(line)-1] == '\n' || line[len(line)-1] == '\r') {
				line = line[:len(line)-1]
			}
			c.add(string(line), m.Checkpoint)
		}
		switch {
		case errors.Is(err, io.EOF):
			return c.text(), nil
		case err != nil && !errors.Is(err, bufio.ErrBufferFull): // An overlong line is skipped.
			return nil, err
		}
	}
}

// sendCurve answers a request for progress in the chunks of a log.
func sendCurve(ctx context.Context, s *part.Session, r *pb.LogRequest, dir string) {
	var spec shim.Spec
	var text []byte
	err := shim.ReadJSON(dir, shim.SpecFile, &spec)
	if err == nil {
		text, err = readCurve(&spec)
	}
	for at := int64(0); ; {
		n := min(len(text), 32<<10)
		c := &pb.LogChunk{Id: r.GetId(), Offset: at, Data: text[:n], End: n == len(text)}
		if err != nil {
			c.Error = "the job's progress file cannot be read"
		}
		select {
		case s.Bulk <- chunk(c):
		case <-ctx.Done():
			return
		}
		if c.End {
			return
		}
		text, at = text[n:], at+int64(n)
	}
}
