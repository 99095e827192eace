package batch

import (
	"bufio"
	"fmt"
	"maps"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/workload/slurm"
)

// Ranks of an MPI program find one another through the process manager that started them: each publishes
// its address, all wait at a barrier, and each reads what the others have published. This file implements
// version 1.1 of that protocol (PMI) as MPICH and its derivatives speak it, on a socket that each rank
// inherits. Without it every rank takes itself for the only one. Version 2 is in pmi2.go.

// pmiFD is the first descriptor after the standard ones.
const pmiFD = 3

// These limits are announced to ranks and enforced.
const (
	pmiKeyLength   = 64
	pmiValueLength = 1024
	pmiLine        = 2048
)

// pmi serves the ranks that a step has on one node.
type pmi struct {
	name        string
	size, local int
	up          func(message) // up sends a message to the first node's keeper.

	mu   sync.Mutex
	put  map[string]string // These pairs were put since the last fence.
	all  map[string]string // These are the pairs of all ranks as of the last fence.
	wait []func()          // These answer the ranks in the barrier.

	node   map[string]string   // These pairs are for this node alone.
	wanted map[string][]func() // These answer the ranks that wait for a key of node.
}

func newPMI(name string, l Launch, up func(message)) *pmi {
	p := &pmi{name: name, local: l.Count, up: up, put: map[string]string{}, all: map[string]string{}, node: map[string]string{}, wanted: map[string][]func(){}}
	for _, n := range l.Counts {
		p.size += n
	}
	if l.Order == nil {
		l.Order = slurm.Distribution{}.Order(l.Counts)
	}
	p.all["PMI_process_mapping"] = pmiMapping(l.Order)
	return p
}

// pmiMapping takes the node of each rank and encodes which ranks share a node and its memory. MPICH reads
// it as blocks of first node, number of nodes and ranks on each.
func pmiMapping(nodes []int) string {
	type block struct{ first, nodes, ranks int }
	var blocks []block
	for i := 0; i < len(nodes); {
		n := 1
		for i+n < len(nodes) && nodes[i+n] == nodes[i] {
			n++
		}
		if k := len(blocks) - 1; k >= 0 && blocks[k].first+blocks[k].nodes == nodes[i] && blocks[k].ranks == n {
			blocks[k].nodes++
		} else {
			blocks = append(blocks, block{nodes[i], 1, n})
		}
		i += n
	}
	text := "(vector"
	for _, b := range blocks {
		text += fmt.Sprintf(",(%d,%d,%d)", b.first, b.nodes, b.ranks)
	}
	return text + ")"
}

// attach makes the socket of one rank. The file is the rank's end; the caller closes it
// once the rank has started.
func (p *pmi) attach(rank int) (*os.File, error) {
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	ours := os.NewFile(uintptr(fds[0]), "pmi")
	defer ours.Close()
	conn, err := net.FileConn(ours)
	if err != nil {
		syscall.Close(fds[1])
		return nil, err
	}
	go p.serve(conn, rank)
	return os.NewFile(uintptr(fds[1]), "pmi"), nil
}

// environ returns the variables of a rank.
func (p *pmi) environ(rank int) map[string]string {
	return map[string]string{"PMI_FD": strconv.Itoa(pmiFD), "PMI_JOBID": p.name, "PMI_RANK": strconv.Itoa(rank), "PMI_SIZE": strconv.Itoa(p.size)}
}

// serve answers one rank until it has finished. If the rank exits early, its step is aborted, because the
// others would wait for it for ever.
func (p *pmi) serve(conn net.Conn, rank int) {
	defer conn.Close()
	begun := false
	in := bufio.NewReaderSize(conn, pmiLine)
	for {
		line, err := in.ReadSlice('\n')
		if err != nil {
			break
		}
		command, fields := parsePMI(strings.TrimRight(string(line), "\r\n"))
		switch begun = begun || command == "init"; {
		case command == "init" && fields["pmi_version"] == "2":
			fmt.Fprint(conn, "cmd=response_to_init rc=0 pmi_version=2 pmi_subversion=0\n")
			if !p.serve2(conn, in, rank) {
				p.up(message{Kind: kindAbort})
			}
			return
		case command == "finalize":
			fmt.Fprint(conn, "cmd=finalize_ack rc=0\n")
			return
		}
		answer, ok := p.answer(conn, command, fields)
		if !ok {
			break
		}
		if answer != "" {
			fmt.Fprint(conn, answer+"\n")
		}
	}
	if begun {
		p.up(message{Kind: kindAbort})
	}
}

// answer returns the immediate reply to a command, which is empty if the reply comes later. It returns
// false for a command that ends the step.
func (p *pmi) answer(conn net.Conn, command string, fields map[string]string) (string, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch command {
	case "init":
		if fields["pmi_version"] != "1" {
			return "cmd=response_to_init rc=-1 pmi_version=1 pmi_subversion=1", true
		}
		return "cmd=response_to_init rc=0 pmi_version=1 pmi_subversion=1", true
	case "get_maxes":
		return fmt.Sprintf("cmd=maxes rc=0 kvsname_max=256 keylen_max=%d vallen_max=%d", pmiKeyLength, pmiValueLength), true
	case "get_universe_size":
		return fmt.Sprintf("cmd=universe_size rc=0 size=%d", p.size), true
	case "get_appnum":
		return "cmd=appnum rc=0 appnum=0", true
	case "get_my_kvsname":
		return "cmd=my_kvsname rc=0 kvsname=" + p.name, true
	case "put":
		if len(fields["key"]) > pmiKeyLength || len(fields["value"]) > pmiValueLength {
			return "cmd=put_result rc=1 msg=too_long", true
		}
		p.put[fields["key"]] = fields["value"]
		return "cmd=put_result rc=0 msg=success", true
	case "get":
		v, ok := p.all[fields["key"]]
		if !ok {
			return "cmd=get_result rc=1 msg=key_not_found", true
		}
		return "cmd=get_result rc=0 msg=success value=" + v, true
	case "barrier_in":
		p.enter(func() { fmt.Fprint(conn, "cmd=barrier_out rc=0\n") })
		return "", true
	}
	return "", false // The command is abort, or is unsupported.
}

// enter adds a rank to the barrier. The caller holds the lock.
func (p *pmi) enter(out func()) {
	if p.wait = append(p.wait, out); len(p.wait) == p.local {
		go p.up(message{Kind: kindFence, Pairs: p.put}) // On the first node this calls release at once.
		p.put = map[string]string{}
	}
}

// release lets the ranks out of the barrier, with the pairs that all have published.
func (p *pmi) release(all map[string]string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.Copy(p.all, all)
	for _, out := range p.wait {
		out()
	}
	p.wait = nil
}

// parsePMI reads "cmd=put kvsname=7.0 key=a value=b". A value ends with the line.
func parsePMI(line string) (command string, fields map[string]string) {
	fields = map[string]string{}
	for line != "" {
		var key, v string
		if key, line, _ = strings.Cut(strings.TrimLeft(line, " "), "="); key == "value" {
			v, line = line, ""
		} else {
			v, line, _ = strings.Cut(line, " ")
		}
		fields[key] = v
	}
	return fields["cmd"], fields
}

// fence collects the pairs that the nodes of a step have published, and sends them to all once the last
// node has arrived. The caller does not hold the lock.
func (k *keeper) fence(m message) {
	k.mu.Lock()
	s := k.steps[m.Step]
	if s == nil {
		k.mu.Unlock()
		return
	}
	if s.pairs == nil {
		s.pairs = map[string]string{}
	}
	maps.Copy(s.pairs, m.Pairs)
	s.fenced++
	if s.fenced < len(s.ranks) {
		k.mu.Unlock()
		return
	}
	out := message{Kind: kindFence, Step: m.Step, Pairs: s.pairs}
	s.pairs, s.fenced = nil, 0
	ranks, peers := s.ranks, maps.Clone(k.peers)
	k.mu.Unlock()
	for _, r := range ranks {
		if r == 0 {
			k.tasks.release(out)
		} else if l := peers[r]; l != nil {
			l.send(out)
		}
	}
}

// abort ends a step whose ranks cannot go on without one that is gone.
func (k *keeper) abort(id int) {
	k.end(id)
	time.AfterFunc(k.conf.KillWait, func() { k.broadcast(id, syscall.SIGKILL) })
}
