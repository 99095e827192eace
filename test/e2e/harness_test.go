package e2e

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/sandbox"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/test/wait"
)

// binary is the program under test, built by TestMain.
var binary string

func TestMain(m *testing.M) {
	switch {
	case len(os.Args) == 5 && os.Args[1] == storeVerb:
		fmt.Fprintln(os.Stderr, storeMain(os.Args[2], os.Args[3], os.Args[4]))
		os.Exit(1)
	case len(os.Args) == 3 && os.Args[1] == abuseVerb:
		os.Exit(abuseMain(os.Args[2]))
	case len(os.Args) == 3 && os.Args[1] == busyVerb:
		os.Exit(busyMain(os.Args[2]))
	case len(os.Args) == 3 && os.Args[1] == sandbox.SweepVerb:
		os.Exit(sandbox.SweepMain(os.Args[2]))
	}
	flag.Parse()
	setDefaults()
	os.Exit(buildAndRun(m))
}

// setDefaults sets the flags that the command line has left out.
func setDefaults() {
	// The tests wait for leases and elections most of the time: more of them than
	// cores may run at once.
	defaults := map[string]string{"test.parallel": "16"}
	if testing.Short() { // each campaign plays one round
		maps.Copy(defaults, map[string]string{"kills": "1", "stops": "0", "orders": "1", "ends": "3", "handovers": "1"})
	}
	flag.Visit(func(given *flag.Flag) { delete(defaults, given.Name) })
	for name, value := range defaults {
		if err := flag.Set(name, value); err != nil {
			panic(err)
		}
	}
}

func buildAndRun(m *testing.M) int {
	// Short, as Unix sockets below it allow about a hundred bytes of path.
	dir, err := os.MkdirTemp("", "sle2e-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	tidy, err := sandbox.Sweeper(dir)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	binary = filepath.Join(dir, "sluice")
	// As the tests' own packages are compiled, so that they are so once.
	args := []string{"build", "-ldflags=-s -w", "-race=" + strconv.FormatBool(testenv.Race()), "-o", dir + "/",
		"github.com/sluice-project/sluice/cmd/sluice", "github.com/sluice-project/sluice/cmd/sluice-slurm"}
	began := time.Now()
	if out, err := exec.Command("go", args...).CombinedOutput(); err != nil {
		fmt.Fprintf(os.Stderr, "go %s: %v\n%s", strings.Join(args, " "), err, out)
		return max(tidy(), 1)
	}
	fmt.Printf("go build (%.1f s)\n", time.Since(began).Seconds())
	code := m.Run()
	return max(code, tidy())
}

// home is the world of one test: a directory, a link to the binary in it by
// which its processes are known, and all that was started.
type home struct {
	t       testing.TB
	dir     string
	exe     string
	favours bool  // its servers run with the priority of their unit
	wire    *wire // between its processes; nil = all are on loopback

	mu    sync.Mutex
	procs []*process
}

// newHome makes a home. When the test ends it kills what is left of it, which
// is a failure only where the test itself asks noneLeft.
func newHome(t testing.TB) *home {
	t.Helper()
	dir, err := os.MkdirTemp(filepath.Dir(binary), "t")
	if err != nil {
		t.Fatal(err)
	}
	h := &home{t: t, dir: dir, exe: filepath.Join(dir, "sluice")}
	for _, program := range []string{"", "-slurm"} { // beside each other, as they are installed
		if err := os.Link(binary+program, h.exe+program); err != nil {
			t.Fatal(err)
		}
	}
	for _, d := range []string{"tmp", "logs"} {
		if err := os.Mkdir(filepath.Join(dir, d), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(h.close)
	return h
}

// step runs a subtest on the processes that the home has already. Steps follow each other,
// and each step must also pass alone.
func (h *home) step(t *testing.T, name string, f func(*testing.T)) {
	t.Helper()
	t.Run(name, func(step *testing.T) {
		h.t = step
		defer func() { h.t = t }()
		f(step)
	})
}

func (h *home) path(elem ...string) string { return filepath.Join(append([]string{h.dir}, elem...)...) }

// write makes a file below the home and returns its path.
func (h *home) write(name, text string) string {
	h.t.Helper()
	file := h.path(name)
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		h.t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		h.t.Fatal(err)
	}
	return file
}

// environ is all that a process gets; extra goes on top.
func (h *home) environ(extra ...string) []string {
	return append([]string{"PATH=/usr/local/bin:/usr/bin:/bin", "HOME=" + h.dir, "TMPDIR=" + h.path("tmp"), "XDG_CONFIG_HOME=" + h.path("config"),
		"TZ=UTC", // the guides ask date(1) for today, and a demo's day is that of UTC
		"GORACE=log_path=" + h.path("race") + " exitcode=66 atexit_sleep_ms=20"}, extra...)
}

// recoveredPanic matches a panic that a server has survived. A test may well pass in spite of it.
var recoveredPanic = regexp.MustCompile(`msg="recovered from a panic".*`)

func (h *home) close() {
	sandbox.EndAll(h.dir)
	h.mu.Lock()
	procs := slices.Clone(h.procs)
	h.mu.Unlock()
	for _, p := range procs {
		<-p.done
		if line := recoveredPanic.FindString(p.log()); line != "" {
			h.t.Errorf("%s has logged %s, want no panic", p.name, line)
		}
	}
	races, _ := filepath.Glob(h.path("race.*"))
	for _, file := range races {
		text, _ := os.ReadFile(file)
		h.t.Errorf("the race detector found, in process %s:\n%s", strings.TrimPrefix(filepath.Ext(file), "."), text)
	}
	if h.t.Failed() {
		for _, p := range procs {
			h.t.Logf("---- %s\n%s", p.name, tail(p.log(), logTail))
			if dir := os.Getenv("SLUICE_E2E_LOGS"); dir != "" {
				os.WriteFile(filepath.Join(dir, filepath.Base(p.file)), []byte(p.log()), 0o600)
			}
		}
	}
	if err := os.RemoveAll(h.dir); err != nil {
		h.t.Error(err)
	}
}

// logTail is how much of each process's log a failed test shows. The directory
// SLUICE_E2E_LOGS, where set, receives them whole.
const logTail = 1500

func tail(s string, n int) string {
	if len(s) > n {
		return "..." + s[len(s)-n:]
	}
	return s
}

// process is one started program.
type process struct {
	name string
	pid  int
	file string // takes standard output and standard error
	cmd  *exec.Cmd
	done chan struct{} // closed when it has ended and was reaped
}

// workstation is the host where the test itself sits, and the command line with it.
const workstation = "workstation"

// address is where a host listens.
func (h *home) address(host string) string {
	if h.wire != nil {
		return h.wire.host(host).addr.String()
	}
	return ownHost()
}

// on does something on a host: processes started there stay there.
func (h *home) on(host string, f func() error) error {
	if h.wire != nil {
		return apart(h.wire.host(host).ns, f)
	}
	return f()
}

// dial connects from a host.
func (h *home) dial(ctx context.Context, host, addr string) (conn net.Conn, err error) {
	err = h.on(host, func() error {
		conn, err = new(net.Dialer).DialContext(ctx, "tcp", addr)
		return err
	})
	return conn, err
}

// start runs the binary in the background, on the workstation.
func (h *home) start(name string, env []string, args ...string) *process {
	h.t.Helper()
	return h.startOn(workstation, name, env, args...)
}

func (h *home) startOn(host, name string, env []string, args ...string) *process {
	h.t.Helper()
	return h.launch(host, name, exec.Command(h.exe, args...), env)
}

// launch starts a program of this home on a host.
func (h *home) launch(host, name string, cmd *exec.Cmd, env []string) *process {
	h.t.Helper()
	h.mu.Lock()
	n := len(h.procs)
	h.mu.Unlock()
	p := &process{name: name, file: h.path("logs", fmt.Sprintf("%03d-%s", n, name)), done: make(chan struct{})}
	out, err := os.Create(p.file)
	if err != nil {
		h.t.Fatal(err)
	}
	defer out.Close()
	p.cmd = cmd
	p.cmd.Env, p.cmd.Dir, p.cmd.Stdout, p.cmd.Stderr = h.environ(env...), h.dir, out, out
	// A session of its own, as a service has: a Ctrl-C at the tests must not reach what they
	// measure. Linux also shares the processors out by session, so that a server in ours would
	// miss its heartbeats behind the compiler and the other tests.
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := h.on(host, p.cmd.Start); err != nil {
		h.t.Fatal(err)
	}
	p.pid = p.cmd.Process.Pid
	go func() { p.cmd.Wait(); close(p.done) }()
	h.mu.Lock()
	h.procs = append(h.procs, p)
	h.mu.Unlock()
	return p
}

func (p *process) log() string {
	data, _ := os.ReadFile(p.file)
	return string(data)
}

// signal reaches this very process: it is our child and not reaped before done.
func (p *process) signal(t testing.TB, sig syscall.Signal) {
	t.Helper()
	if err := p.cmd.Process.Signal(sig); err != nil {
		t.Fatalf("%s: %v", p.name, err)
	}
}

// kill is kill -9; it returns when the process is gone.
func (p *process) kill(t testing.TB) {
	t.Helper()
	p.signal(t, syscall.SIGKILL)
	<-p.done
}

// exit waits for the end and returns the exit code, 128 + signal where one
// ended it.
func (p *process) exit(t testing.TB, limit time.Duration) int {
	t.Helper()
	limit *= patience
	select {
	case <-p.done:
	case <-time.After(limit):
		t.Fatalf("%s has not ended within %s\n%s", p.name, limit, tail(p.log(), 2000))
	}
	if ws, ok := p.cmd.ProcessState.Sys().(syscall.WaitStatus); ok && ws.Signaled() {
		return 128 + int(ws.Signal())
	}
	return p.cmd.ProcessState.ExitCode()
}

// cli runs the command line against a cluster.
type cli struct {
	h       *home
	env     []string
	program string // another than that of the home
	dir     string // The command runs here, or else in the home.
}

type answer struct {
	out, err string
	code     int
	used     time.Duration // of the processors, which a busy machine does not lengthen
}

func (c cli) run(stdin string, args ...string) answer {
	c.h.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, cmp.Or(c.program, c.h.exe), args...)
	var out, errOut bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(stdin), &out, &errOut
	cmd.Env, cmd.Dir = c.h.environ(c.env...), cmp.Or(c.dir, c.h.dir)
	err := c.h.on(workstation, cmd.Start)
	if err == nil {
		err = cmd.Wait()
	}
	if cmd.ProcessState == nil {
		c.h.t.Fatalf("sluice %s: %v", strings.Join(args, " "), err)
	}
	return answer{out.String(), errOut.String(), cmd.ProcessState.ExitCode(), cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()}
}

// must runs a command that has to succeed and returns what it printed.
func (c cli) must(stdin string, args ...string) string {
	c.h.t.Helper()
	a := c.run(stdin, args...)
	if a.code != 0 {
		c.h.t.Fatalf("sluice %s: exit code %d\n%s%s", strings.Join(args, " "), a.code, a.out, a.err)
	}
	return strings.TrimSpace(a.out)
}

// apply brings a policy file into force as the ground of a test. A server waits four seconds
// for that, which a busy machine may exceed: exit code 6 then asks for another try.
func (c cli) apply(file string) {
	c.h.t.Helper()
	poll(c.h.t, 20*time.Second, file+" is in force", func() (bool, string) {
		a := c.run("", "policy", "apply", "--yes", "-f", file)
		if a.code != 0 && a.code != 6 {
			c.h.t.Fatalf("sluice policy apply -f %s: exit code %d\n%s%s", file, a.code, a.out, a.err)
		}
		return a.code == 0, a.err
	})
}

// json runs a command with -o json and reads what it printed.
func (c cli) json(v any, args ...string) {
	c.h.t.Helper()
	out := c.must("", append(args, "-o", "json")...)
	if err := json.Unmarshal([]byte(out), v); err != nil {
		c.h.t.Fatalf("sluice %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// patience stretches the limits below: they are those of a machine that has little
// else to do, and a test shall not judge the machine.
const patience = 3

// poll waits until f reports true; its text says what is wrong so far. The pauses grow with
// the wait, so that poll may return a sixth late, and a second at most.
func poll(t testing.TB, limit time.Duration, what string, f func() (bool, string)) {
	t.Helper()
	wait.Until(t, what, f, wait.Within(patience*limit), wait.Backoff(time.Second))
}

// pollClosely is poll for a test that judges or reports the length of the wait.
func pollClosely(t testing.TB, limit time.Duration, what string, f func() (bool, string)) {
	t.Helper()
	wait.Until(t, what, f, wait.Within(patience*limit), wait.Backoff(0))
}

// freePort is a TCP port that nobody else is given, now or later: its address is its own.
func freePort() string { return ownHost() + ":8080" }

// listening reports whether a port is taken.
func listening(addr string) bool { return new(home).listening(addr) }

func (h *home) listening(addr string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
	defer cancel()
	conn, err := h.dial(ctx, workstation, addr)
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// alive is a process as /proc shows it. A pid alone is no identity.
type alive struct {
	pid   int
	ticks uint64
	args  []string
	dir   string
}

func (p alive) String() string { return fmt.Sprintf("%d %s", p.pid, strings.Join(p.args, " ")) }

// left lists every live process of this home.
func (h *home) left() (all []alive) {
	for _, p := range sandbox.Below(h.dir) {
		all = append(all, alive{p.Pid, p.Ticks, p.Args, p.Dir})
	}
	return all
}

// noneLeft fails when a process of this home still lives after a moment.
func (h *home) noneLeft() {
	h.t.Helper()
	var left []alive
	for range 100 {
		if left = h.left(); len(left) == 0 {
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
	for _, p := range left {
		h.t.Errorf("still lives: %s", p)
	}
}

// files lists what lies in a directory, for tests of what is left behind.
func files(t testing.TB, dir string) []string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// figure prints a measured figure.
func figure(t testing.TB, format string, args ...any) {
	t.Helper()
	t.Logf("figure: "+format, args...)
}

// spread is the usual figures of a set of durations. The quantiles are those of
// the nearest rank: with fewer than 100 values p99 is the maximum.
type spread struct {
	n             int
	p50, p99, max time.Duration
}

func spreadOf(d []time.Duration) spread {
	if len(d) == 0 {
		return spread{}
	}
	d = slices.Sorted(slices.Values(d))
	at := func(p int) time.Duration { return d[(len(d)*p+99)/100-1] }
	return spread{len(d), at(50), at(99), d[len(d)-1]}
}

func (s spread) String() string {
	ms := func(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
	return fmt.Sprintf("n=%d p50=%.1f ms p99=%.1f ms max=%.1f ms", s.n, ms(s.p50), ms(s.p99), ms(s.max))
}

// session is field 6 of /proc/PID/stat.
func session(pid int) int {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	i := bytes.LastIndexByte(data, ')')
	if err != nil || i < 0 {
		return 0
	}
	f := bytes.Fields(data[i+1:])
	if len(f) < 4 {
		return 0
	}
	n, _ := strconv.Atoi(string(f[3]))
	return n
}
