//go:build linux

package shim

import (
	"errors"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload"
)

// Network keeps the jobs of other tenants from a workload. Jobs share the node's addresses, as
// NCCL and MPI need them, so an address does not tell whose a packet is. Instead the kernel labels
// what a job sends with its tenant, and drops what arrives for a job with another tenant's label.
// Packets on loopback carry the label as their mark. The first packet of a TCP connection carries
// it as an option, which also reaches other nodes. Packets without a label pass.
type Network struct {
	Tenant uint32   `json:"tenant"`          // Tenant is the tenant's account id.
	Peers  []uint32 `json:"peers,omitempty"` // These tenants' accounts may reach the workload too.
}

// labelOption begins the option: an experiment of RFC 6994 with 8 bytes and the number "SL". The
// tenant's account follows.
const labelOption = 254 | 8<<8 | 'S'<<16 | 'L'<<24

// These come from linux/bpf.h: offsets in struct __sk_buff and struct bpf_sock_ops, and helper numbers.
const (
	packetMark, packetInterface = 8, 40
	socketEvent, socketEvents   = 0, 84

	callLoadBytes, callSetEvents, callStoreOption, callReserveOption = 26, 59, 143, 144

	loopback = 1 // The interface has this index in every namespace.
)

func (c *containment) separate(n Network) error {
	if c.kind != ContainCgroup2 {
		return errors.New("it takes a cgroup of version 2")
	}
	return errors.Join(
		attachProgram(c.dir, unix.BPF_PROG_TYPE_SOCK_OPS, unix.BPF_CGROUP_SOCK_OPS, n.connecting()),
		attachProgram(c.dir, unix.BPF_PROG_TYPE_CGROUP_SKB, unix.BPF_CGROUP_INET_EGRESS, n.sending()),
		attachProgram(c.dir, unix.BPF_PROG_TYPE_CGROUP_SKB, unix.BPF_CGROUP_INET_INGRESS, n.receiving()))
}

// connecting writes the option into the packets that a socket sends until it is connected.
func (n Network) connecting() []bpfInstruction {
	var p bpfProgram
	p.at(opLoad32, r6, r1, socketEvent, 0)
	p.at(opLoad32, r2, r1, socketEvents, 0)
	p.jump(opEqual, r6, unix.BPF_SOCK_OPS_HDR_OPT_LEN_CB, "reserve")
	p.jump(opEqual, r6, unix.BPF_SOCK_OPS_WRITE_HDR_OPT_CB, "write")
	p.do(opOr, r2, unix.BPF_SOCK_OPS_WRITE_HDR_OPT_CB_FLAG)
	p.jump(opEqual, r6, unix.BPF_SOCK_OPS_TCP_CONNECT_CB, "events")
	p.do(opAnd, r2, ^int32(unix.BPF_SOCK_OPS_WRITE_HDR_OPT_CB_FLAG))
	p.jump(opEqual, r6, unix.BPF_SOCK_OPS_ACTIVE_ESTABLISHED_CB, "events")
	p.exit(1)

	p.label("events")
	p.do(opCall, 0, callSetEvents)
	p.exit(1)

	p.label("reserve")
	p.do(opMove, r2, 8)
	p.do(opMove, r3, 0)
	p.do(opCall, 0, callReserveOption)
	p.exit(1)

	p.label("write")
	p.at(opStore32, stack, 0, -8, labelOption)
	p.at(opStore32, stack, 0, -4, int32(n.Tenant))
	p.at(opCopy, r2, stack, 0, 0)
	p.do(opAdd, r2, -8)
	p.do(opMove, r3, 8)
	p.do(opMove, r4, 0)
	p.do(opCall, 0, callStoreOption)
	p.exit(1)
	return p.code
}

// sending marks packets on loopback. It drops a connection's first packet that lacks the label: a
// job could leave no room for the option, or hide it behind a header that receiving does not read.
func (n Network) sending() []bpfInstruction {
	var p bpfProgram
	p.at(opCopy, r6, r1, 0, 0)
	p.at(opLoad32, r2, r6, packetInterface, 0)
	p.jump(opUnequal, r2, loopback, "marked")
	p.do(opMove, r2, int32(n.Tenant))
	p.at(opPut32, r6, r2, packetMark, 0)
	p.label("marked")
	p.findLabel("drop")
	p.jump(opEqual, r2, int32(n.Tenant), "pass")
	p.verdicts()
	return p.code
}

// receiving drops packets with the label of a tenant that may not reach this one.
func (n Network) receiving() []bpfInstruction {
	var p bpfProgram
	welcome := func() {
		for _, account := range append([]uint32{n.Tenant}, n.Peers...) {
			p.jump(opEqual, r2, int32(account), "pass")
		}
	}
	p.at(opCopy, r6, r1, 0, 0)
	p.at(opLoad32, r2, r6, packetMark, 0)
	p.jump(opLessThan, r2, workload.TenantAccounts, "unmarked")
	p.jump(opAtLeast, r2, workload.EndOfAccounts, "unmarked")
	welcome()
	p.exit(0)
	p.label("unmarked")
	p.findLabel("pass")
	welcome()
	p.verdicts()
	return p.code
}

func (p *bpfProgram) verdicts() {
	p.label("drop")
	p.exit(0)
	p.label("pass")
	p.exit(1)
}

// findLabel puts the label of the packet in r6 into r2. It jumps to "pass" where the packet opens
// no TCP connection, and to missing where it may open one and has no label.
func (p *bpfProgram) findLabel(missing string) {
	const buffer = -16
	read := func(bytes int32, short string) { // Load from the offset in r7.
		p.at(opCopy, r1, r6, 0, 0)
		p.at(opCopy, r2, r7, 0, 0)
		p.at(opCopy, r3, stack, 0, 0)
		p.do(opAdd, r3, buffer)
		p.do(opMove, r4, bytes)
		p.do(opCall, 0, callLoadBytes)
		p.jump(opUnequal, r0, 0, short)
	}
	p.do(opMove, r7, 0)
	read(10, "pass")
	p.at(opLoad8, r7, stack, buffer, 0)
	p.jump(opAtLeast, r7, 6<<4, "version 6")
	p.do(opAnd, r7, 0x0f) // This is the header's length in words.
	p.do(opLeft, r7, 2)
	p.at(opLoad8, r2, stack, buffer+9, 0)
	p.jump(opJump, 0, 0, "protocol")
	p.label("version 6")
	p.do(opMove, r7, 40)
	p.at(opLoad8, r2, stack, buffer+6, 0)
	for _, header := range []int32{unix.IPPROTO_HOPOPTS, unix.IPPROTO_ROUTING, unix.IPPROTO_DSTOPTS} {
		p.jump(opEqual, r2, header, missing)
	}
	p.label("protocol")
	p.jump(opUnequal, r2, unix.IPPROTO_TCP, "pass")

	const syn, ack = 0x02, 0x10
	read(14, "pass")
	p.at(opLoad8, r2, stack, buffer+13, 0)
	p.do(opAnd, r2, syn|ack)
	p.jump(opUnequal, r2, syn, "pass")
	// The kernel writes the option last.
	p.at(opLoad8, r2, stack, buffer+12, 0)
	p.do(opRight, r2, 4)
	p.do(opLeft, r2, 2)
	p.at(opSum, r7, r2, 0, 0)
	p.do(opAdd, r7, -8)
	read(8, missing)
	p.at(opLoad32, r2, stack, buffer, 0)
	p.jump(opUnequal, r2, labelOption, missing)
	p.at(opLoad32, r2, stack, buffer+4, 0)
}
