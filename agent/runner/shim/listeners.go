//go:build linux

package shim

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// familiesFor lists the address families in which a connection to a port of localhost reaches the job itself.
// Jobs share the node's network, so a colleague's server may have the port. It must be called with the
// rights to look into the job's processes.
func familiesFor(port int) ([]int, error) {
	var own []int
	foreign := false
	sockets := openSockets()
	for _, table := range []struct {
		family int
		file   string
	}{{unix.AF_INET, "tcp"}, {unix.AF_INET6, "tcp6"}} {
		text, _ := os.ReadFile("/proc/thread-self/net/" + table.file) // A kernel may lack IPv6.
		listeners := loopbackListeners(string(text), port)
		if slices.ContainsFunc(listeners, func(inode string) bool { return !sockets["socket:["+inode+"]"] }) {
			foreign = true
		} else if len(listeners) > 0 {
			own = append(own, table.family)
		}
	}
	switch {
	case !foreign:
		return []int{unix.AF_INET, unix.AF_INET6}, nil
	case len(own) > 0:
		return own, nil
	}
	return nil, fmt.Errorf("port %d of this node belongs to another job or program; see in the job's log which port it has taken", port)
}

// loopbackListeners returns the inodes of the sockets in a table such as /proc/net/tcp that listen on a port of localhost.
func loopbackListeners(table string, port int) (inodes []string) {
	const address, state, inode, listening = 1, 3, 9, "0A"
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) <= inode || fields[state] != listening {
			continue
		}
		host, samePort := strings.CutSuffix(fields[address], fmt.Sprintf(":%04X", port))
		// These are any address, 127.0.0.1 and ::1, in little-endian words.
		if samePort && slices.Contains([]string{"", "100007F", "1000000", "FFFF00000100007F"}, strings.TrimLeft(host, "0")) {
			inodes = append(inodes, fields[inode])
		}
	}
	return inodes
}

// openSockets lists what the visible processes have open. In a pid namespace, those are the job's.
func openSockets() map[string]bool {
	open := map[string]bool{}
	links, _ := filepath.Glob("/proc/[0-9]*/fd/*") // The pattern is valid.
	for _, link := range links {
		if target, err := os.Readlink(link); err == nil {
			open[target] = true
		}
	}
	return open
}
