package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

var submits = flag.Int("submits", 200, "jobs of the part submit, one after another")

// realNode is the one node of the part submit that runs what it is told to. No
// other has its model, whose profile trains and does not mine.
const (
	realNode   = "real"
	realPolicy = `---
kind: DeviceProfile
model: V100
training: {speed: 1.0, power: 300W}
idle: 20W
`
	// The process itself says when it began, by the clock that the call is timed by.
	startedYAML = "kind: Job\nname: begun-%d\ngang: {gpus: 1, models: [V100]}\nrun:\n  command: [date, +%%s%%N]\nvalue: {bid: 5 USD/GPU-h}\n"
)

// submissions attaches one real agent beside the simulated fleet and measures each
// job from the call that submits it to the start of its process.
func submissions(sluice string) (out []row, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Minute)
	defer cancel()
	r, err := newRig(ctx, realPolicy)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.close()) }()
	if err := r.attach(); err != nil {
		return nil, err
	}
	if _, err := r.connect(ctx, ""); err != nil {
		return nil, err
	}
	left, err := r.realAgent(ctx, sluice)
	if err != nil {
		return nil, err
	}
	defer left()
	if err := r.server.WaitFor(ctx, func(v *state.View) bool { return v.Nodes.Len() == *fleetNodes+1 }); err != nil {
		return nil, err
	}
	settle(ctx, r.server)
	op, auth, err := r.operator(ctx)
	if err != nil {
		return nil, err
	}
	var answered, started []time.Duration
	for i := range *submits {
		call, process, err := r.startOne(auth, op, i)
		if err != nil {
			return out, fmt.Errorf("job %d: %w", i+1, err)
		}
		answered, started = append(answered, call), append(started, process)
	}
	beside := fmt.Sprintf(", %d agents beside", *fleetNodes)
	return []row{{"job submitted until acknowledged" + beside, len(answered), percentiles(answered)},
		{"job submitted until its process began" + beside, len(started), percentiles(started)}}, nil
}

// realAgent starts `sluice agent` with simulated devices; left ends it and all it runs.
func (r *rig) realAgent(ctx context.Context, sluice string) (left func(), err error) {
	token, err := r.server.IssueToken(ctx, "node", realNode, nil, time.Hour, "bench")
	if err != nil {
		return nil, err
	}
	data := filepath.Join(r.dir, realNode)
	cmd := exec.Command(sluice, "agent", "--node", realNode, "--site", "north", "--sim", "8xV100", "--data-dir", data, "--servers", r.server.GRPCAddr(),
		"--join-token", token, "--log-level", "error")
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return func() {
		cmd.Process.Signal(syscall.SIGTERM)
		cmd.Wait()
		exec.Command(sluice, "agent", "clear", "--data-dir", data).Run()
	}, nil
}

// operator is what a person's command line has of the server.
func (r *rig) operator(ctx context.Context) (sluicev1.OperatorClient, context.Context, error) {
	token, err := r.server.IssueToken(ctx, "person", "bench", []string{"admin"}, 0, "bench")
	if err != nil {
		return nil, nil, err
	}
	ca := filepath.Join(r.dir, "ca.pem")
	if err := os.WriteFile(ca, r.server.CAPEM(), 0o600); err != nil {
		return nil, nil, err
	}
	return dial(ctx, ready{Env: map[string]string{"SLUICE_ADDR": r.server.GRPCAddr(), "SLUICE_TOKEN": token, "SLUICE_CACERT": ca}})
}

// startOne submits a job and waits for its end; it returns how long the call took
// and after what time the process began.
func (r *rig) startOne(ctx context.Context, op sluicev1.OperatorClient, i int) (call, process time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	begun := time.Now()
	resp, err := op.SubmitJob(ctx, &sluicev1.SubmitJobRequest{Document: fmt.Sprintf(startedYAML, i), File: "bench.yaml"})
	if err != nil {
		return 0, 0, err
	}
	call = time.Since(begun)
	id, err := workload.ParseJobID(resp.Id)
	if err != nil {
		return 0, 0, err
	}
	var j state.Job
	if err := r.server.WaitFor(ctx, func(v *state.View) bool { j = v.Jobs.At(id); return j.Phase.Final() }); err != nil {
		return 0, 0, fmt.Errorf("waiting for its end: %w", err)
	}
	if j.Phase != workload.Succeeded {
		return 0, 0, fmt.Errorf("it %s: %s", j.Phase, j.Reason.Sentence("USD"))
	}
	at, err := firstCommand(ctx, op, resp.Id)
	return call, at.Sub(begun), err
}

// firstCommand reads the time that a job of `date +%s%N` has printed.
func firstCommand(ctx context.Context, op sluicev1.OperatorClient, id string) (time.Time, error) {
	log, err := op.JobLogs(ctx, &sluicev1.JobLogsRequest{Id: id})
	if err != nil {
		return time.Time{}, err
	}
	said, err := log.Recv()
	if err != nil {
		return time.Time{}, fmt.Errorf("its log: %w", err)
	}
	at, err := strconv.ParseInt(strings.TrimSpace(string(said.Data)), 10, 64)
	return time.Unix(0, at), err
}
