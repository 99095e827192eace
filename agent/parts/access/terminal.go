package access

import (
	"os"

	"golang.org/x/sys/unix"

	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// streams are the standard files of a command: a terminal, or three pipes.
type streams struct {
	child    [3]*os.File
	in       *os.File
	out      []*os.File // These are standard output and error, or the terminal alone.
	terminal bool
}

func openStreams(size *pb.TerminalSize) (*streams, error) {
	if size != nil {
		return openTerminal(size)
	}
	s := &streams{}
	var ours [3]*os.File
	for i := range ours {
		r, w, err := os.Pipe()
		if err != nil {
			s.close()
			return nil, workload.Errorf(workload.Exhausted, "pipe: %w", err)
		}
		if i == 0 {
			s.child[0], s.in = r, w
			continue
		}
		s.child[i] = w
		s.out = append(s.out, r)
	}
	return s, nil
}

func openTerminal(size *pb.TerminalSize) (*streams, error) {
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, workload.Errorf(workload.Unavailable, "terminal: %w", err)
	}
	s := &streams{in: os.NewFile(uintptr(fd), "terminal"), terminal: true}
	s.out = []*os.File{s.in}
	s.resize(size)
	if err := unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0); err != nil {
		s.close()
		return nil, workload.Errorf(workload.Unavailable, "terminal: %w", err)
	}
	// Open the peer by ioctl, because its name may belong to another mount of /dev/pts.
	peer, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), unix.TIOCGPTPEER, unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC)
	if errno != 0 {
		s.close()
		return nil, workload.Errorf(workload.Unavailable, "terminal: %w", errno)
	}
	theirs := os.NewFile(peer, "terminal")
	s.child = [3]*os.File{theirs, theirs, theirs}
	return s, nil
}

// resize tells a terminal's programs how large it is.
func (s *streams) resize(size *pb.TerminalSize) {
	if !s.terminal {
		return
	}
	conn, err := s.in.SyscallConn()
	if err != nil {
		return
	}
	conn.Control(func(fd uintptr) {
		unix.IoctlSetWinsize(int(fd), unix.TIOCSWINSZ, &unix.Winsize{Row: uint16(size.GetRows()), Col: uint16(size.GetColumns())})
	})
}

// endInput signals the end of the input.
func (s *streams) endInput() {
	if s.terminal {
		s.in.Write([]byte{4}) // This is Ctrl-D.
		return
	}
	s.in.Close()
}

// closeChildEnds closes our copies of the command's ends.
func (s *streams) closeChildEnds() {
	for _, f := range s.child {
		if f != nil {
			f.Close()
		}
	}
}

func (s *streams) close() {
	s.closeChildEnds()
	for _, f := range append(s.out, s.in) {
		if f != nil {
			f.Close()
		}
	}
}
