//go:debug randseednop=0
package raftlog

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math"
	oldrand "math/rand"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

var (
	schedules   = flag.Int("schedules", 0, "how many fault schedules to play; 0 = what the commit gate plays")
	scheduleOne = flag.Uint64("schedule", 0, "play this one alone, and print every line of it")
	scheduleLog = flag.Bool("schedule-log", false, "keep what a schedule says, and print it where it fails")
	scheduleFor = flag.Duration("schedules-for", 0, "play schedules for as long")
	scheduleAt  = flag.Uint64("schedule-from", 1, "first schedule")
)

// gateSchedules is what the commit gate plays; under the race detector it plays
// some of them once more.
const gateSchedules = 1000

// TestSchedules plays the real raft library, our store, transport and
// machine interface on simulated disks and networks in virtual time, with faults
// drawn from a seed. Checked: one leader a term; equal entries at equal indexes on
// every machine at all times; no acknowledged command lost or taken twice; equal
// states; a history that porcupine finds linearizable for each device; a leader and
// equal logs soon after the faults end; no entry ever given to a server that lost
// its disk before it was taken in anew.
func TestSchedules(t *testing.T) {
	if *scheduleOne != 0 {
		play(t, *scheduleOne, nil, true, load{})
		return
	}
	n := *schedules
	if n == 0 {
		if n = gateSchedules; testenv.Race() {
			n = 30
		} else if testing.Short() {
			n = 10
		}
	}
	for _, seed := range []uint64{9095, 31294, 31795, 33298, 71591} { // each once failed
		play(t, seed, nil, false, load{})
	}
	var total coverage
	done, began := 0, time.Now()
	for seed := *scheduleAt; !t.Failed(); seed++ {
		if *scheduleFor > 0 {
			if time.Since(began) >= *scheduleFor {
				break
			}
		} else if done == n {
			break
		}
		play(t, seed, &total, false, load{})
		done++
	}
	t.Logf("schedules %d in %s: %+v", done, time.Since(began).Round(time.Millisecond), total)
	if done >= gateSchedules && !t.Failed() {
		for _, missing := range total.never() {
			t.Errorf("in %d schedules there was never: %s", done, missing)
		}
	}
}

// coverage counts what happened.
type coverage struct {
	Acked, Unknown, Operations                         int
	Elections, Crashes, Cuts, OneWay, Hangs, Errors    int
	Restored, Removed, Joined, Wiped, Misled, Transfer int
	LostWrites, LandedWrites, LostCalls, Doubled       int
	Full, Verified, Snapshots                          int
}

func (c coverage) never() (out []string) {
	data, _ := json.Marshal(c)
	var m map[string]int
	_ = json.Unmarshal(data, &m)
	for _, k := range slices.Sorted(maps.Keys(m)) {
		if m[k] == 0 {
			out = append(out, k)
		}
	}
	return out
}

func (c *coverage) add(d coverage) {
	var m, n map[string]int
	a, _ := json.Marshal(c)
	b, _ := json.Marshal(d)
	_, _ = json.Unmarshal(a, &m), json.Unmarshal(b, &n)
	for k, v := range n {
		m[k] += v
	}
	a, _ = json.Marshal(m)
	_ = json.Unmarshal(a, c)
}

// play runs one schedule in a bubble of virtual time.
func play(t *testing.T, seed uint64, total *coverage, loud bool, much load) {
	// Raft draws its timeouts from the old generator. With GOMAXPROCS=1 a schedule
	// mostly goes the same way again.
	//lint:ignore SA1019 no other call seeds it
	oldrand.Seed(int64(seed))
	dir := t.TempDir()
	if shm, err := os.MkdirTemp("/dev/shm", "sluice-s2-"); err == nil { // snapshots and names are real files
		dir = shm
		defer os.RemoveAll(shm)
	}
	// Raft leaves a call to VerifyLeader unanswered that meets its end, and with it
	// the goroutine that waits. The bubble, which is over then, complains.
	defer func() {
		if p := recover(); p != nil && !strings.HasPrefix(fmt.Sprint(p), "deadlock: main bubble goroutine has exited") {
			panic(p)
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, seed, dir, loud)
		w.load = much
		var kept bytes.Buffer
		switch {
		case loud:
			w.log = os.Stdout
		case *scheduleLog:
			w.log = &kept
		}
		w.run()
		if len(w.violations) > 0 {
			t.Logf("schedule %d\n%s", seed, &kept)
		}
		if total != nil {
			total.add(w.seen)
		}
		if len(w.violations) > 0 {
			t.Errorf("seed %d: %s\nagain: GOMAXPROCS=1 go test ./scheduler/store/raftlog -run '%s$' -v -args -schedule %d", seed, strings.Join(w.violations, "\n"), t.Name(), seed)
		}
	})
}

// world is one schedule.
type world struct {
	t     *testing.T
	seed  uint64
	rng   *rand.Rand
	dir   string
	loud  bool
	log   io.Writer // nil where nothing is kept
	net   *simNet
	began time.Time
	load  load

	mu         sync.Mutex
	servers    map[string]*simServer
	commands   map[uint64][]byte // by index, as any machine took them
	acked      map[uint64]uint64 // command to the index where it was first taken
	violations []string
	seen       coverage
	next       uint64
	ticks      int64 // orders calls and answers
	history    []porcupine.Operation
}

// simServer is a name, its disk, and the server that runs on it now.
type simServer struct {
	name    string
	addr    string
	disk    *simDisk
	dir     string
	room    Room
	wiped   bool // lost its disk and was not taken in again since
	machine *simMachine
	r       *Replica
	killing sync.WaitGroup
	history atomic.Uint64 // the newest entry that its history holds
}

// simMachine remembers for each command the entry that first brought it and what
// was answered, as the product's state does for request ids, keeps who holds each
// device, and sums up all it took.
type simMachine struct {
	w       *world
	name    string
	history *atomic.Uint64
	mu      sync.Mutex
	simState
}

func (m *simMachine) Apply(index, _ uint64, command []byte) []byte {
	m.w.took(m.name, index, command)
	g := readGrant(command)
	m.mu.Lock()
	defer m.mu.Unlock()
	if index <= m.Last {
		m.w.fault("%s took entry %d after entry %d", m.name, index, m.Last)
	}
	m.Last = index
	if index%3 == 0 && index > m.history.Load() { // not every entry leaves a line
		m.history.Store(index)
	}
	m.Sum = m.Sum*1099511628211 + index ^ g.Number
	if _, again := m.First[g.Number]; !again {
		m.First[g.Number] = index
		if m.Holders[g.Device] == g.Was {
			m.Holders[g.Device] = g.Number
		}
		m.Told[g.Number] = m.Holders[g.Device]
	}
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, m.First[g.Number]), m.Told[g.Number])
}

type simState struct {
	First   map[uint64]uint64 // command to the index that brought it first
	Told    map[uint64]uint64 // command to the holder that was answered
	Holders [simDevices]uint64
	Last    uint64
	Sum     uint64
}

func newSimState() simState {
	return simState{First: map[uint64]uint64{}, Told: map[uint64]uint64{}}
}

func (m *simMachine) state() simState {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.simState
	s.First, s.Told = maps.Clone(s.First), maps.Clone(s.Told)
	return s
}

func (m *simMachine) Snapshot() (io.WriterTo, error) {
	b, err := json.Marshal(m.state())
	return bytes.NewBuffer(b), err
}

func (m *simMachine) Restore(r io.Reader) error {
	s := newSimState()
	if err := json.NewDecoder(r).Decode(&s); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.simState = s
	m.w.mu.Lock()
	m.w.seen.Restored++
	m.w.mu.Unlock()
	return nil
}

func newWorld(t *testing.T, seed uint64, dir string, loud bool) *world {
	return &world{t: t, seed: seed, rng: rand.New(rand.NewPCG(seed, 1)), dir: dir, loud: loud, net: newSimNet(seed), began: time.Now(),
		servers: map[string]*simServer{}, commands: map[uint64][]byte{}, acked: map[uint64]uint64{}}
}

func (w *world) say(format string, args ...any) {
	if w.log != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		fmt.Fprintf(w.log, "%8.3f  %s\n", time.Since(w.began).Seconds(), fmt.Sprintf(format, args...))
	}
}

// Write implements io.Writer for the servers' logs.
func (w *world) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.log.Write(p)
}

func (w *world) fault(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.violations = append(w.violations, fmt.Sprintf("%.3f s: ", time.Since(w.began).Seconds())+fmt.Sprintf(format, args...))
}

// took checks an entry against what other machines took at its index.
func (w *world) took(name string, index uint64, command []byte) {
	w.mu.Lock()
	was, ok := w.commands[index]
	if !ok {
		w.commands[index] = bytes.Clone(command)
	}
	w.mu.Unlock()
	if ok && !bytes.Equal(was, command) {
		w.fault("%s took %x as entry %d, another took %x", name, command, index, was)
	}
}

type noListener struct{ net.Listener }

func (noListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} }
func (noListener) Close() error   { return nil }

// start opens a server on its disk.
func (w *world) start(s *simServer, bootstrap bool) {
	s.killing.Wait()
	m := &simMachine{w: w, name: s.name, history: &s.history, simState: newSimState()}
	out := slog.DiscardHandler
	if w.log != nil {
		out = slog.NewTextHandler(w, &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if a.Key == slog.TimeKey {
				return slog.Duration("t", time.Since(w.began))
			}
			return a
		}})
	}
	handle := s.disk.open()
	r, err := Open(Config{
		ID: s.name, Dir: s.dir, Machine: m, Listener: noListener{}, Advertise: s.addr, Bootstrap: bootstrap, AtLeast: s.history.Load(),
		Forwarder: w, LeaderWait: 500 * time.Millisecond, Logger: slog.New(out),
		Snapshots: Snapshots{Interval: time.Hour, Threshold: 1 << 30, Trailing: 3},
		Fatal:     func(err error) { go w.kill(s, "its own end: "+err.Error()) },
		openStore: func(string, hclog.Logger) (store, error) { return newDisk(handle, nil, false) },
		transport: func(r *Replica, _ hclog.Logger) transport {
			return w.net.join(raftID(s.name, r.life), raft.ServerAddress(s.addr), r.stranger)
		},
		RoomOf: func(other Server) (Room, bool) {
			w.mu.Lock()
			defer w.mu.Unlock()
			return w.servers[other.ID].room, false
		},
		room: func(string) Room {
			w.mu.Lock()
			defer w.mu.Unlock()
			return s.room
		},
	})
	if errors.Is(err, errBroken) { // its disk still hangs or fails; it is started again
		w.say("%s did not start: %v", s.name, err)
		return
	}
	if err != nil {
		w.fault("%s did not start: %v", s.name, err)
		return
	}
	w.mu.Lock()
	s.machine, s.r = m, r
	w.mu.Unlock()
	w.say("%s started, life %s", s.name, r.Life())
	if err := r.failed(); err != nil { // before anybody knew of it
		w.kill(s, "its own end: "+err.Error())
	}
}

// running is the server on a name now, nil while there is none.
func (w *world) running(name string) *Replica {
	w.mu.Lock()
	defer w.mu.Unlock()
	if s := w.servers[name]; s != nil {
		return s.r
	}
	return nil
}

// kill ends a server at this instant: nothing that it has in hand reaches the
// disk or the network.
func (w *world) kill(s *simServer, why string) {
	w.mu.Lock()
	r := s.r
	s.r = nil
	if r != nil {
		s.killing.Add(1)
	}
	w.mu.Unlock()
	if r == nil {
		return
	}
	w.say("%s killed: %s", s.name, why)
	s.disk.crash()
	r.trans.Close()
	w.mu.Lock()
	w.seen.Verified += int(r.store.checked.Load())
	w.mu.Unlock()
	go func() {
		defer s.killing.Done()
		r.Close()
	}()
}

// Propose implements Forwarder.
func (w *world) Propose(ctx context.Context, leader Server, command []byte) (uint64, []byte, error) {
	r := w.running(leader.ID)
	if r == nil || r.Life() != leader.Life {
		return 0, nil, workload.Errorf(workload.NotLeader, "%s is gone", leader.ID)
	}
	time.Sleep(200 * time.Microsecond)
	return r.Apply(ctx, command)
}

// ReadIndex implements Forwarder.
func (w *world) ReadIndex(ctx context.Context, leader Server) (uint64, error) {
	r := w.running(leader.ID)
	if r == nil || r.Life() != leader.Life {
		return 0, workload.Errorf(workload.NotLeader, "%s is gone", leader.ID)
	}
	time.Sleep(200 * time.Microsecond)
	return r.ReadIndex(ctx)
}

// client sends commands until the end, each with a number of its own that it keeps
// when it sends it again.
func (w *world) client(stop <-chan struct{}, id int) {
	rng := rand.New(rand.NewPCG(w.seed, uint64(100+id)))
	var known [simDevices]uint64 // who holds each device, as this client last heard
	for {
		w.mu.Lock()
		w.next++
		g := grant{Number: w.next, Device: w.next % simDevices}
		g.Was = known[g.Device]
		op := porcupine.Operation{ClientId: id, Input: g, Call: w.tick(), Return: math.MaxInt64}
		w.mu.Unlock()
		for op.Output == nil {
			select {
			case <-stop:
				w.note(op)
				return
			case <-time.After(w.load.pause(rng)):
			}
			w.mu.Lock()
			up := slices.DeleteFunc(slices.Sorted(maps.Keys(w.servers)), func(n string) bool { return w.servers[n].r == nil })
			w.mu.Unlock()
			if len(up) == 0 {
				continue
			}
			r := w.running(up[rng.IntN(len(up))])
			if r == nil {
				continue
			}
			ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
			_, result, err := r.Propose(ctx, g.command())
			cancel()
			w.mu.Lock()
			switch {
			case err == nil:
				w.acked[g.Number] = binary.BigEndian.Uint64(result)
				w.seen.Acked++
				known[g.Device] = binary.BigEndian.Uint64(result[8:])
				op.Output, op.Return = known[g.Device], w.tick()
			default:
				w.seen.Unknown++
			}
			w.mu.Unlock()
		}
		w.note(op)
	}
}

// run plays a schedule: a group of three, faults for some seconds, then none.
func (w *world) run() {
	names := []string{"s1", "s2", "s3"}
	for i, name := range names {
		w.add(name, i == 0)
	}
	stop := make(chan struct{})
	var clients sync.WaitGroup
	for i := range max(2, w.load.writers) {
		clients.Go(func() { w.client(stop, i) })
	}
	for range w.load.readers {
		clients.Go(func() { w.reader(stop) })
	}
	w.until("some commands are acknowledged", 20*time.Second, func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return len(w.acked) >= 5
	})
	for {
		for range 8 + w.rng.IntN(8) {
			w.event()
			time.Sleep(time.Duration(50+w.rng.IntN(500)) * time.Millisecond)
		}
		w.mend()
		if w.enough() {
			break
		}
		w.rejoin()
	}
	close(stop)
	clients.Wait()
	w.settle()
	w.check()
	w.judge()
	for _, s := range w.servers {
		w.kill(s, "the end")
		s.killing.Wait()
	}
	time.Sleep(15 * time.Second) // virtual: what still sleeps wakes and ends
	w.net.mu.Lock()
	defer w.net.mu.Unlock()
	w.violations = append(w.violations, w.net.faults...)
	w.seen.Elections, w.seen.LostCalls, w.seen.Doubled, w.seen.Misled = len(w.net.leaders), w.net.lost, w.net.doubled, w.net.misled
	for _, s := range w.servers {
		w.seen.LostWrites += s.disk.lost
		w.seen.LandedWrites += s.disk.landed
	}
}

// add makes a server and takes it into the group.
func (w *world) add(name string, first bool) {
	s := &simServer{name: name, addr: name + ":1", disk: newSimDisk(rand.New(rand.NewPCG(w.seed, hash(name)))), dir: filepath.Join(w.dir, name), room: Room{1 << 40, 1 << 40}}
	w.mu.Lock()
	w.servers[name] = s
	w.mu.Unlock()
	w.start(s, first)
	if first {
		w.until("the first server leads", 10*time.Second, func() bool { r := w.running(name); return r != nil && r.IsLeader() })
		return
	}
	w.until(name+" is taken in", 20*time.Second, func() bool { return w.invite(s) })
}

// invite asks whoever leads to take a server in.
func (w *world) invite(s *simServer) bool {
	r, l := w.running(s.name), w.leader()
	if r == nil || l == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	err := l.AddVoter(ctx, Server{ID: s.name, Life: r.Life(), Address: s.addr})
	if workload.KindOf(err) == workload.Conflict && s.wiped { // a person removes its former life
		rctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
		defer cancel()
		if l.Remove(rctx, s.name) == nil {
			w.mu.Lock()
			w.seen.Removed++
			w.mu.Unlock()
			w.say("%s was removed", s.name)
		}
		return false
	}
	if err == nil {
		w.mu.Lock()
		s.wiped = false
		w.seen.Joined++
		w.mu.Unlock()
	}
	return err == nil
}

func (w *world) leader() *Replica {
	for _, name := range slices.Sorted(maps.Keys(w.servers)) {
		if r := w.running(name); r != nil && r.IsLeader() {
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			err := r.VerifyLeader(ctx)
			cancel()
			if err == nil {
				return r
			}
		}
	}
	return nil
}

// until waits for what must come while no fault is drawn. A server may still end
// itself, to go on from its disk, and the others may need it to have a leader.
func (w *world) until(what string, limit time.Duration, f func() bool) bool {
	for end := time.Now().Add(limit); !f(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			w.fault("not within %s: %s", limit, what)
			return false
		}
		w.startEnded()
	}
	return true
}

// startEnded starts every server that does not run, as the service manager does.
func (w *world) startEnded() {
	for _, name := range slices.Sorted(maps.Keys(w.servers)) {
		if w.running(name) == nil {
			w.start(w.servers[name], false)
		}
	}
}

// event draws one fault, or the end of one.
func (w *world) event() {
	names := slices.Sorted(maps.Keys(w.servers))
	name := names[w.rng.IntN(len(names))]
	if r := w.rng.IntN(2); r == 0 { // faults of leaders are the interesting ones
		for _, n := range names {
			if l := w.running(n); l != nil && l.IsLeader() {
				name = n
			}
		}
	}
	s, other := w.servers[name], names[w.rng.IntN(len(names))]
	addr := func(n string) raft.ServerAddress { return raft.ServerAddress(n + ":1") }
	count := func(n *int) {
		w.mu.Lock()
		*n++
		w.mu.Unlock()
	}
	switch w.rng.IntN(14) {
	case 0, 1:
		count(&w.seen.Crashes)
		w.kill(s, "drawn")
	case 2, 3, 4:
		for _, s := range w.servers {
			if w.running(s.name) == nil {
				w.start(s, false)
				break
			}
		}
	case 5:
		w.say("%s is cut off", name)
		count(&w.seen.Cuts)
		for _, n := range names {
			w.net.setCut(addr(name), addr(n), true)
			w.net.setCut(addr(n), addr(name), true)
		}
	case 6:
		w.say("%s is not heard by %s", name, other)
		count(&w.seen.OneWay)
		w.net.setCut(addr(name), addr(other), true)
	case 7:
		w.say("the network heals")
		w.net.heal()
	case 8:
		w.say("the network is bad")
		w.net.mu.Lock()
		w.net.loss, w.net.late = 20+w.rng.IntN(200), time.Duration(1+w.rng.IntN(80))*time.Millisecond
		w.net.mu.Unlock()
	case 9:
		w.say("the disk of %s hangs", name)
		count(&w.seen.Hangs)
		s.disk.setHang(true)
		go func() {
			time.Sleep(time.Duration(500+hash(name)%5000) * time.Millisecond)
			s.disk.setHang(false)
		}()
	case 10:
		w.say("the disk of %s fails", name)
		count(&w.seen.Errors)
		s.disk.setBroken(true)
		go func() {
			time.Sleep(time.Second)
			s.disk.setBroken(false)
		}()
	case 11:
		if r := w.running(name); r != nil {
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			if r.Transfer(ctx, "") == nil {
				count(&w.seen.Transfer)
			}
			cancel()
		}
	case 12:
		for _, n := range names {
			if r := w.running(n); r != nil {
				ctx, cancel := context.WithTimeout(context.Background(), time.Second)
				if r.Snapshot(ctx) == nil {
					count(&w.seen.Snapshots)
				}
				cancel()
			}
		}
	case 13:
		if w.rng.IntN(3) == 0 {
			w.say("the disk of %s is nearly full", name)
			count(&w.seen.Full)
			w.mu.Lock()
			s.room.Free = 1 << uint(20+w.rng.IntN(8))
			w.mu.Unlock()
			return
		}
		w.loseDisk(s)
	}
}

// loseDisk empties the disk of one server, while no other has lost its own: two of
// three lost disks lose what was acknowledged, whatever the software does.
func (w *world) loseDisk(s *simServer) {
	for _, o := range w.servers {
		if o.wiped {
			return
		}
	}
	w.say("%s lost its disk", s.name)
	w.kill(s, "its disk is gone")
	s.killing.Wait()
	s.disk.wipe()
	s.history.Store(0)
	if err := os.RemoveAll(s.dir); err != nil {
		w.fault("%v", err)
	}
	w.mu.Lock()
	s.wiped = true
	w.seen.Wiped++
	w.mu.Unlock()
	w.start(s, false)
}

// mend ends all faults.
func (w *world) mend() {
	w.say("all faults end")
	w.net.heal()
	for _, s := range w.servers {
		s.disk.setHang(false)
		s.disk.setBroken(false)
		w.mu.Lock()
		s.room.Free = 1 << 40
		w.mu.Unlock()
	}
	time.Sleep(4 * time.Second) // disks that hang break their servers until then
}

// rejoin brings every server back into the group.
func (w *world) rejoin() {
	w.startEnded()
	w.until("a leader", 30*time.Second, func() bool { return w.leader() != nil })
	for _, name := range slices.Sorted(maps.Keys(w.servers)) {
		s := w.servers[name]
		if r := w.running(name); s.wiped || r != nil && r.Trouble() != nil {
			w.until(name+" is taken in again", 60*time.Second, func() bool { return w.invite(s) })
		}
	}
}

// settle waits until all hold the same.
func (w *world) settle() {
	w.rejoin()
	same := w.until("all hold the same", 60*time.Second, func() bool {
		l := w.leader()
		if l == nil {
			return false
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		if l.Barrier(ctx) != nil {
			return false
		}
		var want *simState
		for _, name := range slices.Sorted(maps.Keys(w.servers)) {
			if w.running(name) == nil {
				return false
			}
			st := w.servers[name].machine.state()
			if want == nil {
				want = &st
			}
			if want.Last != st.Last || want.Sum != st.Sum {
				return false
			}
		}
		return true
	})
	for _, name := range slices.Sorted(maps.Keys(w.servers)) {
		if r := w.running(name); !same && r != nil {
			w.fault("%s: %+v %v, machine at %d", name, r.Stats(), r.Trouble(), w.servers[name].machine.state().Last)
		}
	}
}

// check compares what was acknowledged with what every server holds, and their
// logs with one another.
func (w *world) check() {
	// A machine has a snapshot's state before the log that the snapshot replaces is
	// emptied: what a deposed leader wrote alone may still lie there for one write.
	time.Sleep(10 * time.Millisecond)
	w.mu.Lock()
	acked := maps.Clone(w.acked)
	w.mu.Unlock()
	if len(acked) == 0 {
		w.fault("nothing was acknowledged")
	}
	entries := map[uint64]raft.Log{}
	for _, name := range slices.Sorted(maps.Keys(w.servers)) {
		s := w.servers[name]
		if s.machine == nil {
			continue
		}
		st := s.machine.state()
		for n, index := range acked {
			if st.First[n] != index {
				w.fault("%s has command %d at entry %d, it was acknowledged at %d", name, n, st.First[n], index)
				break
			}
		}
		s.disk.mu.Lock()
		for i, l := range s.disk.logs {
			if was, ok := entries[i]; ok && (was.Term != l.Term || !bytes.Equal(was.Data, l.Data)) && i <= st.Last {
				s.disk.mu.Unlock()
				w.fault("entry %d is of term %d on one server and of term %d on %s", i, was.Term, l.Term, name)
				return
			}
			entries[i] = l
		}
		s.disk.mu.Unlock()
	}
}
