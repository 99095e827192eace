package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// queueJobs submits jobs that may not start for a year, so that they wait.
func queueJobs(ctx context.Context, s *scheduler.Server, jobs int) error {
	limit := make(chan error, 256)
	for range cap(limit) {
		limit <- nil
	}
	var failed error
	later := s.MarketNow() + 365*24*workload.HourMillis
	for i := range jobs {
		if err := <-limit; err != nil && failed == nil {
			failed = err
		}
		go func() {
			spec := workload.Spec{Name: fmt.Sprintf("job-%d", i), Run: workload.Run{Command: []string{"python", "train.py", "--seed", strconv.Itoa(i)}},
				Gang: workload.Gang{GPUs: 1}, NotBefore: later}
			_, _, err := s.Propose(ctx, state.Command{Actor: "bench", Request: state.NewRequestID(s.MarketNow(), fmt.Sprint(i)), Submit: &state.JobSubmitted{Spec: spec}})
			limit <- err
		}()
	}
	for range cap(limit) {
		if err := <-limit; err != nil && failed == nil {
			failed = err
		}
	}
	return failed
}

// fleetAgents is the process of the agents.
func fleetAgents(server, caDir, count, each string) error {
	n, err := strconv.Atoi(count)
	if err != nil {
		return err
	}
	devices, err := strconv.Atoi(each)
	if err != nil {
		return err
	}
	ca, err := identity.LoadCA(caDir)
	if err != nil {
		return err
	}
	fleet := make([]*fleetAgent, n)
	for i := range fleet {
		a := &fleetAgent{name: fmt.Sprintf("n%05d", i), server: server, freed: map[workload.DeviceID]uint64{}}
		for slot := range devices {
			a.devices = append(a.devices, fmt.Sprintf("%s/%d", a.name, slot))
		}
		if devices > 1 { // a site with halls and racks
			a.hall, a.rack = fmt.Sprintf("h%02d", i/nodesOfHall), fmt.Sprintf("r%03d", i%nodesOfHall/nodesOfRack)
		}
		req, err := identity.NewRequest()
		if err != nil {
			return err
		}
		der, err := ca.Issue(req.CSR, identity.Agent, a.name, nil, time.Now())
		if err != nil {
			return err
		}
		if a.cred, err = req.Accept(ca.Trust, der); err != nil {
			return err
		}
		fleet[i] = a
	}
	fmt.Println("enrolled")
	in := bufio.NewScanner(os.Stdin)
	var wg sync.WaitGroup
	atOnce := firstAtOnce
	leave := func() {}
	defer func() { leave() }()
	for in.Scan() {
		switch in.Text() {
		case "connect":
			ctx, cancel := context.WithCancel(context.Background())
			leave = func() { cancel(); wg.Wait() }
			begun := time.Now()
			tries.Store(0)
			welcomes := make(chan time.Duration, n)
			turns := make(chan struct{}, atOnce)
			atOnce = n // a fleet that comes back waits for nobody
			for _, a := range fleet {
				wg.Go(func() { a.run(ctx, turns, sync.OnceFunc(func() { welcomes <- time.Since(begun) })) })
			}
			took, err := awaitWelcomes(welcomes, n)
			if err != nil {
				return err
			}
			fmt.Printf("connected p50 %s p99 %s max %s, %d attempts\n", millis(took[n/2]), millis(took[n*99/100]), millis(took[n-1]), tries.Load())
		case "count":
			fmt.Println("sent", sent.Load())
		case "leave":
			leave()
			fmt.Println("left")
		}
	}
	return in.Err()
}

// firstAtOnce is how many agents connect at a time while a fleet is set up. They share this
// process's processors, which real agents do not. Ten thousand handshakes begun together on a
// busy machine all time out, and so do their retries.
const firstAtOnce = 256

// awaitWelcomes returns how long each of n agents took to get in, sorted. It reports progress, and
// gives up after a minute without any.
func awaitWelcomes(welcomes <-chan time.Duration, n int) (took []time.Duration, err error) {
	progress, last := time.Tick(10*time.Second), time.Now()
	for len(took) < n {
		select {
		case d := <-welcomes:
			took, last = append(took, d), time.Now()
		case <-progress:
			if time.Since(last) > time.Minute {
				return nil, fmt.Errorf("bench: %d of %d agents are connected, and no more for a minute; the last failure: %v; check ulimit -n, or lower -nodes", len(took), n, lastFailure.Load())
			}
			fmt.Fprintf(os.Stderr, "bench: %d of %d agents are connected, after %d attempts\n", len(took), n, tries.Load())
		}
	}
	slices.Sort(took)
	return took, nil
}

// Of a fleet whose nodes have several devices.
const (
	nodesOfRack = 2
	nodesOfHall = 160
)

var tries, sent atomic.Int64 // attempts to connect; messages of all agents

var lastFailure atomic.Value // of any agent's session, as text

// fleetAgent is a node that obeys at once and has nothing to run.
type fleetAgent struct {
	name, server string
	cred         *identity.Credential
	seq          uint64
	spread       time.Duration
	hall, rack   string
	devices      []string
	next         int                          // of the devices, to be measured
	freed        map[workload.DeviceID]uint64 // epochs last acknowledged
}

// run keeps a session. It begins as an agent does that has just lost its leader. An attempt holds
// a place in turns until it is welcomed or fails.
func (a *fleetAgent) run(ctx context.Context, turns chan struct{}, welcomed func()) {
	var backOff reconcile.BackOff
	wait := backOff.Lost(0, a.spread, rand.Int64N)
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		turns <- struct{}{}
		next := sync.OnceFunc(func() { <-turns })
		tries.Add(1)
		if err := a.converse(ctx, func() { next(); welcomed() }); err != nil && ctx.Err() == nil {
			lastFailure.Store(a.name + ": " + err.Error())
		}
		next()
		wait = backOff.Wait(rand.Int64N)
	}
}

func (a *fleetAgent) converse(ctx context.Context, welcomed func()) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	conn, err := grpc.NewClient("passthrough:///"+a.server, append(wire.SessionOptions(), grpc.WithTransportCredentials(credentials.NewTLS(identity.AgentTLS(a.cred))),
		grpc.WithReadBufferSize(1<<10), grpc.WithWriteBufferSize(1<<10))...)
	if err != nil {
		return err
	}
	defer conn.Close()
	stream, err := sluicev1.NewAgentServiceClient(conn).Session(ctx)
	if err != nil {
		return err
	}
	hello := &sluicev1.Hello{Node: a.name, BootId: "boot", Schema: wire.AgentSchema, Site: "north", Hall: a.hall, Rack: a.rack, Address: a.name, Sim: true, Instance: "i"}
	for _, device := range a.devices {
		hello.Devices = append(hello.Devices, &sluicev1.Device{Id: device, Uuid: "sim-" + device, Kind: "gpu", Model: "g1", Memory: 24 << 30, Driver: "sim", Sim: true, Health: "healthy"})
	}
	if err := stream.Send(&sluicev1.AgentMessage{Body: &sluicev1.AgentMessage_Hello{Hello: hello}}); err != nil {
		return err
	}
	messages := make(chan *sluicev1.ServerMessage, 4)
	go func() {
		defer cancel()
		for {
			m, err := stream.Recv()
			if err != nil {
				return
			}
			select {
			case messages <- m:
			case <-ctx.Done():
				return
			}
		}
	}()
	// Every agent at its own moment, as they were started at theirs.
	ping, sample := time.NewTimer(rand.N(2*time.Second)), time.NewTimer(rand.N(5*time.Second))
	defer ping.Stop()
	defer sample.Stop()
	var changed []*sluicev1.Sample // ride on the next ping
	pace := 2 * time.Second
	for beats := uint64(1); ; {
		var out []*sluicev1.AgentMessage
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-ping.C:
			ping.Reset(pace)
			out = []*sluicev1.AgentMessage{{Body: &sluicev1.AgentMessage_Heartbeat{Heartbeat: &sluicev1.Heartbeat{Seq: beats, WallMs: time.Now().UnixMilli(), Samples: changed}}}}
			changed = nil
			beats++
		case <-sample.C:
			sample.Reset(5 * time.Second)
			a.next = (a.next + 1) % len(a.devices)
			changed = []*sluicev1.Sample{{Device: a.devices[a.next], AtMs: time.Now().UnixMilli(), Watts: 190 + rand.Int64N(20), MilliC: 60_000 + rand.Int64N(9000), UtilisationPpm: 990_000,
				Hashrate: 1e12, Sim: true}}
		case m := <-messages:
			switch body := m.Body.(type) {
			case *sluicev1.ServerMessage_Redirect:
				return fmt.Errorf("sent to %q", body.Redirect.Leader)
			case *sluicev1.ServerMessage_Welcome:
				a.seq, a.spread = max(a.seq, body.Welcome.LastSeq), time.Duration(body.Welcome.SpreadMs)*time.Millisecond
				welcomed()
			case *sluicev1.ServerMessage_Heartbeat:
				pace = max(2*time.Second, time.Duration(body.Heartbeat.PaceMs)*time.Millisecond)
			case *sluicev1.ServerMessage_Plan:
				out = a.obey(body.Plan.Body)
			}
		}
		for _, m := range out {
			if err := stream.Send(m); err != nil {
				return err
			}
			sent.Add(1)
		}
	}
}

// obey answers orders as if they had been carried out.
func (a *fleetAgent) obey(body []byte) (out []*sluicev1.AgentMessage) {
	var p workload.NodePlan
	if json.Unmarshal(body, &p) != nil {
		return nil
	}
	for _, as := range p.Assignments {
		if uint64(as.Epoch) == a.freed[as.Device] {
			continue
		}
		a.freed[as.Device] = uint64(as.Epoch)
		kind := "started"
		if as.Mine == nil {
			kind = "freed"
		}
		a.seq++
		out = append(out, &sluicev1.AgentMessage{Body: &sluicev1.AgentMessage_Event{Event: &sluicev1.WorkloadEvent{Seq: a.seq, Kind: kind, Device: string(as.Device), Epoch: uint64(as.Epoch), Pid: 1}}})
	}
	return out
}
