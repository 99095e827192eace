package runner

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// chat is a workload: "serve" answers on a port by TCP and UDP, "call" tries addresses and says
// which have answered.
func chat(args []string) int {
	if args[0] == "serve" {
		stream, err := net.Listen("tcp", args[1])
		packets, err2 := net.ListenPacket("udp", args[1])
		if err != nil || err2 != nil {
			fmt.Println(err, err2)
			return 1
		}
		fmt.Println("ready")
		go func() {
			for conn, err := stream.Accept(); err == nil; conn, err = stream.Accept() {
				fmt.Fprint(conn, "x")
				conn.Close()
			}
		}()
		for buf := make([]byte, 1); ; {
			if _, from, err := packets.ReadFrom(buf); err == nil {
				_, _ = packets.WriteTo(buf, from) // the caller notices
			}
		}
	}
	wait, _ := time.ParseDuration(args[1])
	answers := make(chan string)
	for _, to := range args[2:] {
		go func() {
			network, address, _ := strings.Cut(to, " ")
			conn, err := net.DialTimeout(network, address, wait)
			if err == nil && conn.SetDeadline(time.Now().Add(wait)) == nil {
				fmt.Fprint(conn, map[string]string{"udp": "x"}[network])
				_, err = conn.Read(make([]byte, 1))
			}
			answers <- fmt.Sprint(to, ": ", err == nil)
		}()
	}
	for range args[2:] {
		fmt.Println(<-answers)
	}
	return 0
}

// Two network namespaces stand for two nodes.
func TestTenantsDoNotReachEachOther(t *testing.T) {
	testenv.NeedPrograms(t, "ip")
	r := newRunnerWith(t, Config{Root: t.TempDir()})
	need(t, r, "tenant network", r.Available().TenantNetwork)
	here, there := fmt.Sprint("sluice-a-", os.Getpid()), fmt.Sprint("sluice-b-", os.Getpid())
	t.Cleanup(func() { _ = exec.Command("sh", "-c", "ip netns del "+here+"; ip netns del "+there).Run() })
	if out, err := exec.Command("sh", "-ec", `ip netns add $0; ip netns add $1; ip -n $0 link add wire type veth peer name wire netns $1
		n=1; for space in $0 $1; do ip -n $space link set lo up; ip -n $space link set wire up
		ip -n $space addr add 192.0.2.$n/24 dev wire; ip -n $space addr add 2001:db8::$n/64 dev wire nodad; n=2; done`, here, there).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	in := func(id, space string, tenant workload.TenantName, peer workload.TenantName, args ...string) Spec {
		s := spec(id, time.Hour, append([]string{"ip", "netns", "exec", space, os.Args[0], "chat"}, args...)...)
		s.Profile, s.Env = workload.ProfileOpen, []string{quickExit}
		if tenant != "" {
			s.Network = &shim.Network{Tenant: tenant.Account(), Peers: []uint32{peer.Account()}}
		}
		return s
	}
	start(t, r, in("server", here, "blue", "green", "serve", ":7000"))
	wait.Until(t, "it listens", func() bool { return strings.Contains(logOf(t, r, "server"), "ready") })
	for n, c := range []struct {
		tenant, peer workload.TenantName
		reaches      bool
	}{{"blue", "green", true}, {"green", "blue", true}, {"", "", true}, {"red", "red", false}, {"red", "blue", false}} {
		for space, to := range map[string][]string{
			here:  {"tcp 127.0.0.1:7000", "tcp [::1]:7000", "tcp 192.0.2.1:7000", "udp 127.0.0.1:7000", "udp [::1]:7000"},
			there: {"tcp 192.0.2.1:7000", "tcp [2001:db8::1]:7000"},
		} {
			id, wait := fmt.Sprint(space, "-", n), map[bool]string{true: "60s", false: "400ms"}[c.reaches]
			start(t, r, in(id, space, c.tenant, c.peer, append([]string{"call", wait}, to...)...))
			end(t, r)
			if got := logOf(t, r, id); strings.Count(got, fmt.Sprint(c.reaches)) != len(to) {
				t.Errorf("tenant %q with peer %q in %s:\n%s", c.tenant, c.peer, space, got)
			}
		}
	}
}
