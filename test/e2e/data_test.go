package e2e

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
)

func TestDataSetsBelongToTheirTenant(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	c := trio(h)
	c.policy(h.pool())
	c.agent("n1", "1xRTX 3080")
	c.ready("n1", time.Minute)
	h.write("project/notes", "")
	h.write("set/words", "first")
	h.write("large/words", strings.Repeat("x", 2<<20))
	me := c.cli()
	me.dir = h.path("project")
	me.must("{kind: Tenant, name: blue, limits: {data: 1MiB}}", "policy", "apply", "--yes", "-f", "-")
	first := strings.Fields(me.must("", "data", "upload", "texts", "../set"))[0]
	h.write("set/words", "second")
	if got := me.run("", "data", "upload", "texts", "../set"); got.code != 0 || !strings.Contains(got.err, "replaces "+first) {
		t.Errorf("the second upload: got %+v, want a note that it replaces %s", got, first)
	}
	for set, want := range map[string]string{first: "first", "texts": "second"} {
		log := me.must("", "run", "--data", set, "sh", "-c", "cat $SLUICE_INPUTS/texts/words")
		if got := log[strings.LastIndex(log, "\n")+1:]; got != want { // A node without mounts says so first.
			t.Errorf("--data %s: got %q, want %q", set, got, want)
		}
	}

	poll(t, 2*time.Minute, "a drain names the results on the node", func() (bool, string) {
		said := me.run("", "node", "drain", "n1").err
		return strings.Contains(said, "only n1 has the results of 2 jobs"), said
	})
	me.must("", "node", "resume", "n1")

	bob := me
	bob.env = slices.Concat(me.env, []string{"XDG_CONFIG_HOME=" + h.path("bob"), "SLUICE_ADDR=", "SLUICE_CACERT=", "SLUICE_TOKEN=", "SLUICE_TOKEN_FILE="})
	bob.must("", strings.Fields(me.must("", "token", "person", "bob", "--role", "submitter", "--tenant", "blue", "--bind", "--invite"))[1:]...)
	for command, want := range map[string]string{
		"run --data " + first + " true":             "--data: tenant blue has no data set",
		"run --after 1 true":                        "--after: there is no job 1",
		"run --gpus 0 true":                         "no job without a GPU",
		"data upload texts ../set --tenant default": "tenant",
		"data delete texts --yes --tenant default":  "tenant",
		"data undelete texts --tenant default":      "tenant",
		"data undelete texts":                       "has deleted no data set",
		"data verify texts":                         "there is no data set",
		"data verify --tenant bleu":                 "has no data set",
		"data download texts got --tenant default":  "tenant",
		"data save mine 1:":                         "there is no job 1",
		"data delete texts@ --yes":                  "names no version",
		"data upload large ../large":                "exceed its share",
		"data upload empty .":                       "holds no data",
		"data upload absent nowhere":                "nowhere: no such file",
	} {
		if got := bob.run("", strings.Fields(command)...); got.code == 0 || !strings.Contains(got.err, want) {
			t.Errorf("%s: got %+v, want a refusal with %q", command, got, want)
		}
	}
	if got := bob.must("", "data", "list"); strings.Contains(got, "texts") {
		t.Errorf("got the list %q, want no set of another tenant", got)
	}
	me.must("{kind: Tenant, name: blue, limits: {disk: 1MiB}}", "policy", "apply", "--yes", "-f", "-")
	bob.must("", "data", "upload", "large", "../large")
	bob.must("", "data", "download", "large", "../got")
	if got := bob.run("", "run", "-d", "--data", "large", "true"); !strings.Contains(got.err, "limits.disk") {
		t.Errorf("a set beyond limits.disk: got %+v, want a refusal", got)
	}
	me.must("", "data", "delete", first, "--yes")
	if got := me.must("", "data", "list"); strings.Contains(got, "older") || !strings.Contains(got, "newest") {
		t.Errorf("got the list %q, want only the newest version", got)
	}
	me.must("", "data", "undelete", first)
	before := me.must("", "data", "list", "--tenant", "default")
	me.must("", "data", "delete", "texts", "--yes")
	mine, his := me.must("", "data", "list", "--deleted"), bob.must("", "data", "list", "--deleted")
	if strings.Count(mine, "texts") != 2 || strings.Contains(his, "texts") {
		t.Errorf("got the deleted versions %q, and %q for another tenant, want two and none", mine, his)
	}
	me.must("", "data", "undelete", "texts")
	expect.Equal(t, "the list after an undeletion", me.must("", "data", "list", "--tenant", "default"), before)
	expect.Equal(t, "verified copies", strings.Count(me.must("", "data", "verify", "texts"), "texts"), 3)
}

func TestPythonSharesTheLoginAndTheVersions(t *testing.T) {
	testenv.NeedPrograms(t, "python3")
	t.Parallel()
	h := newHome(t)
	admin := lone(h).cli()
	ann := admin
	ann.dir = filepath.Dir(h.write("laptop/notes", ""))
	unset := []string{"SLUICE_ADDR=", "SLUICE_CACERT=", "SLUICE_TOKEN=", "SLUICE_TOKEN_FILE="}
	ann.env = slices.Concat(admin.env, unset, pythonPackage(t), []string{"XDG_CONFIG_HOME=" + h.path("ann")})
	ann.must("", strings.Fields(admin.must("", "token", "person", "ann", "--role", "submitter", "--bind", "--invite"))[1:]...)
	python := ann
	python.program = "python3"
	versions := strings.Fields(python.must("", examplesDir(t)+"/../test/e2e/testdata/awkward_folders.py"))
	for _, got := range versions {
		name, _, _ := strings.Cut(got, "@")
		expect.Equal(t, "Python's version", got, ann.must("", "data", "upload", name, name, "-o", "name"))
	}
	earlier := []string{"names@53b591e063b5", "links@30bbb40a69b7"}
	expect.Equal(t, "the versions that earlier clients give", []string{versions[0], versions[2]}, earlier)
}

func TestATakeOverNeedsAnEarlierPrefix(t *testing.T) {
	t.Parallel()
	a := lone(newHome(t)).cli().run("", "data", "take-over", "--yes")
	if want := "there is nothing to take over"; a.code == 0 || !strings.Contains(a.err, want) {
		t.Errorf("got exit code %d and %q, want a refusal with %q", a.code, a.err, want)
	}
}
