package shim

import "strconv"

// forwardVerb is an exec command that needs no program in the job: the guard connects its own standard
// input and output to a port. So it works in every image, and reaches exactly the job's loopback
// interface.
const forwardVerb = "sluice:forward"

// Forward is the command that connects to a TCP port of the job.
func Forward(port int) []string { return []string{forwardVerb, strconv.Itoa(port)} }

// ParseForward parses a command that Forward has built.
func ParseForward(argv []string) (port int, ok bool) {
	if len(argv) != 2 || argv[0] != forwardVerb {
		return 0, false
	}
	n, err := strconv.ParseUint(argv[1], 10, 16)
	return int(n), err == nil && n > 0
}
