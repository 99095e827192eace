package identity

import (
	"net"
	"testing"

	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAServerOrALocalProxyNamesAnotherAddress(t *testing.T) {
	ca := authorityOf(t, "c")
	forwarded := Caller{From: "192.0.2.1", Client: "cli"}
	for role, want := range map[Role]Caller{Server: forwarded, Agent: {}} {
		_, sender := issuedBy(t, ca, role)
		var got Caller
		(&Guard{Trust: ca.Trust}).applyForwarded(&got, sender.Leaf(), OnBehalf(WithCaller(t.Context(), forwarded), metadata.MD{}))
		expect.Equal(t, string(role), got, want)
	}
	for header, want := range map[string]string{"192.0.2.1, 127.0.0.1": "192.0.2.1", "192.0.2.1, 192.0.2.2": "192.0.2.2", "127.0.0.1": "127.0.0.1"} {
		md := metadata.Pairs("x-forwarded-for", header)
		expect.Equal(t, header, origin(&peer.Peer{Addr: &net.UnixAddr{Name: "gateway"}}, md), want)
		expect.Equal(t, "a direct caller", origin(&peer.Peer{Addr: &net.TCPAddr{IP: net.IPv4(192, 0, 2, 9)}}, md), "192.0.2.9")
	}
}

func TestOnlyLargeRequestsOfAFullAddressAreRefused(t *testing.T) {
	var h PendingBytes
	expect.NoError(t, h.Add("a", maxHeld, maxHeld))
	expect.NoError(t, h.Add("a", 2, heldSmall))
	expect.Equal(t, "one more byte", workload.KindOf(h.Add("a", 1, maxHeld)), workload.Exhausted)
	expect.NoError(t, h.Add("a", -1, maxHeld))
	expect.NoError(t, h.Add("a", -maxHeld-2, 0))
	expect.NoError(t, h.Add("b", 1, maxHeld))
	expect.Equal(t, "pending", h.byAddress, map[string]int{"b": 1})
}
