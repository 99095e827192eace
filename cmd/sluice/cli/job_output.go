package cli

import (
	"bytes"
	"io"
	"strconv"
	"strings"
	"sync"
)

const (
	// maxSequence is the length of the longest control sequence that JobOutput reads.
	maxSequence = 64
	// maxLinesUp is how far nested progress bars may move the cursor up.
	maxLinesUp = 16
)

// JobOutput shows what a job writes. On a Terminal it keeps colours, and lets progress bars redraw the
// lines that the job itself has written. It drops other sequences that begin with ESC [, and leaves
// the remaining control characters to the Terminal. Any other writer gets every byte.
type JobOutput struct {
	out      io.Writer
	terminal bool

	mu       sync.Mutex
	held     []byte // These bytes begin a sequence.
	above    int    // The job has written this many lines above the cursor.
	inLine   bool   // The cursor's line has text.
	returned bool   // The next text replaces the line.
	styled   bool   // A colour or another style is set.
}

// NewJobOutput returns a JobOutput that writes to out.
func NewJobOutput(out io.Writer) *JobOutput {
	_, terminal := out.(*Terminal)
	return &JobOutput{out: out, terminal: terminal}
}

// Write implements io.Writer.
func (o *JobOutput) Write(p []byte) (int, error) {
	if !o.terminal {
		return o.out.Write(p)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, err := o.out.Write(o.translate(p)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// EndLine readies a terminal for a line of this program's own, which the job then cannot overwrite.
func (o *JobOutput) EndLine() {
	o.mu.Lock()
	defer o.mu.Unlock()
	end := o.resetStyle(nil)
	if o.inLine {
		end = append(end, '\n')
	}
	if len(end) > 0 {
		o.out.Write(end)
	}
	o.above, o.inLine, o.returned = 0, false, false
}

func (o *JobOutput) translate(p []byte) []byte {
	data := append(o.held, p...)
	out := make([]byte, 0, len(data))
	for len(data) > 0 {
		size, whole := sequenceSize(data)
		if !whole {
			break
		}
		if size > 0 {
			out = o.appendSequence(out, string(data[len(PlainCSI):size-1]), data[size-1])
		} else {
			out = o.appendByte(out, data[0])
		}
		data = data[max(size, 1):]
	}
	o.held = bytes.Clone(data)
	return out
}

// sequenceSize returns the length of the control sequence at the start of data, or 0 if there is none.
// whole is false if only further bytes can decide that.
func sequenceSize(data []byte) (size int, whole bool) {
	if data[0] != PlainCSI[0] {
		return 0, true
	}
	for i := 1; i < min(len(data), maxSequence); i++ {
		switch b := data[i]; {
		case i == 1 && b == PlainCSI[1]:
		case i == 1 || b < ' ' || b > '~':
			return 0, true
		case b >= '@':
			return i + 1, true
		}
	}
	return 0, len(data) >= maxSequence
}

func (o *JobOutput) appendByte(out []byte, b byte) []byte {
	switch b {
	case '\r':
		o.returned = true
		return append(out, CSI+"1G"...)
	case '\b':
		return append(out, CSI+"1D"...)
	case '\n':
		o.above = min(o.above+1, maxLinesUp)
		o.inLine, o.returned = false, false
		return append(o.resetStyle(out), b)
	}
	if o.returned { // Another node's bar may have left a longer text.
		out = append(out, CSI+"K"...)
	}
	o.inLine, o.returned = true, false
	return append(out, b)
}

func (o *JobOutput) appendSequence(out []byte, parameters string, command byte) []byte {
	if strings.Trim(parameters, "0123456789;") != "" {
		return out
	}
	switch command {
	case 'm':
		o.styled = parameters != "" && parameters != "0"
	case 'K':
	case 'A':
		lines, _ := strconv.Atoi(parameters)
		lines = min(max(lines, 1), o.above)
		if lines == 0 {
			return out
		}
		o.above -= lines
		o.inLine = true
		parameters = strconv.Itoa(lines)
	default:
		return out
	}
	return append(append(out, CSI+parameters...), command)
}

func (o *JobOutput) resetStyle(out []byte) []byte {
	if !o.styled {
		return out
	}
	o.styled = false
	return append(out, CSI+"0m"...)
}
