//go:build linux

package shim

import (
	"cmp"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// forward copies between the standard files and a port until the job closes the connection. It
// returns only where it cannot connect.
func forward(port int, families []int) error {
	fd, err := connectLocalhost(port, families)
	if err != nil {
		return fmt.Errorf("nothing in the job listens on port %d of localhost: %w", port, err)
	}
	unix.Close(guardAnswerFD) // An exec would close it too.
	conn := os.NewFile(uintptr(fd), "port")
	go func() {
		io.Copy(conn, os.Stdin)
		unix.Shutdown(fd, unix.SHUT_WR)
	}()
	io.Copy(os.Stdout, conn)
	os.Exit(0)
	return nil
}

// connect makes its socket on the calling thread, which alone is in the job's namespaces.
func connect(family int, to unix.Sockaddr) (int, error) {
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return -1, err
	}
	if err := unix.Connect(fd, to); err != nil {
		unix.Close(fd)
		return -1, err
	}
	return fd, nil
}

// connectLocalhost tries the families in turn, and returns the first one's error if all fail.
func connectLocalhost(port int, families []int) (fd int, first error) {
	addresses := map[int]unix.Sockaddr{
		unix.AF_INET:  &unix.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}},
		unix.AF_INET6: &unix.SockaddrInet6{Port: port, Addr: [16]byte{15: 1}},
	}
	for _, family := range families {
		fd, err := connect(family, addresses[family])
		if err == nil {
			return fd, nil
		}
		first = cmp.Or(first, err)
	}
	return -1, first
}
