package e2e

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"runtime"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// wire is a network of a test's own. Each host is a network namespace whose one
// way out is a TUN device, and the packets between them pass through the test,
// which cuts links in either direction and makes them slow. Nobody else's
// network is touched, and the kernel takes the namespaces back when the last
// process in them and the test have ended.
type wire struct {
	t     testing.TB
	mu    sync.Mutex
	hosts map[string]*host
	at    map[netip.Addr]*host
	cuts  map[[2]*host]bool // from, to
	delay func() time.Duration
	lost  int // packets that a cut link swallowed
}

type host struct {
	name string
	addr netip.Addr
	ns   *os.File
	tun  *os.File
}

// newWire needs root and /dev/net/tun.
func newWire(t testing.TB) *wire {
	if os.Getuid() != 0 {
		t.Skip("network namespaces need root")
	}
	if _, err := os.Stat("/dev/net/tun"); err != nil {
		t.Skipf("no TUN devices: %v", err)
	}
	w := &wire{t: t, hosts: map[string]*host{}, at: map[netip.Addr]*host{}, cuts: map[[2]*host]bool{}}
	t.Cleanup(func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		for _, h := range w.hosts {
			h.tun.Close()
			h.ns.Close()
		}
	})
	return w
}

// host returns the host of a name, made at first use.
func (w *wire) host(name string) *host {
	w.mu.Lock()
	defer w.mu.Unlock()
	if h := w.hosts[name]; h != nil {
		return h
	}
	h := &host{name: name, addr: netip.AddrFrom4([4]byte{10, 77, 0, byte(1 + len(w.hosts))})}
	if err := apart(nil, h.create); err != nil {
		w.t.Fatalf("making host %s: %v", name, err)
	}
	w.hosts[name], w.at[h.addr] = h, h
	go w.carry(h)
	return h
}

// apart runs f on a thread of its own in a network namespace, nil for a new one.
// What f starts stays there.
func apart(ns *os.File, f func() error) error {
	done := make(chan error, 1)
	go func() {
		// Never unlocked: the thread ends with the goroutine, so that no other one
		// finds itself in the wrong network.
		runtime.LockOSThread()
		var err error
		if ns == nil {
			err = unix.Unshare(unix.CLONE_NEWNET)
		} else {
			err = unix.Setns(int(ns.Fd()), unix.CLONE_NEWNET)
		}
		if err == nil {
			err = f()
		}
		done <- err
	}()
	return <-done
}

// create sets up the namespace it runs in.
func (h *host) create() (err error) {
	if h.ns, err = os.Open("/proc/thread-self/ns/net"); err != nil {
		return err
	}
	sock, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(sock)
	set := func(device string, request uint, value func(*unix.Ifreq)) {
		if err != nil {
			return
		}
		var r *unix.Ifreq
		if r, err = unix.NewIfreq(device); err == nil {
			value(r)
			err = unix.IoctlIfreq(sock, request, r)
		}
	}
	up := func(r *unix.Ifreq) { r.SetUint16(unix.IFF_UP | unix.IFF_RUNNING) }
	set("lo", unix.SIOCSIFFLAGS, up)
	tun, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("/dev/net/tun: %w", err)
	}
	r, err := unix.NewIfreq("wire")
	if err != nil {
		return err
	}
	r.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	err = unix.IoctlIfreq(tun, unix.TUNSETIFF, r)
	a, mask := h.addr.As4(), [4]byte{255, 255, 255, 0}
	set("wire", unix.SIOCSIFADDR, func(r *unix.Ifreq) { r.SetInet4Addr(a[:]) })
	set("wire", unix.SIOCSIFNETMASK, func(r *unix.Ifreq) { r.SetInet4Addr(mask[:]) })
	set("wire", unix.SIOCSIFFLAGS, up)
	h.tun = os.NewFile(uintptr(tun), "tun of "+h.name)
	return err
}

// carry takes what a host sends to where it goes.
func (w *wire) carry(from *host) {
	for {
		packet := make([]byte, 2048)
		n, err := from.tun.Read(packet)
		if err != nil {
			return
		}
		if packet = packet[:n]; n < 20 || packet[0]>>4 != 4 {
			continue
		}
		w.mu.Lock()
		to := w.at[netip.AddrFrom4([4]byte(packet[16:20]))]
		cut, delay := w.cuts[[2]*host{from, to}], w.delay
		if cut {
			w.lost++
		}
		w.mu.Unlock()
		switch {
		case cut || to == nil:
		case delay == nil:
			to.tun.Write(packet)
		default: // each by itself: they overtake one another
			time.AfterFunc(delay(), func() { to.tun.Write(packet) })
		}
	}
}

// cut swallows all that a host sends to the others.
func (w *wire) cut(from string, to ...string) {
	f := w.host(from)
	for _, name := range to {
		t := w.host(name)
		w.mu.Lock()
		w.cuts[[2]*host{f, t}] = true
		w.mu.Unlock()
	}
}

// part cuts a host and the others off from one another.
func (w *wire) part(a string, others ...string) {
	w.cut(a, others...)
	for _, b := range others {
		w.cut(b, a)
	}
}

// heal mends all links between a host and the others, and reports how many packets
// were lost on cut links so far.
func (w *wire) heal(a string, others ...string) int {
	f := w.host(a)
	for _, b := range others {
		t := w.host(b)
		w.mu.Lock()
		delete(w.cuts, [2]*host{f, t})
		delete(w.cuts, [2]*host{t, f})
		w.mu.Unlock()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lost
}

// slow makes each packet take a time from mean-spread to mean+spread.
func (w *wire) slow(mean, spread time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.delay = nil; mean > 0 {
		w.delay = func() time.Duration { return mean - spread + rand.N(2*spread) }
	}
}
