package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
)

// A program in Go and one in Python submit a job and follow it. The first also reads the books.
func (d *demo) programsUseIt(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()

	t.Run("go", func(t *testing.T) {
		c, err := client.Dial(client.Config{Addresses: []string{"127.0.0.1:1", d.ready.Env["SLUICE_ADDR"]}, CA: d.ready.Env["SLUICE_CACERT"], Token: d.ready.Env["SLUICE_TOKEN"]})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		id, err := c.Submit(ctx, oneGPU("from-go", "0.60", 30))
		if err != nil {
			t.Fatal(err)
		}
		var log bytes.Buffer
		job, err := c.Follow(ctx, id, &log)
		if err != nil || job.GetPhase() != "succeeded" || strings.Count(log.String(), "done step=30\n") != 1 {
			t.Fatalf("%v, %v\n%s", job, err, &log)
		}
		day := time.UnixMilli(job.GetEndedMs()).UTC().Format(time.DateOnly)
		poll(t, time.Minute, "an hour of the day is in the books", func() (bool, string) {
			books, err := c.GetBooks(ctx, &client.GetBooksRequest{From: day, To: day, By: []string{"tenant"}})
			return err == nil && books.GetCurrency() == "USD" && len(books.GetRows()) > 0, fmt.Sprint(books, err)
		})
		_, err = c.GetJob(ctx, &sluicev1.GetJobRequest{Id: "99999"})
		if e, ok := errors.AsType[*client.Error](err); !ok || e.Kind != "not_found" || e.Next == "" {
			t.Errorf("a job that is not there: %#v", err)
		}
	})

	t.Run("python", func(t *testing.T) {
		python, err := exec.LookPath("python3")
		if err != nil {
			t.Skip("python3 is not installed")
		}
		file := d.write("from-python.yaml", oneGPU("from-python", "0.60", 30))
		cmd := exec.CommandContext(ctx, python, examplesDir(t)+"/client/submit.py", file)
		cmd.Env = append(d.environ("SLUICE_URL="+d.ready.HTTP, "SLUICE_TOKEN="+d.ready.Env["SLUICE_TOKEN"]), pythonPackage(t)...)
		var out, said bytes.Buffer
		cmd.Stdout, cmd.Stderr = &out, &said
		if err := cmd.Run(); err != nil {
			t.Fatalf("%v\n%s", err, &said)
		}
		if strings.Count(out.String(), "done step=30\n") != 1 || !regexp.MustCompile(`^job \d+ succeeded with exit code 0\n$`).MatchString(said.String()) {
			t.Errorf("%s\n%s", &out, &said)
		}
		cmd = exec.CommandContext(ctx, python, examplesDir(t)+"/client/submit.py", d.write("bad.yaml", "kind: Job\nname: x\ngang: {gpu: 1}\n"))
		cmd.Env = append(d.environ("SLUICE_URL="+d.ready.HTTP, "SLUICE_TOKEN="+d.ready.Env["SLUICE_TOKEN"]), pythonPackage(t)...)
		if text, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(text), "did you mean") {
			t.Errorf("a bad document: %v\n%s", err, text)
		}
	})
}

// pythonPackage is the environment in which a script finds the Python package.
func pythonPackage(t *testing.T) []string {
	return []string{"PYTHONPATH=" + examplesDir(t) + "/../proto/python/src", "PYTHONDONTWRITEBYTECODE=1"}
}
