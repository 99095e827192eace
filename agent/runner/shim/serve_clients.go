//go:build linux

package shim

import (
	"encoding/binary"
	"errors"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/liveness"
)

// minWait is the age from which an unanswered request counts. Scrapes and proxies' health checks end sooner.
const minWait = time.Second

// clients sums up others' connections to the replica. silence is how long it has answered no check: a request from
// that time waits even if its stream has begun.
func (s *server) clients(silence time.Duration) liveness.Clients {
	v4, err := connectionsTo(unix.AF_INET, s.Port)
	if err != nil {
		return liveness.Connected // The load and the probe must decide.
	}
	v6, _ := connectionsTo(unix.AF_INET6, s.Port) // A kernel may lack IPv6.
	clients := liveness.NoClients
	for _, c := range append(v4, v6...) {
		if _, own := s.ownPorts.Load(c.peerPort); own || c.Data_segs_in == 0 {
			continue
		}
		age := time.Duration(c.Last_data_recv) * time.Millisecond
		unanswered := c.Data_segs_out == 0 || c.Last_data_recv < c.Last_data_sent
		if unanswered && age >= minWait || age < silence {
			return liveness.Waiting
		}
		clients = liveness.Connected
	}
	return clients
}

// connection is the server's end of an established connection.
type connection struct {
	peerPort int
	unix.TCPInfo
}

// diagRequest is a struct inet_diag_req_v2 with its header; see sock_diag(7).
type diagRequest struct {
	Header                          unix.NlMsghdr
	Family, Protocol, Extensions, _ uint8
	States                          uint32
	Port                            [2]byte
	_                               [46]byte
}

const (
	diagInfo     = 2  // INET_DIAG_INFO is the attribute with a struct tcp_info.
	diagSize     = 72 // A struct inet_diag_msg has so many bytes,
	diagPeerPort = 6  // and the peer's port at this offset.
)

// connectionsTo asks the kernel for the connections to a local port. /proc/net/tcp does not say who spoke last.
func connectionsTo(family uint8, port int) (list []connection, err error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd)
	request := diagRequest{Family: family, Protocol: unix.IPPROTO_TCP, Extensions: 1 << (diagInfo - 1), States: 1 << unix.BPF_TCP_ESTABLISHED}
	request.Header = unix.NlMsghdr{Len: uint32(binary.Size(request)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST | unix.NLM_F_DUMP}
	binary.BigEndian.PutUint16(request.Port[:], uint16(port))
	packet, _ := binary.Append(nil, binary.NativeEndian, request) // Its size is fixed.
	if _, err := unix.Write(fd, packet); err != nil {
		return nil, err
	}
	buffer := make([]byte, 32<<10)
	for {
		n, err := unix.Read(fd, buffer)
		if err != nil {
			return nil, err
		}
		messages, err := syscall.ParseNetlinkMessage(buffer[:n])
		if err != nil {
			return nil, err
		}
		for _, m := range messages {
			switch {
			case m.Header.Type == unix.SOCK_DIAG_BY_FAMILY && len(m.Data) >= diagSize:
				list = append(list, parseConnection(m.Data))
			case m.Header.Type == unix.NLMSG_DONE && len(m.Data) >= 4 && binary.NativeEndian.Uint32(m.Data) == 0:
				return list, nil
			default:
				return nil, errors.New("the kernel lists no TCP connections")
			}
		}
	}
}

func parseConnection(message []byte) connection {
	c := connection{peerPort: int(binary.BigEndian.Uint16(message[diagPeerPort:]))}
	for rest := message[diagSize:]; len(rest) >= unix.SizeofRtAttr; {
		size := min(max(int(binary.NativeEndian.Uint16(rest)), unix.SizeofRtAttr), len(rest))
		if binary.NativeEndian.Uint16(rest[2:]) == diagInfo {
			// The struct grows with the kernel, and has bit fields that Go leaves out.
			copy(unsafe.Slice((*byte)(unsafe.Pointer(&c.TCPInfo)), unix.SizeofTCPInfo), rest[unix.SizeofRtAttr:size])
		}
		rest = rest[min((size+3)&^3, len(rest)):]
	}
	return c
}
