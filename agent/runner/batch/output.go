package batch

import (
	"errors"
	"os"
	"os/exec"
	"time"

	"golang.org/x/sys/unix"
)

// drainTimeout is how long output is awaited after a process has exited. The children that it left running
// may hold its pipes open indefinitely.
const drainTimeout = time.Second

// fullPipe exceeds the capacity of a pipe here.
const fullPipe = 1 << 20

// pipes carry what a process writes.
type pipes struct {
	read, write []*os.File
	done        chan struct{}
}

// newPipes connects a command's standard output and error to write, which gets each chunk with its stream
// number. If one is set, both share a pipe and so stay in order.
func newPipes(cmd *exec.Cmd, one bool, write func(stream int, data []byte)) (*pipes, error) {
	p := &pipes{done: make(chan struct{}, 2)}
	n := 2
	if one {
		n = 1
	}
	for range n {
		r, w, err := os.Pipe()
		if err != nil {
			p.drop()
			return nil, err
		}
		p.read, p.write = append(p.read, r), append(p.write, w)
	}
	cmd.Stdout, cmd.Stderr = p.write[0], p.write[n-1]
	for i, r := range p.read {
		go func() {
			forwardOutput(r, func(data []byte) { write(i+1, data) })
			p.done <- struct{}{}
		}()
	}
	return p, nil
}

func (p *pipes) drop() {
	for _, f := range append(p.read, p.write...) {
		f.Close()
	}
}

// closeWriteEnds closes our copies of the write ends.
func (p *pipes) closeWriteEnds() {
	for _, w := range p.write {
		w.Close()
	}
}

// finish returns once all output of the process has been forwarded, however long that takes.
func (p *pipes) finish() {
	for _, r := range p.read {
		r.SetReadDeadline(time.Now().Add(drainTimeout))
	}
	for range p.read {
		<-p.done
	}
}

// After a burst more output is likely, so the reader waits a moment to batch it. Each chunk passes through
// five processes, and a job that is ending has little time.
const (
	burst      = 4 << 10
	batchDelay = time.Millisecond
)

// forwardOutput reads a pipe to its end or, after its deadline, until it is empty.
func forwardOutput(r *os.File, write func([]byte)) {
	defer r.Close()
	buf := make([]byte, 32<<10)
	for {
		n, err := r.Read(buf)
		if n >= burst && n < len(buf) {
			time.Sleep(batchDelay)
			if more, err := readNow(r, buf[n:]); err == nil && more > 0 {
				n += more
			}
		}
		if n > 0 {
			write(buf[:n])
		}
		if errors.Is(err, os.ErrDeadlineExceeded) {
			break
		}
		if err != nil {
			return
		}
	}
	r.SetReadDeadline(time.Time{})
	for left := fullPipe; left > 0; {
		n, err := readNow(r, buf)
		if n <= 0 || err != nil {
			return
		}
		write(buf[:n])
		left -= n
	}
}

// readNow reads from a pipe without blocking.
func readNow(r *os.File, buf []byte) (n int, err error) {
	raw, err := r.SyscallConn()
	if err == nil {
		err = raw.Read(func(fd uintptr) bool {
			n, _ = unix.Read(int(fd), buf)
			return true // Return even if the pipe was empty.
		})
	}
	return n, err
}
