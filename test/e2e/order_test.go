package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// A person orders: the site's draw is bounded and seen to fall, devices do what
// they are told, and all goes back to what pays when the orders end.
func TestOrdersByHand(t *testing.T) {
	t.Parallel() // it mostly waits
	d := startDemo(t, "--no-jobs", "--nodes", "2", "--gpus-per-node", "2", "--asics", "1", "--speed", "1")
	d.steady("0.03")
	d.settled(t, 0, 5)

	a := d.run("", "site", "curtail", "--to", "500W", "--for", "1h", "--within", "1m", "--reason", "the grid calls")
	if a.code != 0 || !strings.Contains(a.err, "of 500 W after") {
		t.Errorf("site curtail: exit code %d\n%s%s", a.code, a.out, a.err)
	}
	poll(t, 20*time.Second, "the draw stays below the bound", func() (bool, string) {
		s := d.status()
		return s.PowerW.Now <= 500, fmt.Sprintf("%+v", s.PowerW)
	})
	if a := d.run("", "site", "curtail", "--to", "1W", "--within", "1ms"); a.code != 1 || !strings.Contains(a.err, "still draws") {
		t.Errorf("idle devices draw more than a watt: exit code %d\n%s", a.code, a.err)
	}
	d.must("", "site", "resume")
	d.settled(t, 0, 5)

	uses := func(want map[string]string) {
		t.Helper()
		poll(t, time.Minute, fmt.Sprint(want), func() (bool, string) {
			for _, g := range d.gpus() {
				if use := want[g.ID]; use != "" && g.Use != use {
					return false, g.ID + " is " + g.Use
				}
			}
			return true, ""
		})
	}
	d.must("", "gpu", "park", "n01/0", "--reason", "its fan is changed")
	d.must("", "gpu", "mine", "n02")
	uses(map[string]string{"n01/0": "parked", "n01/1": "mining", "n02/0": "mining", "n02/1": "mining"})
	if x := d.must("", "explain", "gpu", "n01/0"); !strings.Contains(x, "its fan is changed") {
		t.Errorf("explain:\n%s", x)
	}
	// Jobs that pay far more than mining get only what nobody keeps from them.
	for i := range 4 {
		d.must(oneGPU(fmt.Sprintf("well-paid-%d", i), "2.00", 200_000), "job", "submit", "-")
	}
	uses(map[string]string{"n01/0": "parked", "n01/1": "training", "n02/0": "mining", "n02/1": "mining"})
	d.must("", "gpu", "pin", "n02/1")
	d.must("", "gpu", "resume", "n01/0", "n02")
	uses(map[string]string{"n01/0": "training", "n01/1": "training", "n02/0": "training", "n02/1": "mining"})
	d.must("", "gpu", "train", "n02/1") // in place of the pin
	uses(map[string]string{"n02/1": "training"})
	d.stop(t)
	d.noneLeft()
}
