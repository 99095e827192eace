package payouts

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"strconv"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// socket is an established TCP connection.
type socket struct {
	localPort int
	remote    netip.AddrPort
	inode     string
	sent      int64 // sent counts the segments with new data. A message of a miner takes one.
	stalled   bool  // The peer has stopped acknowledging.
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
	_                               [48]byte
}

// diagReply is an inet_diag_msg. Its ports and addresses are big-endian.
type diagReply struct {
	Family, _, _, Retransmits uint8
	LocalPort, RemotePort     [2]byte
	_, Remote                 [16]byte
	_                         [7]uint32
	Inode                     uint32
}

// establishedSockets lists the connections of the agent's network namespace, which its miners share.
// It uses sock_diag(7), because /proc/net/tcp has no counters.
func establishedSockets() ([]socket, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil, fmt.Errorf("sock_diag: %w", err)
	}
	defer unix.Close(fd)
	var all []socket
	for _, family := range []uint8{unix.AF_INET, unix.AF_INET6} {
		list, err := dumpSockets(fd, family)
		if err != nil {
			return nil, fmt.Errorf("sock_diag: %w", err)
		}
		all = append(all, list...)
	}
	return all, nil
}

func dumpSockets(fd int, family uint8) ([]socket, error) {
	request := diagRequest{Family: family, Protocol: unix.IPPROTO_TCP, Extensions: 1 << (inetDiagInfo - 1), States: 1 << tcpEstablished}
	request.Header = unix.NlMsghdr{Len: uint32(binary.Size(request)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST | unix.NLM_F_DUMP}
	encoded, err := binary.Append(nil, binary.NativeEndian, request)
	if err != nil {
		return nil, err
	}
	if _, err := unix.Write(fd, encoded); err != nil {
		return nil, err
	}
	var list []socket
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
func parseSocket(data []byte) (socket, bool) {
	var reply diagReply
	n, err := binary.Decode(data, binary.NativeEndian, &reply)
	if err != nil {
		return socket{}, false
	}
	addr := netip.AddrFrom16(reply.Remote).Unmap()
	if reply.Family == unix.AF_INET {
		addr = netip.AddrFrom4([4]byte(reply.Remote[:]))
	}
	var info [unix.SizeofTCPInfo]byte // The length of tcp_info depends on the kernel.
	copy(info[:], netlinkAttribute(data[n:], inetDiagInfo))
	segments := binary.NativeEndian.Uint32(info[unsafe.Offsetof(unix.TCPInfo{}.Data_segs_out):])
	repeated := binary.NativeEndian.Uint32(info[unsafe.Offsetof(unix.TCPInfo{}.Total_retrans):])
	return socket{
		localPort: int(binary.BigEndian.Uint16(reply.LocalPort[:])),
		remote:    netip.AddrPortFrom(addr, binary.BigEndian.Uint16(reply.RemotePort[:])),
		inode:     strconv.FormatUint(uint64(reply.Inode), 10),
		sent:      int64(segments) - int64(repeated),
		stalled:   reply.Retransmits > 0,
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
