package batch

import (
	"bytes"
	"io"
	"os"
	"strings"
	"testing"
)

// heard gives away each thing that is written.
type heard chan string

func (h heard) Write(data []byte) (int, error) {
	h <- string(data)
	return len(data), nil
}

// tryInput has two tasks on two nodes start while their standard input is open and silent,
// read what comes then, and end though it stays open.
func tryInput(t *testing.T, env func(string) string) {
	in, give := io.Pipe()
	said, code := make(heard, 64), make(chan int, 1)
	step := Launch{Argv: []string{"sh", "-c", "read first; echo $first; read word; echo $word on $SLURMD_NODENAME"}, Env: []string{"PATH=" + os.Getenv("PATH")}, Dir: "/", Tasks: 2,
		Input: []byte("up\n"), Rest: in}
	go func() {
		var tell bytes.Buffer
		n, err := Step(env, step, false, func(Source) io.Writer { return said }, &tell, nil)
		if err != nil || tell.Len() > 0 {
			t.Errorf("the step ends with %v and says %q", err, &tell)
		}
		code <- n
	}()
	listen := func(times int) (text string) {
		for range times {
			text += <-said
		}
		return text
	}
	if got := listen(2); got != "up\nup\n" {
		t.Errorf("the tasks begin with %q", got)
	}
	if _, err := io.WriteString(give, "go\n"); err != nil {
		t.Fatal(err)
	}
	if got := listen(2); !strings.Contains(got, "go on n1\n") || !strings.Contains(got, "go on n2\n") {
		t.Errorf("the tasks read %q", got)
	}
	if n := <-code; n != 0 {
		t.Errorf("the step ends with %d", n)
	}
}

// zeros never end.
type zeros struct{}

func (zeros) Read(data []byte) (int, error) { return len(data), nil }

// A step of which nobody reads the input ends with the words that say why.
func TestEndlessInputIsRefused(t *testing.T) {
	env, dir, end := lone(t, "#!/bin/sh\nwhile [ ! -e \"$SLUICE_BATCH_DIR/over\" ]; do sleep 0.02; done\n", soon)
	var out, tell bytes.Buffer
	code, err := Step(env, Launch{Argv: []string{"sleep", "600"}, Env: []string{"PATH=" + os.Getenv("PATH")}, Dir: "/", Tasks: 1, Rest: zeros{}}, false, streams(&out, &out), &tell, nil)
	if code != 137 || err != nil || !strings.Contains(tell.String(), "standard input is longer than 16 MiB") {
		t.Errorf("the step ends with %d, %v and says %q", code, err, &tell)
	}
	if err := os.WriteFile(dir+"/over", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	<-end
}
