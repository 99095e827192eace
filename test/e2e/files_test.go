package e2e

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// echoVariable makes the test's program a server inside a job. It writes its port into the named file, and
// echoes one connection.
const echoVariable = "SLUICE_E2E_ECHO"

func init() {
	file := os.Getenv(echoVariable)
	if file == "" {
		return
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		os.Exit(1)
	}
	os.WriteFile(file, fmt.Appendf(nil, "%d\n", l.Addr().(*net.TCPAddr).Port), 0o644)
	conn, err := l.Accept()
	if l.Close(); err == nil {
		io.Copy(conn, conn)
	}
	os.Exit(0)
}

// diaryJob notes each attempt in its folder, and saves a checkpoint unless it has one.
const diaryJob = `kind: Job
name: %s
gang: {gpus: 1}
run:
  setup: "export WORD=ready"
  command:
  - sh
  - -c
  - |
    mkdir -p out && ln -sfn /etc out/system
    printf '%%s ' "$SLUICE_ATTEMPT@$SLUICE_NODE" >> out/diary
    echo "$WORD with $(cat out/diary)and $(cat "${SLUICE_RESUME_PATH:-/dev/null}")."
    exec sleep 900
checkpoint: {dir: "checkpoints/{job}"%s}
`

func TestFilesBelongToTheJob(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	c := lone(h)
	user := c.cli()
	user.apply(h.write("policy.yaml", slurmPolicy))
	first := c.agent("n01", "1xV100")
	c.ready("n01", 20*time.Second)
	s := &slurmSite{cluster: c}
	says := func(id, want string) {
		t.Helper()
		poll(t, 2*time.Minute, "the job says "+want, func() (bool, string) {
			log := user.run("", "job", "logs", id).out
			return strings.Contains(log, want), log + s.job(id).String()
		})
		s.running(id, time.Minute)
	}
	ends := func(id string) {
		t.Helper()
		user.must("", "job", "cancel", id)
		poll(t, time.Minute, "the job has ended", func() (bool, string) { j := s.job(id); return j.Width == 0, j.String() })
	}
	holds := func(name, want string) {
		t.Helper()
		if got, err := os.ReadFile(h.path(name)); string(got) != want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, want)
		}
	}

	id := user.must(fmt.Sprintf(diaryJob, "diary", ""), "job", "submit", "-")
	says(id, "ready with 1@n01 and .")
	user.must("", "job", "requeue", id)
	says(id, "ready with 1@n01 2@n01 and .")
	h.write("data/set", "samples")
	user.must("", "job", "cp", "data", id+":")

	c.agent("n02", "1xV100")
	c.ready("n02", 20*time.Second)
	user.must("", "node", "drain", "n01", "--within", "0s", "--reason", "repair", "--yes")
	says(id, "ready with 1@n01 2@n01 3@n02 and .")
	user.must("", "job", "exec", id, "--", "sh", "-c",
		`echo weights > $SLUICE_CHECKPOINT_DIR/step; echo '{"step":7,"checkpoint":true,"parts":1,"path":"step"}' >> $SLUICE_PROGRESS`)
	ends(id)

	if a := user.run("", "job", "cp", "diary:", "results"); a.code != 0 || !strings.Contains(a.err, "left out 1 link") {
		t.Errorf("got %+v, want a copy without the link", a)
	}
	holds("results/out/diary", "1@n01 2@n01 3@n02 ")
	holds("results/data/set", "samples")
	user.must("", "job", "cp", "--checkpoint", id+":", "model")
	holds("model", "weights\n")
	for _, path := range []string{"out/system/hostname", "../spec.json", "missing"} {
		if a := user.run("", "job", "cp", id+":"+path, "refused"); a.code == 0 {
			t.Errorf("%s: got %+v, want a refusal", path, a)
		}
	}
	if left, _ := filepath.Glob(h.path("*refused*")); len(left) > 0 {
		t.Errorf("got %q, want no trace of a refused copy", left)
	}
	if audit := user.must("", "audit", "list"); !strings.Contains(audit, "copied files from") || !strings.Contains(audit, "copied files into") {
		t.Errorf("got\n%s\nwant both copies in it", audit)
	}

	next := user.must(fmt.Sprintf(diaryJob, "next", ", from: diary"), "job", "submit", "-")
	says(next, "ready with 1@n02 and weights.")
	ends(next)

	user.must("", "node", "resume", "n01")
	user.must("", "node", "drain", "n02", "--within", "0s", "--reason", "repair", "--yes")
	lost := user.must(fmt.Sprintf(diaryJob, "lost", ""), "job", "submit", "-")
	says(lost, "ready with 1@n01 and .")
	user.must("", "job", "requeue", "--hold", lost)
	poll(t, time.Minute, "the job is held", func() (bool, string) { j := s.job(lost); return j.Phase == "held", j.String() })
	first.kill(t)
	poll(t, 2*time.Minute, "n01 is removed", func() (bool, string) {
		a := user.run("", "node", "remove", "n01", "--yes")
		return a.code == 0, a.err
	})
	user.must("", "node", "resume", "n02")
	user.must("", "job", "release", lost)
	says(lost, "ready with 2@n02 and .")
	if got := s.job(lost).Attempts[1].FilesLost; !strings.Contains(got, "node n01 could not send them") {
		t.Errorf("got %q, want the loss told", got)
	}
	ends(lost)
}
