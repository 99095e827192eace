package agent

import (
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// Replicas listen on these ports. The range lies below the ports of outgoing connections, which
// could take a port while a model loads, and a firewall can name it.
const (
	firstServePort = 19_000
	servePorts     = 1_000
)

// freeForServing returns a port for a replica. It avoids recent ports, which a proxy may still know.
func (p *ports) freeForServing() (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var last error
	for _, offset := range rand.Perm(servePorts) {
		port := firstServePort + offset
		l, err := net.Listen("tcp", net.JoinHostPort("", strconv.Itoa(port)))
		if err != nil {
			last = err
			continue
		}
		l.Close()
		if p.reserve(port) {
			return port, nil
		}
	}
	return 0, workload.Errorf(workload.Exhausted, "the node has no free port from %d to %d: %v", firstServePort, firstServePort+servePorts-1, last)
}

// addServing gives a serving replica its port, in its environment and in place of {port}.
func (w *worker) addServing(spec *runner.Spec, order *workload.TrainOrder) error {
	serve := order.Spec.Serving()
	if serve == nil {
		return nil
	}
	host := order.Master // A replica has one node, so this is that node's address.
	port, err := w.agent.ports.freeForServing()
	if err != nil {
		return err
	}
	fill := strings.NewReplacer("{host}", host, "{port}", strconv.Itoa(port))
	spec.Env = slices.DeleteFunc(spec.Env, func(v string) bool {
		return strings.HasPrefix(v, "SLUICE_HOST=") || strings.HasPrefix(v, "SLUICE_PORT=")
	})
	spec.Env = append(spec.Env, "SLUICE_HOST={host}", "SLUICE_PORT={port}")
	for _, list := range [][]string{spec.Argv, spec.Env} {
		for i, text := range list {
			list[i] = fill.Replace(text)
		}
	}
	spec.Listen = append(spec.Listen, port)
	spec.Serve = &shim.Serve{Serve: *serve, Host: host, Port: port}
	return nil
}
