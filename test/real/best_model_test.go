//go:build real

package real

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/client"
)

// A script that keeps its best model and stops early is stopped three times, the last time with a move
// to another node. It ends at the step of an undisturbed run, with that run's model.
func TestBestModel(t *testing.T) {
	for _, framework := range []string{"lightning", "huggingface"} {
		t.Run(framework, func(t *testing.T) {
			c := trainingCluster(t)
			c.write("pace.py", read(t, "testdata/pace.py"))
			c.write("train.py", "import pace\n"+read(t, "testdata/best_"+framework+".py"))
			c.write(".gitignore", "undisturbed\n")
			c.write("undisturbed/train.py", sluiceLines.ReplaceAllString(read(t, "testdata/best_"+framework+".py"), ""))
			undisturbed := c.run("env", "-C", "undisturbed", "python", "train.py")
			want := printedWeights.FindStringSubmatch(undisturbed)
			if want == nil {
				t.Fatalf("the undisturbed run printed no weights:\n%s", undisturbed)
			}
			t.Logf("the best step, the last step and the weights are %.60s...", want[1])

			c.slowDown()
			id := c.runTraining("--", "python", "train.py")
			nodes := func() (all []string) {
				for _, a := range c.job(id).Attempts {
					all = append(all, client.Nodes(a)...)
				}
				return all
			}
			requeue := stop{name: "requeue", begin: func(c *cluster, _ string) func() {
				c.run("sluice", "job", "requeue", id)
				return func() {}
			}}
			move := stop{name: "move", begin: func(c *cluster, _ string) func() {
				drain.begin(c, nodes()[len(nodes())-1])
				return func() {}
			}}
			c.awaitSteps(id, 0, 4)
			c.play(id, []stop{requeue, requeue, move}, 1)
			c.finish(id, want[1])
			if got := nodes(); len(slices.Compact(slices.Clone(got))) < 2 {
				t.Errorf("the attempts ran on %s, want a move", strings.Join(got, ", "))
			}
		})
	}
}
