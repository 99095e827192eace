package batch

import (
	"errors"
	"fmt"
	"io"
	"sync"
)

// MaxInput bounds the standard input of a step: what a task has not read yet waits in its
// keeper's memory.
const MaxInput = 16 << 20

// errInput ends a step whose input exceeds MaxInput.
var errInput = fmt.Errorf("standard input is longer than %d MiB: let the program read its file", MaxInput>>20)

// forwardInput forwards standard input to a step's tasks as it arrives. The tasks run meanwhile, because programs
// leave pipes open that never deliver anything.
func (l *link) forwardInput(in io.Reader) error {
	buf := make([]byte, 32<<10)
	for sum := 0; ; {
		n, err := in.Read(buf)
		if sum += n; sum > MaxInput {
			return errInput
		}
		if n > 0 && l.send(message{Kind: kindInput, Data: buf[:n]}) != nil {
			return nil // The step is over.
		}
		if errors.Is(err, io.EOF) {
			l.send(message{Kind: kindInput})
			return nil
		}
		if err != nil {
			return fmt.Errorf("standard input: %w", err)
		}
	}
}

// inputBuffer buffers the standard input that one task has not read yet.
type inputBuffer struct {
	mu    sync.Mutex
	more  *sync.Cond
	parts [][]byte
	over  bool
}

func newInputBuffer(first []byte) *inputBuffer {
	f := &inputBuffer{parts: [][]byte{first}}
	f.more = sync.NewCond(&f.mu)
	return f
}

// add appends data; empty data marks the end.
func (f *inputBuffer) add(data []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.parts, f.over = append(f.parts, data), f.over || len(data) == 0
	f.more.Signal()
}

// copyTo writes to a task until the input ends or the task stops reading.
func (f *inputBuffer) copyTo(w io.WriteCloser) {
	defer w.Close()
	for {
		f.mu.Lock()
		for len(f.parts) == 0 && !f.over {
			f.more.Wait()
		}
		parts := f.parts
		f.parts = nil
		f.mu.Unlock()
		if len(parts) == 0 {
			return
		}
		for _, part := range parts {
			if _, err := w.Write(part); err != nil {
				return
			}
		}
	}
}

// input forwards srun's input to the tasks of a step.
func (t *tasks) input(step int, data []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for cmd, f := range t.feeds { // each has its own: the order says nothing
		if t.live[cmd] == step {
			f.add(data)
		}
	}
}

// input forwards srun's input to a step, or buffers it until the step begins.
func (k *keeper) input(id int, data []byte) {
	k.mu.Lock()
	defer k.mu.Unlock()
	s := k.steps[id]
	switch {
	case s == nil:
	case !s.begun:
		s.early = append(s.early, data)
	default:
		k.inputNow(id, data)
	}
}

func (k *keeper) inputNow(id int, data []byte) {
	k.tasks.input(id, data)
	for _, l := range k.peers {
		l.send(message{Kind: kindInput, Step: id, Data: data})
	}
}

// flushEarlyInput delivers the buffered input to a step that has just started.
func (k *keeper) flushEarlyInput(id int, s *step) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, data := range s.early {
		k.inputNow(id, data)
	}
	s.early, s.begun = nil, true
}
