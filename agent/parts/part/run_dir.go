package part

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// RunDir finds the newest run of an attempt, or of the newest attempt when it
// is 0.
func (n *Node) RunDir(job uint64, attempt int32) (string, bool) {
	root := filepath.Dir(n.Runner.Dir("x"))
	entries, err := os.ReadDir(root)
	if err != nil {
		return "", false
	}
	best, bestAttempt, bestStart := "", -1, -1
	for _, e := range entries {
		j, at, st, ok := parseRun(e.Name())
		if !ok || j != job || (attempt != 0 && at != int(attempt)) {
			continue
		}
		if at > bestAttempt || (at == bestAttempt && st > bestStart) {
			best, bestAttempt, bestStart = e.Name(), at, st
		}
	}
	return filepath.Join(root, best), best != ""
}

// parseRun reads the id of a training run, "j7-a1-s3".
func parseRun(name string) (job uint64, attempt, start int, ok bool) {
	f := strings.Split(name, "-")
	if len(f) != 3 || len(f[0]) < 2 || len(f[1]) < 2 || len(f[2]) < 2 || f[0][0] != 'j' || f[1][0] != 'a' || f[2][0] != 's' {
		return 0, 0, 0, false
	}
	job, err := strconv.ParseUint(f[0][1:], 10, 64)
	if err != nil {
		return 0, 0, 0, false
	}
	if attempt, err = strconv.Atoi(f[1][1:]); err != nil {
		return 0, 0, 0, false
	}
	start, err = strconv.Atoi(f[2][1:])
	return job, attempt, start, err == nil
}

// LiveRun returns the id of an attempt's run on this node.
func (n *Node) LiveRun(job uint64, attempt int32) (string, error) {
	dir, ok := n.RunDir(job, attempt)
	if !ok {
		return "", workload.Errorf(workload.Conflict, "job %d does not run on this node yet", job)
	}
	if _, err := os.Stat(filepath.Join(dir, shim.ExitFile)); err == nil {
		return "", workload.Errorf(workload.Conflict, "job %d has ended on this node", job)
	}
	return filepath.Base(dir), n.RefuseVisit(dir)
}

// RefuseVisit keeps commands and signals away from a replica that lends the node.
func (n *Node) RefuseVisit(dir string) error {
	var spec shim.Spec
	if shim.ReadJSON(dir, shim.SpecFile, &spec) != nil {
		return nil // Without a spec there is no shim to visit.
	}
	if m, err := DecodeMeta(spec.Meta); err == nil && Lends(m.Run) {
		return workload.Errorf(workload.Denied, "job %d lends its node, so exec and signals are not supported", m.Run.Train.Job).Hint("use the tools of Kubernetes or Slurm instead")
	}
	return nil
}

// RunInJob runs a short command of Sluice's own inside a job and returns its output.
func (n *Node) RunInJob(id string, argv []string) (out, errOut string, err error) {
	null, err := os.Open(os.DevNull)
	if err != nil {
		return "", "", err
	}
	defer null.Close()
	var said [2]bytes.Buffer
	var read, write [2]*os.File
	for i := range said {
		if read[i], write[i], err = os.Pipe(); err != nil {
			return "", "", err
		}
		defer read[i].Close()
		defer write[i].Close()
	}
	v, err := n.Runner.Exec(id, shim.Command{Argv: argv}, true, null, write[0], write[1])
	if err != nil {
		return "", "", err
	}
	defer v.Close()
	write[0].Close()
	write[1].Close()
	for i := range said {
		read[i].SetReadDeadline(time.Now().Add(keeperTimeout))
		if _, err := io.Copy(&said[i], io.LimitReader(read[i], 4096)); err != nil {
			return "", "", workload.Errorf(workload.Unavailable, "the job's coordinating process does not answer")
		}
	}
	return strings.TrimSpace(said[0].String()), strings.TrimSpace(said[1].String()), nil
}

// keeperTimeout is how long a keeper may take to answer.
const keeperTimeout = 15 * time.Second
