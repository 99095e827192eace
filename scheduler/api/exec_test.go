package api

import (
	"context"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// aCaller is a person's end of ExecJob.
type aCaller struct {
	grpc.ServerStream
	ctx   context.Context
	first *sluicev1.Visit
	got   []*sluicev1.VisitReply
}

func (c *aCaller) Context() context.Context { return c.ctx }
func (c *aCaller) Recv() (*sluicev1.Visit, error) {
	if first := c.first; first != nil {
		c.first = nil
		return first, nil
	}
	<-c.ctx.Done()
	return nil, c.ctx.Err()
}

func (c *aCaller) Send(m *sluicev1.VisitReply) error {
	c.got = append(c.got, m)
	return nil
}

// Commands and signals go to a job that runs, by who may steer it, and to its own nodes.
func TestVisitsToAJob(t *testing.T) {
	f, op := working(t)
	alice, bob := as(t, "alice", identity.Submitter), as(t, "bob", identity.Submitter)
	for range 2 {
		if _, err := op.SubmitJob(alice, &sluicev1.SubmitJobRequest{Document: "kind: Job\nname: train\ntenant: research\ngang: {gpus: 8, perNode: 4}\nrun: {command: [x]}\nvalue: {bid: 9 USD/GPU-h}\n"}); err != nil {
			t.Fatal(err)
		}
	}
	f.work()
	for _, tt := range []struct {
		name  string
		who   context.Context
		order *sluicev1.SignalJobRequest
		kind  workload.Kind
		says  string
	}{
		{"", alice, &sluicev1.SignalJobRequest{Id: "1", Signal: "SIGUSR1"}, 0, ""},
		{"", alice, &sluicev1.SignalJobRequest{Id: "1", Signal: "usr1", Scope: "all"}, 0, ""},
		{"", alice, &sluicev1.SignalJobRequest{Id: "1", Signal: "10", Step: new(int32(0))}, 0, ""},
		{"no signal", alice, &sluicev1.SignalJobRequest{Id: "1"}, workload.Invalid, `"" is not a known signal`},
		{"none of that name", alice, &sluicev1.SignalJobRequest{Id: "1", Signal: "FOO"}, workload.Invalid, `"FOO" is not a known signal`},
		{"beyond the last", alice, &sluicev1.SignalJobRequest{Id: "1", Signal: "65"}, workload.Invalid, `"65" is not a known signal`},
		{"no such scope", alice, &sluicev1.SignalJobRequest{Id: "1", Signal: "TERM", Scope: "job"}, workload.Invalid, "not one of steps, script, all"},
		{"a step and a scope", alice, &sluicev1.SignalJobRequest{Id: "1", Signal: "TERM", Scope: "all", Step: new(int32(0))}, workload.Invalid, "without a scope"},
		{"somebody else's", bob, &sluicev1.SignalJobRequest{Id: "1", Signal: "TERM"}, workload.Denied, "belongs to alice"},
		{"one that waits", alice, &sluicev1.SignalJobRequest{Id: "2", Signal: "TERM"}, workload.Conflict, "is not running yet"},
		{"none", alice, &sluicev1.SignalJobRequest{Id: "77", Signal: "TERM"}, workload.NotFound, "77"},
	} {
		before := len(f.visits)
		got, err := op.SignalJob(tt.who, tt.order)
		sent := len(f.visits) - before
		if tt.says == "" {
			if err != nil || got.GetReached() != 2 || got.GetSignal() != 10 || sent != 2 {
				t.Errorf("%v: %v, %v, sent to %d nodes", tt.order, got, err, sent)
			}
			continue
		}
		if workload.KindOf(wire.FromStatus(err)) != tt.kind || !strings.Contains(err.Error(), tt.says) || sent != 0 {
			t.Errorf("%s: %v, %v, sent to %d nodes", tt.name, got, err, sent)
		}
	}
	for _, tt := range []struct {
		name    string
		who     context.Context
		command *sluicev1.JobCommand
		says    string
	}{
		{"", alice, &sluicev1.JobCommand{Id: "1", Argv: []string{"true"}}, ""},
		{"", alice, &sluicev1.JobCommand{Id: "1", Argv: []string{"true"}, Node: "n02"}, ""},
		{"no command", alice, &sluicev1.JobCommand{Id: "1"}, "argv"},
		{"one too long", alice, &sluicev1.JobCommand{Id: "1", Argv: []string{strings.Repeat("x", maxCommand+1)}}, "256 KiB"},
		{"another node", alice, &sluicev1.JobCommand{Id: "1", Argv: []string{"true"}, Node: "n09"}, "is not running on n09"},
		{"somebody else's", bob, &sluicev1.JobCommand{Id: "1", Argv: []string{"true"}}, "belongs to alice"},
		{"one that waits", alice, &sluicev1.JobCommand{Id: "2", Argv: []string{"true"}}, "is not running yet"},
	} {
		before := len(f.visits)
		ctx, cancel := context.WithCancel(tt.who)
		c := &aCaller{ctx: ctx, first: &sluicev1.Visit{Body: &sluicev1.Visit_Command{Command: tt.command}}}
		err := op.ExecJob(c)
		cancel()
		sent := len(f.visits) - before
		if tt.says == "" {
			if err != nil || sent != 1 || len(c.got) != 1 || c.got[0].GetEnd().GetCode() != 7 || f.visits[before].GetCommand().GetAttempt() != 1 {
				t.Errorf("%v: %v, %v", tt.command, c.got, err)
			}
			continue
		}
		if err == nil || !strings.Contains(err.Error(), tt.says) || sent != 0 {
			t.Errorf("%s: %v, sent %d", tt.name, err, sent)
		}
	}
}

func TestTheHistoryKeepsACommandAsAShellWouldReadIt(t *testing.T) {
	expect.Equal(t, "the text", commandText([]string{"echo", "two words"}), "echo 'two words'")
}
