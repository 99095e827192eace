package e2e

import (
	"flag"
	"testing"
	"time"
)

var handOvers = flag.Int("handovers", 3, "hand-overs from mining to training that TestHandOver measures")

// Four devices of one node that mine, each with a real miner, go to a job: from
// the committed decision over the end of the last miner and the devices told to
// be free to the first rank's process, as the log has it.
func TestHandOver(t *testing.T) {
	t.Parallel()
	d := startDemo(t, "--no-jobs", "--nodes", "1", "--gpus-per-node", "4", "--asics", "0", "--speed", "60")
	d.steady("0.03")
	var took []time.Duration
	for range *handOvers {
		d.settled(t, 0, 4)
		id := d.must("kind: Job\nname: quick\ntenant: research\ngang: {gpus: 4, perNode: 4}\nrun: {command: [sleep, \"0.3\"]}\nvalue: {bid: 2 USD/GPU-h}\n", "job", "submit", "-")
		if a := d.run("", "job", "wait", id); a.code != 0 {
			t.Fatalf("the job ends with %d: %s%s", a.code, a.out, a.err)
		}
		var j struct {
			Attempts []struct {
				Created int64 `json:"created_ms"`
				Started int64 `json:"started_ms"`
			}
		}
		d.json(&j, "job", "show", id)
		if len(j.Attempts) != 1 || j.Attempts[0].Started <= j.Attempts[0].Created {
			t.Fatalf("job %+v", j)
		}
		took = append(took, time.Duration(j.Attempts[0].Started-j.Attempts[0].Created)*time.Millisecond/60)
	}
	figure(t, "hand-over of 4 devices of one node, mining to training, from the decision to the first rank: %s", spreadOf(took))
	d.stop(t)
	d.noneLeft()
}
