package scheduler

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/config/configtest"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
	"github.com/sluice-project/sluice/workload"
)

var (
	arrivalNodes = flag.Int("arrival-nodes", 1250, "nodes of BenchmarkArrivals, with eight devices each")
	arrivalRate  = flag.Int("arrival-rate", 1000, "jobs a second of BenchmarkArrivals")
)

const arrivalPolicy = `kind: Cluster
name: default
currency: USD
---
kind: Site
name: north
zone: UTC
power: {cooling: {pue: 1.0}}
tariff: flat
---
` + configtest.Market

// BenchmarkArrivals submits jobs of one device at a steady pace to three servers,
// each on this disk with fsync, over the API as people do, to a fleet that mines. It
// tells how long a job takes from the call to the commit that gives it its device.
// Agents are not in it. One operation is one job: give -benchtime 8000x.
func BenchmarkArrivals(b *testing.B) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	leader := arrivalServers(b, ctx)
	op, auth := arrivalClient(b, ctx, leader)
	devices := arrivalFleet(b, ctx, leader)
	if b.N > devices {
		b.Fatalf("%d jobs do not fit %d devices", b.N, devices)
	}
	mining := func(v *state.View) bool {
		for _, d := range v.Devices.All() {
			if d.Assigned.Kind != workload.Mining {
				return false
			}
		}
		return true
	}
	if err := leader.WaitFor(ctx, mining); err != nil {
		b.Fatal(err)
	}
	first := leader.machine.View().NextJob
	called, ids, given := make([]time.Time, b.N), make([]workload.JobID, b.N), make([]time.Time, b.N)
	inserted := 0
	var placed sync.WaitGroup
	placed.Go(func() {
		open := make([]workload.JobID, b.N)
		for i := range open {
			open[i] = first + workload.JobID(i)
		}
		for len(open) > 0 && ctx.Err() == nil {
			changed := leader.machine.Changed()
			v := leader.machine.View()
			now := time.Now()
			waits := open[:0]
			for i, id := range open {
				if id >= v.NextJob {
					waits = append(waits, open[i:]...)
					break
				}
				if v.Jobs.At(id).Phase != workload.Active {
					waits = append(waits, id)
					continue
				}
				given[id-first] = now
				if v.Plan.Stage == "inserted" {
					inserted++
				}
			}
			if open = waits; len(open) > 0 {
				<-changed
			}
		}
	})
	cpu := cpuTime()
	b.ResetTimer()
	var calls sync.WaitGroup
	begun := time.Now()
	for i := range b.N {
		time.Sleep(time.Until(begun.Add(time.Duration(i) * time.Second / time.Duration(*arrivalRate))))
		calls.Go(func() {
			called[i] = time.Now()
			r, err := op.SubmitJob(auth, &sluicev1.SubmitJobRequest{Document: "kind: Job\nname: j\ngang: {gpus: 1}\nrun: {command: [\"true\"]}\nvalue: {bid: 1 USD/GPU-h}\n"})
			if err != nil {
				b.Error(err)
				cancel()
				return
			}
			var id uint64
			fmt.Sscan(r.Id, &id)
			ids[i] = workload.JobID(id)
		})
	}
	calls.Wait()
	placed.Wait()
	b.StopTimer()
	if b.Failed() {
		return
	}
	took := make([]time.Duration, b.N)
	for i := range took {
		took[i] = given[ids[i]-first].Sub(called[i])
	}
	slices.Sort(took)
	ms := func(p int) float64 { return float64(took[len(took)*p/1000].Microseconds()) / 1000 }
	b.ReportMetric(ms(500), "p50-ms")
	b.ReportMetric(ms(990), "p99-ms")
	b.ReportMetric(float64(took[len(took)-1].Microseconds())/1000, "max-ms")
	b.ReportMetric(float64(inserted)/float64(b.N), "inserted/job")
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "jobs/s")
	b.ReportMetric(float64((cpuTime()-cpu).Microseconds())/float64(b.N), "cpu-us/job")
}

// arrivalServers runs three servers and returns the leader.
func arrivalServers(b *testing.B, ctx context.Context) *Server {
	dir := b.TempDir()
	e, err := etcd.Embed(filepath.Join(dir, "etcd"), etcd.EmbedOptions{Volatile: true})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { e.Close() })
	var leader *Server
	for i := range 3 {
		id := fmt.Sprintf("s%d", i+1)
		conf := Config{ID: id, Dir: filepath.Join(dir, id), GRPC: "127.0.0.1:0", HTTP: "127.0.0.1:0", Raft: "127.0.0.1:0", CADir: filepath.Join(dir, "ca"),
			Bootstrap: i == 0, Etcd: etcd.Options{Endpoints: []string{e.Endpoint()}}, Fatal: func(err error) { b.Errorf("server %s: %v", id, err) },
			WriteDeadline: time.Minute, // patient: how fast servers give up is not measured
			Timers:        raftlog.Timers{Heartbeat: 10 * time.Second, Election: 10 * time.Second, Lease: 5 * time.Second, Commit: 25 * time.Millisecond}}
		if leader != nil {
			conf.Join = []string{leader.GRPCAddr()}
		}
		s, err := New(conf)
		if err != nil {
			b.Fatal(err)
		}
		running, stop := context.WithCancel(context.Background())
		ran := make(chan error, 1)
		go func() { ran <- s.Run(running) }()
		b.Cleanup(func() { stop(); <-ran; s.Close() })
		if err := s.Ready(ctx); err != nil {
			b.Fatal(err)
		}
		if leader == nil {
			leader = s
		}
	}
	docs, err := config.Parse("policy.yaml", []byte(arrivalPolicy))
	if err != nil {
		b.Fatal(err)
	}
	var edits []config.Edit
	for i := range docs {
		edits = append(edits, config.Edit{Put: &docs[i]})
	}
	if _, err := leader.PolicySource().Apply(ctx, config.Batch{Actor: "bench", Edits: edits}, config.AnyRevision); err != nil {
		b.Fatal(err)
	}
	if err := leader.WaitFor(ctx, func(v *state.View) bool { return v.Revision > 0 && len(leader.cluster.Servers()) == 3 }); err != nil {
		b.Fatal(err)
	}
	return leader
}

func arrivalClient(b *testing.B, ctx context.Context, s *Server) (sluicev1.OperatorClient, context.Context) {
	token, err := s.IssueToken(ctx, "person", "bench", []string{"admin"}, time.Hour, "bench")
	if err != nil {
		b.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(s.CAPEM())
	conn, err := grpc.NewClient(s.GRPCAddr(), grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS13})))
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { conn.Close() })
	return sluicev1.NewOperatorClient(conn), metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+token)
}

// arrivalFleet registers nodes and returns how many devices they have.
func arrivalFleet(b *testing.B, ctx context.Context, s *Server) int {
	var all sync.WaitGroup
	slots := make(chan struct{}, 64)
	go func() { // no agent speaks for these nodes: their silence is counted anew
		for part.Wait(ctx, nil, time.Second) {
			s.sessions.Open()
		}
	}()
	for n := range *arrivalNodes {
		reg := &state.NodeRegistered{Node: workload.NodeID(fmt.Sprintf("n%05d", n)), Site: "north", Boot: "boot-1", Instance: "i", Sim: true}
		for slot := range 8 {
			id := workload.NewDeviceID(reg.Node, slot)
			reg.Devices = append(reg.Devices, workload.Device{ID: id, UUID: "sim-" + string(id), Kind: workload.GPU, Model: "g1", Memory: 24 << 30, Driver: "sim", Sim: true, Health: workload.Healthy})
		}
		slots <- struct{}{}
		all.Go(func() {
			defer func() { <-slots }()
			if _, _, err := s.Propose(ctx, state.Command{Actor: "node/" + string(reg.Node), Node: reg}); err != nil {
				b.Error(err)
			}
		})
	}
	all.Wait()
	return *arrivalNodes * 8
}

// cpuTime is the processor time that this process has taken.
func cpuTime() time.Duration {
	var r syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &r)
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}
