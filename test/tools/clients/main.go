// Command clients runs public clients of Slurm against Sluice's own tools, on a demo that it
// starts: each submits jobs, watches them, reads what they give, cancels one, and meets one
// that fails and one that runs out of time. It installs nothing: it takes the clients that the
// machine's Python finds, and names those that are missing.
//
// Each client has a script beside this file, try_NAME.py, which prints a line for each step.
package main

import (
	"bufio"
	"cmp"
	"context"
	"embed"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/workload/slurm"
)

//go:embed *.py versions.txt
var files embed.FS

var (
	sluice   = flag.String("sluice", "./sluice", "the program to try")
	python   = flag.String("python", "python3", "the Python that has the clients")
	patience = flag.Duration("timeout", 30*time.Minute, "for each client")
	keep     = flag.Bool("keep", false, "leave the scripts, logs and outputs of the clients")
)

func main() {
	flag.Usage = func() {
		fmt.Fprintf(flag.CommandLine.Output(), "clients [flags] [CLIENT...]\n\nThe clients are %s.\n", strings.Join(names(), ", "))
		flag.PrintDefaults()
	}
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	failed, err := try(ctx, flag.Args())
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
	}
	if failed > 0 || err != nil {
		os.Exit(1)
	}
}

// client is one of versions.txt.
type client struct{ name, version, module, distribution string }

// clients are those that can be tried, with the version of which the page says what works.
func clients() (out []client) {
	text, err := files.ReadFile("versions.txt")
	if err != nil {
		panic(err) // it is part of the program
	}
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) >= 3 && f[0][0] != '#' {
			out = append(out, client{f[0], f[1], f[2], f[len(f)-1]})
		}
	}
	return out
}

func names() (out []string) {
	for _, c := range clients() {
		out = append(out, c.name)
	}
	return out
}

// try runs the clients that are named, or all, and counts the steps that went wrong.
func try(ctx context.Context, only []string) (failed int, err error) {
	for _, name := range only {
		if !slices.Contains(names(), name) {
			return 0, fmt.Errorf("%q is none of the clients: %s", name, strings.Join(names(), ", "))
		}
	}
	d, err := startDemo(ctx)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, d.close()) }()
	for _, c := range clients() {
		if len(only) > 0 && !slices.Contains(only, c.name) {
			continue
		}
		n, err := d.run(ctx, c)
		if err != nil {
			return failed, err
		}
		failed += n
	}
	return failed, nil
}

// demo is a small cluster, with its tools first on PATH.
type demo struct {
	dir string
	env []string
	cmd *exec.Cmd
}

func startDemo(ctx context.Context) (d *demo, err error) {
	program, err := filepath.Abs(*sluice)
	if err != nil {
		return nil, err
	}
	if err := findPython(); err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "sluice-clients-")
	if err != nil {
		return nil, err
	}
	d = &demo{dir: dir}
	defer func() {
		if err != nil {
			err = errors.Join(err, d.close())
		}
	}()
	// Jobs may run under accounts of their own, which have to reach what their client wrote.
	syscall.Umask(0)
	bin, ready := filepath.Join(dir, "bin"), filepath.Join(dir, "ready.json")
	if err := errors.Join(os.Chmod(dir, 0o755), os.Mkdir(bin, 0o755)); err != nil {
		return d, err
	}
	for _, tool := range slurm.Tools {
		if err := os.Symlink(program, filepath.Join(bin, tool)); err != nil {
			return d, err
		}
	}
	d.cmd = exec.CommandContext(ctx, program, "dev", "--no-jobs", "--nodes", "4", "--gpus-per-node", "4", "--data-dir", filepath.Join(dir, "demo"),
		"--http", "127.0.0.1:0", "--grpc", "127.0.0.1:0", "--ready-file", ready)
	d.cmd.Cancel = func() error { return d.cmd.Process.Signal(os.Interrupt) }
	d.cmd.WaitDelay = 2 * time.Minute // killed, it would leave its miners
	log, err := os.Create(filepath.Join(dir, "demo.log"))
	if err != nil {
		return d, err
	}
	defer log.Close()
	d.cmd.Stdout, d.cmd.Stderr = log, log
	if err := d.cmd.Start(); err != nil {
		return d, err
	}
	told, err := await(ctx, ready)
	if err != nil {
		return d, fmt.Errorf("sluice dev: %w; see %s", err, log.Name())
	}
	var addresses struct{ Env map[string]string }
	if err := json.Unmarshal(told, &addresses); err != nil {
		return d, err
	}
	// Some clients call programs that lie beside their Python.
	d.env = append(os.Environ(), "PATH="+bin+":"+filepath.Dir(*python)+":"+os.Getenv("PATH"))
	for name, value := range addresses.Env {
		d.env = append(d.env, name+"="+value)
	}
	return d, d.asSubmitter(ctx, program)
}

// findPython makes its path whole, as each client runs in a folder of its own.
func findPython() error {
	path, err := exec.LookPath(*python)
	if err == nil {
		*python, err = filepath.Abs(path)
	}
	return err
}

// await reads a file as soon as it is whole.
func await(ctx context.Context, path string) ([]byte, error) {
	for range 600 {
		if data, err := os.ReadFile(path); err == nil && json.Valid(data) {
			return data, nil
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(100 * time.Millisecond):
		}
	}
	return nil, errors.New("is not ready after a minute")
}

// asSubmitter gives the clients the rights of somebody who submits jobs and no more. The
// jobs read the token too, as some clients call scontrol there.
func (d *demo) asSubmitter(ctx context.Context, program string) error {
	cmd := exec.CommandContext(ctx, program, "token", "person", "researcher", "--role", "submitter", "--bind")
	cmd.Env, cmd.Stderr = d.env, os.Stderr
	token, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("sluice token: %w", err)
	}
	file := filepath.Join(d.dir, "researcher.token")
	d.env = slices.DeleteFunc(d.env, func(kv string) bool { return strings.HasPrefix(kv, "SLUICE_TOKEN") })
	d.env = append(d.env, "SLUICE_TOKEN_FILE="+file)
	return os.WriteFile(file, token, 0o644)
}

func (d *demo) close() error {
	if d.cmd != nil && d.cmd.Process != nil {
		if err := d.cmd.Process.Signal(os.Interrupt); err == nil {
			d.cmd.Wait() // how a demo that was told to end ends says nothing of the clients
		}
	}
	if *keep {
		fmt.Println("kept:", d.dir)
		return nil
	}
	return os.RemoveAll(d.dir)
}

// run lets one client go through its steps, prints a line for each and counts those that
// went wrong.
func (d *demo) run(ctx context.Context, c client) (failed int, err error) {
	version, err := d.version(ctx, c)
	if err != nil {
		fmt.Printf("%-14s %-10s not tried: %v\n", c.name, "-", err)
		return 0, nil
	}
	say := func(format string, args ...any) {
		fmt.Printf("%-14s %-10s %s\n", c.name, version, fmt.Sprintf(format, args...))
	}
	if !strings.HasPrefix(version, c.version) {
		say("the page speaks of version %s", c.version)
	}
	place := filepath.Join(d.dir, c.name)
	if err := errors.Join(os.Mkdir(place, 0o777), d.unpack(place)); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, *patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, *python, filepath.Join(place, "try_"+c.name+".py"))
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 30 * time.Second
	cmd.Dir, cmd.Env = place, append(slices.Clone(d.env), "HOME="+place, "PYTHONDONTWRITEBYTECODE=1")
	log, err := os.Create(filepath.Join(place, "client.log"))
	if err != nil {
		return 0, err
	}
	defer log.Close()
	cmd.Stderr = log
	out, err := cmd.StdoutPipe()
	if err != nil {
		return 0, err
	}
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	ended := false
	for lines := bufio.NewScanner(io.TeeReader(out, log)); lines.Scan(); {
		switch f := strings.Split(lines.Text(), "\t"); {
		case f[0] == "ok" && len(f) == 2:
			say("%-34s ok", f[1])
		case f[0] == "no" && len(f) == 4:
			failed++
			say("%-34s expected %s, came %s", f[1], f[2], f[3])
		case f[0] == "end":
			ended = true
		}
	}
	if err := cmd.Wait(); err != nil || !ended {
		failed++
		say("%-34s %v\n%s", "stopped", cmp.Or(err, errors.New("before its last step")), tail(log.Name()))
	}
	return failed, nil
}

// version asks Python for the client that it has.
func (d *demo) version(ctx context.Context, c client) (string, error) {
	cmd := exec.CommandContext(ctx, *python, "-c", "import importlib.metadata, sys; __import__(sys.argv[1]); print(importlib.metadata.version(sys.argv[2]))", c.module, c.distribution)
	cmd.Env, cmd.Dir = d.env, d.dir
	out, err := cmd.CombinedOutput()
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if err != nil {
		return "", errors.New(lines[len(lines)-1])
	}
	return lines[len(lines)-1], nil
}

// unpack puts the scripts where the jobs can read them.
func (d *demo) unpack(place string) error {
	entries, err := files.ReadDir(".")
	if err != nil {
		return err
	}
	for _, e := range entries {
		data, err := files.ReadFile(e.Name())
		if err == nil {
			err = os.WriteFile(filepath.Join(place, e.Name()), data, 0o644)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// tail is the end of a log, indented.
func tail(path string) string {
	data, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(data)), "\n")
	return "    " + strings.Join(lines[max(len(lines)-15, 0):], "\n    ")
}
