package main

import (
	"io"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/cmd/sluice/slurmcmd"
	"github.com/sluice-project/sluice/test/wait"
)

// A signal is sent to whom Slurm's manual names, and the job goes on.
func TestScancelSendsSignals(t *testing.T) {
	t.Parallel()
	f := newFake(t, "slurm")
	front := frontOf(t, f)
	for _, tt := range []struct {
		args string
		sent []string
		errs string
	}{
		{"--signal=TERM 105", []string{"105 TERM "}, ""},
		{"105 --signal SIGTERM", []string{"105 SIGTERM "}, ""},
		{"-s 10 105", []string{"105 10 "}, ""},
		{"-b -s USR1 105", []string{"105 USR1 script"}, ""},
		{"--batch --signal=KILL 105", []string{"105 KILL script"}, ""},
		{"-f -s USR1 105", []string{"105 USR1 all"}, ""},
		{"-s TERM 105.1 105.3", []string{"105 TERM .1", "105 TERM .3"}, ""},
		{"105.0", []string{"105  .0"}, ""},
		{"-s USR1 105.batch", []string{"105 USR1 script"}, ""},
		{"-s USR1 107_0", []string{"107 USR1 "}, "has no running srun step"},
	} {
		f.mu.Lock()
		f.signals = nil
		f.mu.Unlock()
		_, errs, code := front.run(append([]string{"scancel"}, strings.Fields(tt.args)...)...)
		f.mu.Lock()
		sent := slices.Clone(f.signals)
		f.mu.Unlock()
		if code != 0 || !slices.Equal(sent, tt.sent) || !strings.Contains(errs, tt.errs) || (tt.errs == "") != (errs == "") {
			t.Errorf("scancel %s: exit code %d %q, sent %q, want %q", tt.args, code, errs, sent, tt.sent)
		}
	}
	if out, _, _ := front.run("squeue", "-h", "-j", "105", "-o", "%T"); out != "RUNNING\n" {
		t.Errorf("a job that got signals: %q", out)
	}
}

// A signal for srun is one for its program, as under Slurm.
func TestSrunPassesSignalsOn(t *testing.T) {
	t.Parallel()
	f := newFake(t, "slurm")
	env := frontOf(t, f).env
	a := &command.App{In: strings.NewReader(""), Now: time.Now, Printer: output.Printer{Out: io.Discard, Err: io.Discard, Env: func(k string) string { return env[k] }}}
	a.Remote.Timeout = cli.DefaultTimeout
	c, err := a.Connect()
	if err != nil {
		t.Fatal(err)
	}
	defer slurmcmd.ForwardSignals(t.Context(), a, c, "105")()
	if err := syscall.Kill(os.Getpid(), syscall.SIGUSR2); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "job 105 gets USR2 alone", func() (bool, any) {
		f.mu.Lock()
		defer f.mu.Unlock()
		return slices.Equal(f.signals, []string{"105 USR2 "}), slices.Clone(f.signals)
	})
}

// Of thousands that are cancelled, some end by themselves first, and a server keeps so many
// ended jobs.
func TestScancelOfWhatIsForgotten(t *testing.T) {
	t.Parallel()
	f := newFake(t, "slurm")
	f.mu.Lock()
	f.forgets = true
	f.mu.Unlock()
	if out, errs, code := frontOf(t, f).run("scancel", "105"); code != 0 || out+errs != "" {
		t.Errorf("exit code %d, %q, %q", code, out, errs)
	}
	if _, errs, code := frontOf(t, f).run("scancel", "999"); code != 1 || !strings.Contains(errs, "Invalid job id specified") {
		t.Errorf("of none at all: exit code %d, %q", code, errs)
	}
}
