//go:build linux

package proctree

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestMain plays the first role of ROLES, and starts the others below it. A role's name says what it does.
func TestMain(m *testing.M) {
	role, rest, _ := strings.Cut(os.Getenv("ROLES"), " ")
	if role == "" {
		os.Exit(m.Run())
	}
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM)
	if role == "loader" {
		os.WriteFile("/proc/self/comm", []byte(dataLoader), 0)
	}
	fmt.Println(role, os.Getpid())
	if rest != "" {
		child := exec.Command(os.Args[0])
		child.Env, child.Stdout = append(os.Environ(), "ROLES="+rest), os.Stdout
		if role == "torchrun" {
			child.Env = append(child.Env, "TORCHELASTIC_RUN_ID=none")
		}
		child.SysProcAttr = &syscall.SysProcAttr{Setsid: role == "torchrun" || role == "supervisor", Pdeathsig: syscall.SIGKILL}
		child.Run()
	}
	time.Sleep(time.Hour)
}

func TestSavers(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		roles string
		want  []string
	}{
		{"trainer loader", []string{"trainer"}},
		{"torchrun trainer loader", []string{"trainer"}},
		{"wrapper torchrun trainer loader", []string{"trainer"}},
		{"wrapper trainer", []string{"wrapper", "trainer"}},
		{"supervisor trainer", []string{"supervisor"}},
	} {
		t.Run(tt.roles, func(t *testing.T) {
			// The shell has no handler, and would take the job with it.
			shell := exec.Command("sh", "-c", `"$0"; exit`, os.Args[0])
			shell.Env = append(os.Environ(), "ROLES="+tt.roles)
			shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
			out, err := shell.StdoutPipe()
			if err != nil {
				t.Fatal(err)
			}
			if err := shell.Start(); err != nil {
				t.Fatal(err)
			}
			defer shell.Wait()
			defer syscall.Kill(-shell.Process.Pid, syscall.SIGKILL)
			roles, in := map[int]string{}, bufio.NewReader(out)
			for range strings.Fields(tt.roles) {
				role, pid := "", 0
				if _, err := fmt.Fscanln(in, &role, &pid); err != nil {
					t.Fatal(err)
				}
				roles[pid] = role
			}
			var got []string
			for _, pid := range Read().Savers(shell.Process.Pid, syscall.SIGTERM).Programs {
				got = append(got, roles[pid])
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("SIGTERM goes to %q, want %q", got, tt.want)
			}
		})
	}
}
