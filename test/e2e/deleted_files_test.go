package e2e

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
)

// Both ranks write their shares of three saves. Once the test has seen those, rank 0 renames the saves and keeps two.
const rotatingJob = `for n in 1 2 3; do mkdir -p ck/tmp-$n; echo $n >ck/tmp-$n/share-$NODE_RANK; done
echo "rank $NODE_RANK has saved"
until [ -e go ]; do sleep 0.1; done
if [ $NODE_RANK = 0 ]; then for n in 1 2 3; do mv ck/tmp-$n ck/$n; done; rm -r ck/1; fi`

func TestDeletedFilesStayDeleted(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	c := lone(h)
	c.policy(h.pool())
	for _, node := range []string{"n1", "n2"} {
		c.agent(node, "1xRTX 3080")
		c.ready(node, time.Minute)
	}
	me := c.cli()
	me.dir = h.path("project")
	h.write("project/train.sh", rotatingJob)
	copied := func(source string) (files []string) {
		to := t.TempDir()
		me.must("", "job", "cp", source, to)
		fs.WalkDir(os.DirFS(to), ".", func(name string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() {
				files = append(files, name)
			}
			return err
		})
		return files
	}
	nextStepReads := func() []string {
		return strings.Fields(me.must("", "run", "--after", "train:./in", "--", "sh", "-c", "cd in; find ck -type f | sort"))
	}
	const setup = "mkdir -p .venv; touch .venv/pyvenv.cfg"
	me.must("", "run", "-d", "--name", "train", "--gpus", "2", "--per-node", "1", "--setup", setup, "sh", "train.sh")
	poll(t, time.Minute, "both ranks have saved", func() (bool, string) {
		log := me.run("", "job", "logs", "train").out
		return strings.Count(log, "has saved") == 2, log
	})
	me.must("", "job", "cp", h.write("go", ""), "train:")
	me.must("", "job", "wait", "train")

	saves := []string{"ck/2/share-0", "ck/2/share-1", "ck/3/share-0", "ck/3/share-1"}
	expect.Equal(t, "the next step's files", nextStepReads(), saves)
	expect.Equal(t, "a copy of the renamed directory", copied("train:ck/3"), []string{"3/share-0", "3/share-1"})
	expect.Equal(t, "a copy of the other node's file", copied("train:ck/3/share-1"), []string{"share-1"})
	expect.Equal(t, "a copy of all", copied("train:"), append(saves, "go", "train.sh"))
	expect.Equal(t, "a copy of the environment", copied("train:.venv"), []string{".venv/pyvenv.cfg"})

	listed := func(args ...string) []string {
		rows := strings.Fields(me.must("", append([]string{"job", "files", "list", "--no-headers", "--columns", "path", "train"}, args...)...))
		return slices.Sorted(slices.Values(rows))
	}
	// The other node's share of the deleted save takes room until the job's next start.
	expect.Equal(t, "the saves on both nodes", listed("ck"), []string{"ck/2/", "ck/2/", "ck/3/", "ck/3/", "ck/tmp-1/"})
	expect.Equal(t, "the renamed directory", listed("ck/3"), []string{"ck/3/share-0", "ck/3/share-1"})

	me.must("", "job", "files", "delete", "train", "ck/2")
	expect.Equal(t, "the saves after a deletion", listed("ck"), []string{"ck/3/", "ck/3/", "ck/tmp-1/"})
	expect.Equal(t, "the next step's files after a deletion", nextStepReads(), saves[2:])

	me.must("", "run", "--name", "alone", "--setup", setup, "true")
	expect.Equal(t, "a copy from one node", copied("alone:"), []string{"train.sh"})
}

func TestFilesThatOnlyTheStoreHasCanBeDeleted(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	c := lone(h)
	c.policy(h.pool())
	first := c.agent("n1", "1xRTX 3080")
	c.ready("n1", time.Minute)
	me := c.cli()
	me.dir = h.path("project")
	h.write("project/train.sh", "mkdir out; for name in epoch-1.pt epoch-2.pt best.pt; do echo $name >out/$name; done; echo key >token")
	me.must("", "run", "--name", "train", "sh", "train.sh")
	nextStepReads := func() []string {
		return strings.Fields(me.must("", "run", "--after", "train:./in", "--", "sh", "-c", "cd in; find . -type f ! -name '.*' | sort"))
	}
	nextStepReads() // A result goes to the store when a job needs it.
	first.kill(t)
	poll(t, 2*time.Minute, "n1 is removed", func() (bool, string) {
		a := me.run("", "node", "remove", "n1", "--yes")
		return a.code == 0, a.err
	})
	c.agent("n2", "1xRTX 3080")
	c.ready("n2", time.Minute)

	expect.Equal(t, "the answer", me.must("", "job", "files", "delete", "train", "token"), "deleted token on the store, 4 bytes")
	listed := strings.Fields(me.must("", "job", "files", "list", "--no-headers", "--columns", "path", "train", "out"))
	expect.Equal(t, "the list", slices.Sorted(slices.Values(listed)), []string{"out/best.pt", "out/epoch-1.pt", "out/epoch-2.pt"})
	me.must("", "job", "files", "delete", "train", "out/epoch-*.pt")
	expect.Equal(t, "the next step's files", nextStepReads(), []string{"./out/best.pt", "./train.sh"})
	if again := me.run("", "job", "files", "delete", "train", "token"); again.code == 0 {
		t.Errorf("got %q for a file that is gone, want an error", again.out)
	}
}
