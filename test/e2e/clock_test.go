package e2e

import (
	"bytes"
	"debug/elf"
	endian "encoding/binary"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"
)

// Linux has one wall clock for all processes, and a test must not set it. So a copy of the program
// gets one more instruction at the end of time.now, which adds a number of seconds to its result.

// clockPatch is the place of that instruction in a program for linux/amd64.
type clockPatch struct {
	offset  int64  // It is the place in the file.
	address uint64 // It is the place in a running process.
	ending  []byte // These instructions end time.now, and follow the new one.
}

// findClockPatch looks for the end of time.now. The longer ending will overwrite the start of the code
// behind it, which only a kernel without a vDSO runs.
func findClockPatch(t testing.TB, program string) clockPatch {
	t.Helper()
	f, err := elf.Open(program)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	text := f.Section(".text")
	code, err := text.Data()
	if err != nil {
		t.Fatal(err)
	}
	const endingSize = 6                                            // The ending is ADDQ $n, SP; POPQ BP; RET.
	results := []byte{0x48, 0x89, 0xfb, 0x48, 0x01, 0xd1}           // MOVQ DI, BX; ADDQ DX, CX
	fallback := []byte{0x48, 0xc7, 0xc0, 0xe4, 0, 0, 0, 0x0f, 0x05} // MOVQ $SYS_clock_gettime, AX; SYSCALL
	for at := 0; f.Type == elf.ET_EXEC; {
		next := bytes.Index(code[at:], results)
		if next < 0 {
			break
		}
		at += next + len(results)
		if bytes.HasPrefix(code[at+endingSize:], fallback) {
			return clockPatch{int64(text.Offset) + int64(at), text.Addr + uint64(at), code[at : at+endingSize]}
		}
	}
	t.Fatalf("%s has no time.now as Go compiles it for linux/amd64", program)
	return clockPatch{}
}

// code returns ADDQ $seconds, AX and the former ending.
func (c clockPatch) code(lead time.Duration) []byte {
	return append(endian.LittleEndian.AppendUint32([]byte{0x48, 0x05}, uint32(int32(lead/time.Second))), c.ending...)
}

// copyProgram writes a copy of a program whose clock is ahead by lead. It replaces the file, so that
// running processes keep their program.
func (c clockPatch) copyProgram(t testing.TB, from, to string, lead time.Duration) {
	t.Helper()
	program, err := os.ReadFile(from)
	if err != nil {
		t.Fatal(err)
	}
	copy(program[c.offset:], c.code(lead))
	if err := errors.Join(os.WriteFile(to+".new", program, 0o755), os.Rename(to+".new", to)); err != nil {
		t.Fatal(err)
	}
}

// setClock sets the clock of a process that runs such a copy.
func (c clockPatch) setClock(t testing.TB, p *process, lead time.Duration) {
	t.Helper()
	memory, err := os.OpenFile(fmt.Sprintf("/proc/%d/mem", p.pid), os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = memory.WriteAt(c.code(lead), int64(c.address))
	if err := errors.Join(err, memory.Close()); err != nil {
		t.Fatal(err)
	}
}
