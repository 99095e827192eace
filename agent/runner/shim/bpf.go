//go:build linux

package shim

import (
	"encoding/binary"
	"fmt"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The shim links no library, as a node may hold dozens of shims. Its four programs for the kernel
// are short enough to be written here.

// bpfInstruction is one eBPF instruction.
type bpfInstruction struct {
	code byte
	regs byte // source << 4 | destination
	off  int16
	imm  int32
}

// These are the opcodes and registers.
const (
	opLoad8    = 0x71 // destination = *(u8 *)(source + off)
	opLoad32   = 0x61
	opStore32  = 0x62 // *(u32 *)(destination + off) = imm
	opPut32    = 0x63 // *(u32 *)(destination + off) = source
	opMove     = 0xb7 // destination = imm
	opCopy     = 0xbf // destination = source
	opAdd      = 0x07
	opSum      = 0x0f // destination += source
	opOr       = 0x47
	opAnd      = 0x57
	opLeft     = 0x67
	opRight    = 0x77
	opJump     = 0x05
	opEqual    = 0x15 // jumps if destination == imm
	opUnequal  = 0x55
	opAtLeast  = 0x35
	opLessThan = 0xa5
	opCall     = 0x85
	opExit     = 0x95

	r0, r1, r2, r3, r4, r6, r7, stack = 0, 1, 2, 3, 4, 6, 7, 10
)

// bpfProgram collects instructions. A jump names a label that comes later.
type bpfProgram struct {
	code  []bpfInstruction
	jumps map[string][]int
}

func (p *bpfProgram) do(code, to byte, imm int32) { p.at(code, to, 0, 0, imm) }

func (p *bpfProgram) at(code, to, from byte, off int16, imm int32) {
	p.code = append(p.code, bpfInstruction{code, from<<4 | to, off, imm})
}

func (p *bpfProgram) jump(code, reg byte, imm int32, label string) {
	if p.jumps == nil {
		p.jumps = map[string][]int{}
	}
	p.jumps[label] = append(p.jumps[label], len(p.code))
	p.do(code, reg, imm)
}

func (p *bpfProgram) label(name string) {
	for _, n := range p.jumps[name] {
		p.code[n].off = int16(len(p.code) - n - 1)
	}
	delete(p.jumps, name)
}

func (p *bpfProgram) exit(result int32) {
	p.do(opMove, r0, result)
	p.do(opExit, 0, 0)
}

// attachProgram loads a program and attaches it to a hook of a cgroup. It lives as long as the cgroup.
func attachProgram(dir string, kind, hook uint32, program []bpfInstruction) error {
	raw := make([]byte, 0, 8*len(program))
	for _, i := range program {
		raw = append(raw, i.code, i.regs)
		raw = binary.NativeEndian.AppendUint16(raw, uint16(i.off))
		raw = binary.NativeEndian.AppendUint32(raw, uint32(i.imm))
	}
	licence := []byte("Apache-2.0\x00")
	load := struct {
		kind, count      uint32
		program, licence uint64
		_                [96]byte // The remaining fields are unused.
	}{kind: kind, count: uint32(len(program)), program: pointer(raw), licence: pointer(licence)}
	fd, err := bpf(unix.BPF_PROG_LOAD, unsafe.Pointer(&load), unsafe.Sizeof(load))
	for err == unix.EAGAIN { // A signal interrupted the kernel's verifier.
		fd, err = bpf(unix.BPF_PROG_LOAD, unsafe.Pointer(&load), unsafe.Sizeof(load))
	}
	runtime.KeepAlive(raw)
	runtime.KeepAlive(licence)
	if err != nil {
		return fmt.Errorf("load program: %w", err)
	}
	defer unix.Close(fd)
	cgroup, err := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(cgroup)
	// The program runs in addition to those that the cgroup's delegator has attached above it.
	attach := struct{ target, program, hook, flags, replace uint32 }{uint32(cgroup), uint32(fd), hook, unix.BPF_F_ALLOW_MULTI, 0}
	if _, err := bpf(unix.BPF_PROG_ATTACH, unsafe.Pointer(&attach), unsafe.Sizeof(attach)); err != nil {
		return fmt.Errorf("attach program: %w", err)
	}
	return nil
}

func pointer(b []byte) uint64 { return uint64(uintptr(unsafe.Pointer(unsafe.SliceData(b)))) }

func bpf(command int, attr unsafe.Pointer, size uintptr) (int, error) {
	r, _, errno := unix.Syscall(unix.SYS_BPF, uintptr(command), uintptr(attr), size)
	if errno != 0 {
		return 0, errno
	}
	return int(r), nil
}
