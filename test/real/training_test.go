//go:build real

package real

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

// trainingCluster has two nodes with a GPU each, and the frameworks.
func trainingCluster(t *testing.T) *cluster {
	h := withPackage(newHome(t, "torch"))
	h.env = append(h.env, "PACE="+h.path("pace"))
	return startCluster(h, 2, 1)
}

// useRecipe makes an example the working directory's train.py, slowed down until hurry is called.
func (c *cluster) useRecipe(name string) {
	c.write("pace.py", read(c.t, "testdata/pace.py"))
	c.write("train.py", "import pace\n"+c.run("sluice", "example", name))
	c.slowDown()
}

func (c *cluster) slowDown() { check(c.t, os.WriteFile(c.path("pace"), nil, 0o644)) }

func (c *cluster) hurry() { check(c.t, os.RemoveAll(c.path("pace"))) }

// jobEnv is what a job needs of the home's environment.
func (c *cluster) jobEnv() []string {
	return slices.DeleteFunc(slices.Clone(c.env), func(kv string) bool { return strings.HasPrefix(kv, "SLUICE_") })
}

// submitTraining runs a shell command on both nodes.
func (c *cluster) submitTraining(checkpointDir, command string) string {
	c.t.Helper()
	env := map[string]string{}
	for _, kv := range c.jobEnv() {
		name, value, _ := strings.Cut(kv, "=")
		env[name] = value
	}
	type fields = map[string]any
	document, err := json.Marshal(fields{
		"kind": "Job", "name": "train", "gang": fields{"gpus": 2, "perNode": 1}, "value": fields{"bid": "2 USD/GPU-h"},
		"run":        fields{"command": []string{"sh", "-c", "exec " + command}, "workdir": c.work, "env": env},
		"checkpoint": fields{"dir": checkpointDir, "grace": "3m"},
	})
	check(c.t, err)
	return c.submit(string(document))
}

// runTraining runs the working directory as a job, and returns its id.
func (c *cluster) runTraining(more ...string) string {
	c.t.Helper()
	args := []string{"run", "--grace", "3m", "--detach"}
	for _, kv := range c.jobEnv() {
		args = append(args, "--env", kv)
	}
	return c.run("sluice", append(args, more...)...)
}

// awaitSteps waits until an attempt after the given one has trained more than some steps.
func (c *cluster) awaitSteps(id string, afterAttempt int, steps int64) (job *sluicev1.Job) {
	c.t.Helper()
	c.until(fmt.Sprintf("job %s trains after attempt %d", id, afterAttempt), func() (bool, string) {
		job = c.job(id)
		if job.EndedMs != 0 {
			c.t.Fatalf("job %s has ended early:\n%s", id, c.describe(id))
		}
		n := len(job.Attempts)
		if n <= afterAttempt || job.Attempts[n-1].Phase != "running" {
			return false, job.String()
		}
		// A job that starts anew would end with the same weights, so the weights alone prove too little.
		var resumed int64
		for _, earlier := range job.Attempts[:n-1] {
			saved := earlier.GetCheckpoint().GetStep()
			resumed = max(resumed, saved)
			if step := job.Progress.GetStep(); earlier.Phase == "preempted" && step > 0 && step < saved {
				c.t.Fatalf("attempt %d is at step %d, want %d or later:\n%s", n, step, saved, c.describe(id))
			}
		}
		return job.Progress.GetStep() > resumed+steps, job.String()
	})
	return job
}

// describe is for the message of a failed test.
func (c *cluster) describe(id string) string {
	shown, _, _ := c.try("sluice", "job", "show", id)
	log, _, _ := c.try("sluice", "job", "logs", id)
	log = printedWeights.ReplaceAllString(log, "weights")
	return shown + "\n" + log[max(len(log)-5000, 0):]
}

var (
	printedWeights = regexp.MustCompile(`weights (\[.*?\])`)
	sluiceLines    = regexp.MustCompile(`(?m)^.*sluice\.(huggingface|lightning).*\n`)
)

// undisturbedWeights trains train.py in two processes without Sluice. A Trainer's script runs
// without its two lines.
func (c *cluster) undisturbedWeights(args ...string) string {
	c.t.Helper()
	c.write("undisturbed/train.py", sluiceLines.ReplaceAllString(strings.TrimPrefix(read(c.t, c.work+"/train.py"), "import pace\n"), ""))
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(c.t, err)
	port := listener.Addr().(*net.TCPAddr).Port
	check(c.t, listener.Close())

	var ranks sync.WaitGroup
	var outputs [2]string
	for rank := range outputs {
		ranks.Go(func() {
			command := strings.Fields(fmt.Sprintf("-C undisturbed RANK=%d NODE_RANK=%[1]d GROUP_RANK=%[1]d LOCAL_RANK=0 LOCAL_WORLD_SIZE=1 "+
				"WORLD_SIZE=2 NNODES=2 MASTER_ADDR=127.0.0.1 MASTER_PORT=%d python train.py", rank, port))
			stdout, stderr, _ := c.try("env", append(command, args...)...)
			outputs[rank] = stdout + stderr
		})
	}
	ranks.Wait()
	found := printedWeights.FindStringSubmatch(outputs[0])
	if found == nil {
		c.t.Fatalf("the undisturbed run printed no weights:\n%s\n%s", outputs[0], outputs[1])
	}
	return found[1]
}

// finish lets a training end, and compares its weights bit for bit: Python prints floats exactly.
func (c *cluster) finish(id, want string) {
	c.t.Helper()
	c.hurry()
	c.until("the job ends", func() (bool, string) {
		job := c.job(id)
		return job.EndedMs != 0, job.String()
	})
	found := printedWeights.FindAllStringSubmatch(c.run("sluice", "job", "logs", id), -1)
	if phase := c.job(id).Phase; phase != "succeeded" || len(found) == 0 {
		c.t.Fatalf("phase = %s, want succeeded with weights:\n%s", phase, c.describe(id))
	}
	for _, got := range found {
		if got[1] != want {
			c.t.Errorf("weights = %.200s, want %.200s", got[1], want)
		}
	}
}

// A researcher adds two lines to a Hugging Face script, types one command, and gets the same
// weights after three preemptions.
func TestHuggingFaceErrand(t *testing.T) {
	c := trainingCluster(t)
	c.useRecipe("train_huggingface.py")
	if got := len(sluiceLines.FindAllString(read(t, c.work+"/train.py"), -1)); got != 2 {
		t.Errorf("the recipe adds %d lines, want 2", got)
	}
	want := c.undisturbedWeights()
	id := c.runTraining("--gpus", "2", "--", "torchrun", "train.py")
	c.play(id, []stop{outbid, outbid, outbid}, 1)
	c.finish(id, want)
}
