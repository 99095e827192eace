package e2e

import (
	"bytes"
	"encoding/base64"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// secretJob tells how long its secrets are, and waits to be cancelled.
const secretJob = `kind: Job
name: train
gang: {gpus: 1}
run:
  command: [sh, -c, "echo ${#HF_TOKEN} ${#KEY} $(wc -c < $SLUICE_SECRETS/hf-token); sleep 300"]
  secrets: [hf-token, KEY=hf-token]
  secretFiles: [hf-token]
value: {bid: 2 USD/GPU-h}
`

// A job gets a secret, and whatever the cluster leaves behind does not have it: files of the
// server and the node, logs, backups and answers.
func TestSecretsAreNowhere(t *testing.T) {
	t.Parallel()
	const canary = "hf_canary-5d1c77"
	h := newHome(t)
	c := lone(h)
	c.policy(h.pool())
	c.agent("n1", "1xRTX 3080")
	c.ready("n1", time.Minute)
	me := c.cli()
	answers := []string{
		me.must(canary+"\n", "secret", "set", "hf-token"), me.must("", "secret", "list"), me.must("", "secret", "list", "-o", "json"),
	}
	if a := me.run("", "secret", "set", "hf-token", canary); a.code == 0 {
		t.Error("a value on the command line is taken")
	} else {
		answers = append(answers, a.out, a.err)
	}
	id := c.submit(secretJob)
	poll(t, time.Minute, "the job has its secrets", func() (bool, string) {
		a := me.run("", "job", "logs", id)
		return strings.Contains(a.out, "16 16 16"), a.out + a.err + me.run("", "job", "show", id).out
	})
	for _, args := range [][]string{{"job", "show", id}, {"job", "show", id, "-o", "json"}, {"explain", "job", id}, {"job", "list", "-o", "json"}, {"job", "logs", id}, {"policy", "get"}, {"token", "list"},
		{"secret", "rotate"}, {"cluster", "snapshot", "save", h.path("backup")}} {
		answers = append(answers, me.must("", args...))
	}
	look := func(where string, data []byte) {
		t.Helper()
		for _, form := range [][]byte{[]byte(canary), []byte(base64.StdEncoding.EncodeToString([]byte(canary)))[:18]} {
			if bytes.Contains(data, form) {
				t.Errorf("%s holds the secret", where)
			}
		}
	}
	search := func() (n int) {
		t.Helper()
		err := filepath.WalkDir(h.dir, func(file string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() || file == h.exe {
				return nil //nolint:nilerr // gone since
			}
			if data, err := os.ReadFile(file); err == nil {
				n++
				look(file, data)
			}
			return nil
		})
		if err != nil {
			t.Error(err)
		}
		return n
	}
	for _, p := range h.left() {
		look("a command line", []byte(strings.Join(p.args, " ")))
	}
	search()
	me.must("", "job", "cancel", id)
	poll(t, time.Minute, "the job is over", func() (bool, string) {
		j := c.job(id)
		return workload.Phase(j.Phase).Final(), j.Phase
	})
	if n := search(); n < 20 {
		t.Errorf("only %d files were searched", n)
	} else {
		figure(t, "secret: in 0 of %d files that servers, nodes and backups left", n)
	}
	look("an answer", []byte(strings.Join(answers, "\n")))

	me.must("", "secret", "delete", "hf-token")
	if a := me.run(secretJob, "job", "submit", "-"); a.code == 0 || (!strings.Contains(a.err, "run.secrets[0]") && !strings.Contains(a.err, "hf-token")) {
		t.Errorf("a job that names no secret: %+v", a)
	}
}
