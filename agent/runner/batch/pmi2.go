package batch

import (
	"fmt"
	"io"
	"strconv"
	"strings"
)

// This file implements version 2 of PMI, as Slurm's libpmi2 and MPICH speak it. It begins like version 1.
// After that each message is its length in six characters, then "cmd=NAME;key=value;...", where a
// semicolon in a value is doubled.

// pmi2Head is the size of the length prefix. pmi2MaxMessage bounds a message, whose value may be all
// semicolons.
const (
	pmi2Head       = 6
	pmi2MaxMessage = 2 * pmiLine
)

// serve2 answers one rank and reports whether it finished cleanly.
func (p *pmi) serve2(out io.Writer, in io.Reader, rank int) bool {
	for {
		fields, err := readPMI2(in)
		if err != nil || fields["cmd"] == "abort" {
			return false
		}
		p.answer2(fields, rank, func(pairs ...string) {
			pairs = append([]string{"cmd", fields["cmd"] + "-response"}, pairs...)
			if thread, ok := fields["thrid"]; ok {
				pairs = append(pairs, "thrid", thread)
			}
			writePMI2(out, pairs...)
		})
		if fields["cmd"] == "finalize" {
			return true
		}
	}
}

// answer2 replies at once, or when the other ranks have done their part.
func (p *pmi) answer2(fields map[string]string, rank int, reply func(pairs ...string)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	key, value := fields["key"], fields["value"]
	lookUp := func(in map[string]string) {
		if v, ok := in[key]; ok {
			reply("rc", "0", "found", "TRUE", "value", v)
		} else {
			reply("rc", "0", "found", "FALSE")
		}
	}
	if len(key) > pmiKeyLength || len(value) > pmiValueLength {
		reply("rc", "1", "errmsg", "the key or the value is too long")
		return
	}
	switch command := fields["cmd"]; command {
	case "fullinit":
		reply("rc", "0", "pmi-version", "2", "pmi-subversion", "0", "rank", strconv.Itoa(rank), "size", strconv.Itoa(p.size), "appnum", "-1", "debugged", "FALSE", "pmiverbose", "FALSE")
	case "finalize":
		reply("rc", "0")
	case "job-getid":
		reply("rc", "0", "jobid", p.name)
	case "kvs-put":
		p.put[key] = value
		reply("rc", "0")
	case "kvs-fence":
		p.enter(func() { reply("rc", "0") })
	case "kvs-get":
		lookUp(p.all)
	case "info-getjobattr":
		lookUp(map[string]string{"PMI_process_mapping": p.all["PMI_process_mapping"], "universeSize": strconv.Itoa(p.size)})
	case "info-putnodeattr":
		p.node[key] = value
		reply("rc", "0")
		for _, answer := range p.wanted[key] {
			answer()
		}
		delete(p.wanted, key)
	case "info-getnodeattr":
		if _, ok := p.node[key]; ok || !strings.EqualFold(fields["wait"], "true") {
			lookUp(p.node)
		} else {
			p.wanted[key] = append(p.wanted[key], func() { lookUp(p.node) })
		}
	default: // Spawning, names and the ring are unsupported.
		reply("rc", "1", "errmsg", "Sluice's PMI-2 has no command "+command)
	}
}

func readPMI2(in io.Reader) (map[string]string, error) {
	head := make([]byte, pmi2Head)
	if _, err := io.ReadFull(in, head); err != nil {
		return nil, err
	}
	n, err := strconv.Atoi(strings.TrimSpace(string(head)))
	if err != nil || n < 0 || n > pmi2MaxMessage {
		return nil, fmt.Errorf("%q is not a length of a message", head)
	}
	text := make([]byte, n)
	if _, err := io.ReadFull(in, text); err != nil {
		return nil, err
	}
	fields := map[string]string{}
	var pair []byte
	for i := 0; i < n; i++ {
		switch {
		case text[i] != ';':
			pair = append(pair, text[i])
		case i+1 < n && text[i+1] == ';':
			pair = append(pair, ';')
			i++
		default:
			key, value, _ := strings.Cut(string(pair), "=")
			fields[key], pair = value, pair[:0]
		}
	}
	return fields, nil
}

// writePMI2 writes a message in one piece. The next read detects a rank that has gone.
func writePMI2(out io.Writer, pairs ...string) {
	var text strings.Builder
	for i := 0; i < len(pairs); i += 2 {
		text.WriteString(pairs[i] + "=" + strings.ReplaceAll(pairs[i+1], ";", ";;") + ";")
	}
	fmt.Fprintf(out, "%-*d%s", pmi2Head, text.Len(), text.String())
}
