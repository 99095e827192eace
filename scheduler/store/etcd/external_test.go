package etcd_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// member is one etcd of an external cluster: a process of its own.
type member struct {
	name, dir, client, peer string
	quota                   int64
	process                 *os.Process
}

// memberMain makes the test binary a plain etcd, as a package would bring it.
func memberMain(args []string) error {
	c := embed.NewConfig()
	c.Name, c.Dir, c.InitialCluster = args[0], args[1], args[4]
	c.ListenClientUrls, c.AdvertiseClientUrls = parsedURL(args[2]), parsedURL(args[2])
	c.ListenPeerUrls, c.AdvertisePeerUrls = parsedURL(args[3]), parsedURL(args[3])
	c.QuotaBackendBytes, _ = strconv.ParseInt(args[5], 10, 64)
	c.LogLevel = "error"
	if pair := args[6]; pair != "" {
		c.ClientTLSInfo.CertFile, c.ClientTLSInfo.KeyFile = pair+".pem", pair+".key"
		c.AuthTokenTTL = 1 // second
	}
	e, err := embed.StartEtcd(c)
	if err != nil {
		return err
	}
	return <-e.Err()
}

func parsedURL(text string) []url.URL {
	u, err := url.Parse(text)
	if err != nil {
		panic(err)
	}
	return []url.URL{*u}
}

// builds are the programs that the external tests run against: the etcd that
// Sluice brings, as a process of its own, and Debian's where it is installed.
func builds(t *testing.T) map[string]string {
	all := map[string]string{"own": ""}
	if path, err := exec.LookPath("etcd"); err == nil {
		all["debian"] = path
	} else {
		t.Log("no foreign build: package etcd-server is not installed")
	}
	return all
}

type external struct {
	t       *testing.T
	program string // or "" for our own build
	members []*member
	pair    string // of certificate and key, where clients come with TLS; tokens then live for a second
}

func startExternal(t *testing.T, program string, members int, quota int64) *external {
	t.Helper()
	x := prepareExternal(t, program, members, quota)
	for _, m := range x.members {
		x.start(m)
	}
	return x
}

func prepareExternal(t *testing.T, program string, members int, quota int64) *external {
	t.Helper()
	x := &external{t: t, program: program}
	root := t.TempDir()
	for i := range members {
		m := &member{name: fmt.Sprintf("m%d", i+1), dir: filepath.Join(root, fmt.Sprintf("m%d", i+1)), quota: quota}
		m.client, m.peer = "http://"+freePort(t), "http://"+freePort(t)
		x.members = append(x.members, m)
	}
	t.Cleanup(func() {
		for _, m := range x.members {
			x.kill(m)
			if said, _ := os.ReadFile(m.dir + ".log"); t.Failed() {
				t.Logf("%s said: %.4000s", m.name, said)
			}
		}
	})
	return x
}

// A run counts its ports up from a random place, so that tests side by side never get the
// same one.
var (
	firstPort  = rand.Int32N(22_000)
	portsTried atomic.Int32
)

// freePort is taken by nobody, and stays so while its member is down: it lies below
// those that the system hands out to whoever asks for any.
func freePort(t *testing.T) string {
	t.Helper()
	for range 100 {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", 10_000+(firstPort+portsTried.Add(1))%22_000))
		if err == nil {
			defer l.Close()
			return l.Addr().String()
		}
	}
	t.Fatal("no free port")
	return ""
}

func (x *external) start(m *member) {
	x.t.Helper()
	var peers []string
	for _, o := range x.members {
		peers = append(peers, o.name+"="+o.peer)
	}
	cmd := exec.Command(os.Args[0], "etcd-member", m.name, m.dir, m.client, m.peer, strings.Join(peers, ","), fmt.Sprint(m.quota), x.pair)
	if x.program != "" {
		cmd = exec.Command(x.program, "--name", m.name, "--data-dir", m.dir, "--listen-client-urls", m.client, "--advertise-client-urls", m.client,
			"--listen-peer-urls", m.peer, "--initial-advertise-peer-urls", m.peer, "--initial-cluster", strings.Join(peers, ","),
			"--quota-backend-bytes", fmt.Sprint(m.quota), "--logger", "zap", "--log-level", "error")
		if x.pair != "" {
			cmd.Args = append(cmd.Args, "--cert-file", x.pair+".pem", "--key-file", x.pair+".key", "--auth-token-ttl", "1")
		}
		cmd.Env = append(os.Environ(), "ETCD_UNSUPPORTED_ARCH=")
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	said, err := os.OpenFile(m.dir+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		x.t.Fatal(err)
	}
	defer said.Close()
	cmd.Stdout, cmd.Stderr = said, said
	if err := cmd.Start(); err != nil {
		x.t.Fatal(err)
	}
	m.process = cmd.Process
}

func (x *external) kill(m *member) {
	if m.process == nil {
		return
	}
	m.process.Signal(syscall.SIGCONT)
	m.process.Kill()
	m.process.Wait()
	m.process = nil
}

// stop freezes a member and returns once none of its threads runs: the signal
// alone returns before that, and a thread under way still answers its peers.
func (x *external) stop(m *member) {
	x.t.Helper()
	m.process.Signal(syscall.SIGSTOP)
	wait.Until(x.t, "stop a member", func() error {
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", m.process.Pid))
		if err != nil || len(threads) == 0 {
			return fmt.Errorf("its threads cannot be listed: %v", err)
		}
		for _, thread := range threads {
			stat, err := os.ReadFile(thread)
			if err != nil {
				return err
			}
			// The state follows the program's name, which may hold anything but ends with a bracket.
			if _, state, _ := bytes.Cut(stat[bytes.LastIndexByte(stat, ')')+1:], []byte(" ")); !bytes.HasPrefix(state, []byte("T")) {
				return fmt.Errorf("%s still runs", thread)
			}
		}
		return nil
	})
}

func (x *external) source(timeout time.Duration) *etcd.Source {
	x.t.Helper()
	var endpoints []string
	for _, m := range x.members {
		endpoints = append(endpoints, m.client)
	}
	s, err := etcd.Dial(etcd.Options{Endpoints: endpoints, Timeout: timeout, Probe: 200 * time.Millisecond})
	if err != nil {
		x.t.Fatal(err)
	}
	x.t.Cleanup(func() { s.Close() })
	return s
}

func write(s *etcd.Source, guarantee int) error {
	_, err := s.Apply(context.Background(), config.Batch{Edits: []config.Edit{tenant("a", guarantee)}}, config.AnyRevision)
	return err
}

// Members of a cluster of three are killed, stopped and started again, and its
// history is forgotten meanwhile; what is read is always the newest policy written.
func TestB1B3B10ThreeMembers(t *testing.T) {
	t.Parallel()
	for name, program := range builds(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			x := startExternal(t, program, 3, 0)
			s := x.source(1500 * time.Millisecond)
			wait.Until(t, "first write", func() error { return write(s, 1) })
			watch := s.Watch(soonLong(t), 0)
			next(t, watch, guarantee("a", 1))

			x.kill(x.members[0])
			wait.Until(t, "write without one member", func() error { return write(s, 2) })
			next(t, watch, guarantee("a", 2))

			// Without a quorum every call ends in its time and says so.
			x.stop(x.members[1])
			for call, f := range map[string]func() error{
				"apply": func() error { return write(s, 3) },
				"load":  func() error { _, err := s.Load(t.Context()); return err },
			} {
				begun := time.Now()
				if err := f(); workload.KindOf(err) != workload.Unavailable {
					t.Errorf("%s without a quorum: %v", call, err)
				}
				if took := time.Since(begun); took > 15*time.Second {
					t.Errorf("%s without a quorum took %s", call, took)
				}
			}
			x.members[1].process.Signal(syscall.SIGCONT)
			wait.Until(t, "write after the quorum is back", func() error { return write(s, 4) })
			next(t, watch, guarantee("a", 4))

			// The history that the watch would go on from is compacted while it is away.
			for _, m := range x.members[1:] {
				x.kill(m)
			}
			for _, m := range x.members {
				x.start(m)
			}
			by := x.source(5 * time.Second)
			var rev int64
			wait.Until(t, "write after a restart", func() (err error) {
				rev, err = by.Apply(t.Context(), config.Batch{Edits: []config.Edit{tenant("a", 5)}}, config.AnyRevision)
				return err
			})
			hand, err := clientv3.New(clientv3.Config{Endpoints: []string{x.members[0].client, x.members[1].client, x.members[2].client}, DialTimeout: 5 * time.Second, Logger: zap.NewNop()})
			if err != nil {
				t.Fatal(err)
			}
			defer hand.Close()
			wait.Until(t, "compaction", func() error {
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
				defer cancel()
				_, err := hand.Compact(ctx, rev)
				return err
			})
			next(t, watch, guarantee("a", 5))
			wait.Until(t, "write after compaction", func() error { return write(s, 6) })
			next(t, watch, guarantee("a", 6))
		})
	}
}

// An etcd that has used up its space keeps its policy readable and says what to do.
func TestB6NoSpace(t *testing.T) {
	t.Parallel()
	for name, program := range builds(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			x := startExternal(t, program, 1, 1<<20)
			s := x.source(3 * time.Second)
			wait.Until(t, "first write", func() error { return write(s, 1) })
			hand := byHand(t, x.members[0].client)
			filler := strings.Repeat("x", 100<<10)
			var err error
			for i := 0; i < 100 && err == nil; i++ {
				_, err = hand.Put(soon(t), fmt.Sprintf("/other/%d", i), filler)
			}
			if err == nil {
				t.Fatal("the quota was never reached")
			}
			if err := write(s, 2); workload.KindOf(err) != workload.Exhausted || !strings.Contains(workload.NextOf(err), "alarm disarm") {
				t.Errorf("a write without space: %v, next %q", err, workload.NextOf(err))
			}
			if got := load(t, s); !guarantee("a", 1)(got) {
				t.Errorf("the policy cannot be read: %+v", got)
			}
		})
	}
}

func soonLong(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	return ctx
}
