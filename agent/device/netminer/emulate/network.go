package emulate

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"syscall"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

// Network holds miners at addresses, in memory and with the usual ports. No socket is opened, so a
// hall can run in virtual time. The zero value is empty.
type Network struct {
	mu sync.Mutex
	at map[string]Miner
}

// Plug puts a miner at an address, in the place of any other; nil leaves the address empty.
func (n *Network) Plug(host string, m Miner) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.at == nil {
		n.at = map[string]Miner{}
	}
	n.at[host] = m
}

// Dial is a control.Dialer.
func (n *Network) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return nil, fmt.Errorf("dial %s: %w", address, err)
	}
	n.mu.Lock()
	m := n.at[host]
	n.mu.Unlock()
	var serve func(net.Conn)
	s := &Server{}
	switch {
	case m == nil:
	case (port == "80" || (port == "4028" && m.Family() == parse.EPIC)) && m.Web() != nil:
		serve = func(c net.Conn) { answerOnce(c, m.Web()) }
	case port == "4028" && m.RPC() != nil:
		serve = func(c net.Conn) { s.rpc(c, m.RPC()) }
	case port == "4433" && m.V3() != nil:
		serve = func(c net.Conn) { s.v3(c, m.V3()) }
	}
	if serve == nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
	}
	near, far := net.Pipe()
	go func() {
		defer far.Close()
		serve(far)
	}()
	return near, nil
}

func answerOnce(c net.Conn, h http.Handler) {
	r, err := http.ReadRequest(bufio.NewReader(c))
	if err != nil {
		return
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	out := bufio.NewWriter(c)
	if w.Result().Write(out) == nil {
		out.Flush()
	}
}
