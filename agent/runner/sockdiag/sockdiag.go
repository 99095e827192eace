//go:build linux

// Package sockdiag reads the kernel's figures of TCP connections.
package sockdiag

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"strconv"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Socket is an established TCP connection.
type Socket struct {
	LocalPort int
	Remote    netip.AddrPort
	Inode     string
	Sent      int64 // Sent counts the segments with new data. A message of a miner takes one.
	Stalled   bool  // The peer has stopped acknowledging.
	Received  int64 // It counts segments with data.
	// SinceSent and SinceReceived are the ages of the last data.
	SinceSent, SinceReceived time.Duration
}

// These constants are from the kernel's tcp_states.h and inet_diag.h.
const (
	tcpEstablished = 1
	inetDiagInfo   = 2
)

// diagRequest is a netlink header with an inet_diag_req_v2.
type diagRequest struct {
	Header                          unix.NlMsghdr
	Family, Protocol, Extensions, _ uint8
	States                          uint32
	LocalPort                       [2]byte // big-endian
	_                               [46]byte
}

// diagReply is an inet_diag_msg. Its ports and addresses are big-endian.
type diagReply struct {
	Family, _, _, Retransmits uint8
	LocalPort, RemotePort     [2]byte
	_, Remote                 [16]byte
	_                         [7]uint32
	Inode                     uint32
}

// Established lists the connections of this network namespace that have a local port, or all for port 0.
// It uses sock_diag(7), because /proc/net/tcp has no counters.
func Established(port int) ([]Socket, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil, fmt.Errorf("sock_diag: %w", err)
	}
	defer unix.Close(fd)
	var all []Socket
	for _, family := range []uint8{unix.AF_INET, unix.AF_INET6} {
		list, err := dumpSockets(fd, family, port)
		if err != nil {
			return nil, fmt.Errorf("sock_diag: %w", err)
		}
		all = append(all, list...)
	}
	return all, nil
}

func dumpSockets(fd int, family uint8, port int) ([]Socket, error) {
	request := diagRequest{Family: family, Protocol: unix.IPPROTO_TCP, Extensions: 1 << (inetDiagInfo - 1), States: 1 << tcpEstablished}
	request.Header = unix.NlMsghdr{Len: uint32(binary.Size(request)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST | unix.NLM_F_DUMP}
	binary.BigEndian.PutUint16(request.LocalPort[:], uint16(port))
	encoded, err := binary.Append(nil, binary.NativeEndian, request)
	if err != nil {
		return nil, err
	}
	if _, err := unix.Write(fd, encoded); err != nil {
		return nil, err
	}
	var list []Socket
	buf := make([]byte, 32<<10) // The kernel sends no longer part of a dump.
	for {
		n, err := unix.Read(fd, buf)
		if err != nil {
			return nil, err
		}
		messages, err := syscall.ParseNetlinkMessage(buf[:n])
		if err != nil {
			return nil, err
		}
		for _, m := range messages {
			if m.Header.Type == unix.NLMSG_DONE || m.Header.Type == unix.NLMSG_ERROR {
				return list, netlinkError(m.Data)
			}
			if s, ok := parseSocket(m.Data); ok {
				list = append(list, s)
			}
		}
	}
}

// netlinkError reads the negative errno with which a dump ends.
func netlinkError(data []byte) error {
	var code int32
	if _, err := binary.Decode(data, binary.NativeEndian, &code); err != nil || code == 0 {
		return err
	}
	return unix.Errno(-code)
}

// parseSocket reads an inet_diag_msg with its attributes.
func parseSocket(data []byte) (Socket, bool) {
	var reply diagReply
	n, err := binary.Decode(data, binary.NativeEndian, &reply)
	if err != nil {
		return Socket{}, false
	}
	addr := netip.AddrFrom16(reply.Remote).Unmap()
	if reply.Family == unix.AF_INET {
		addr = netip.AddrFrom4([4]byte(reply.Remote[:]))
	}
	var info unix.TCPInfo // Its length depends on the kernel, and Go leaves out its bit fields.
	copy(unsafe.Slice((*byte)(unsafe.Pointer(&info)), unix.SizeofTCPInfo), netlinkAttribute(data[n:], inetDiagInfo))
	return Socket{
		LocalPort:     int(binary.BigEndian.Uint16(reply.LocalPort[:])),
		Remote:        netip.AddrPortFrom(addr, binary.BigEndian.Uint16(reply.RemotePort[:])),
		Inode:         strconv.FormatUint(uint64(reply.Inode), 10),
		Sent:          int64(info.Data_segs_out) - int64(info.Total_retrans),
		Received:      int64(info.Data_segs_in),
		SinceSent:     time.Duration(info.Last_data_sent) * time.Millisecond,
		SinceReceived: time.Duration(info.Last_data_recv) * time.Millisecond,
		Stalled:       reply.Retransmits > 0,
	}, true
}

// netlinkAttribute returns the value of an attribute, or nil.
func netlinkAttribute(data []byte, kind uint16) []byte {
	for len(data) >= unix.SizeofNlAttr {
		size := int(binary.NativeEndian.Uint16(data))
		if size < unix.SizeofNlAttr || size > len(data) {
			break
		}
		if binary.NativeEndian.Uint16(data[2:]) == kind {
			return data[unix.SizeofNlAttr:size]
		}
		padded := (size + unix.NLA_ALIGNTO - 1) &^ (unix.NLA_ALIGNTO - 1)
		data = data[min(padded, len(data)):]
	}
	return nil
}
