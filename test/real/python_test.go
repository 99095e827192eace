//go:build real

package real

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// checkout returns the absolute path of a file in the repository.
func checkout(t testing.TB, name string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("../..", name))
	check(t, err)
	return path
}

func read(t testing.TB, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	check(t, err)
	return string(text)
}

// withPackage lets the programs of a home import the Python package from the checkout.
func withPackage(h *home) *home {
	h.env = append(h.env, "PYTHONPATH="+checkout(h.t, "proto/python/src"), "PYTHONDONTWRITEBYTECODE=1")
	return h
}

func TestPythonPackage(t *testing.T) {
	h := withPackage(newHome(t, "lint"))
	source := checkout(t, "proto/python")
	h.work = source
	h.run("ruff", "check", "--no-cache", "src", "tests")
	h.run("ruff", "format", "--no-cache", "--diff", "src", "tests")
	h.run("ruff", "check", "--no-cache", "--config", "pyproject.toml", checkout(t, "test/real/testdata/every_step.py"),
		checkout(t, "examples/checkpoint"), checkout(t, "examples/client"))
	h.run("mypy", "--cache-dir", h.path("mypy"))
	t.Log(h.run("pytest", "-q", "-p", "no:cacheprovider"))
}

// pip installs the package from a git URL, and the installed client drives a real cluster.
func TestPythonClient(t *testing.T) {
	h := newHome(t, "lint")
	for _, dir := range []string{"proto/python", "examples/checkpoint"} {
		h.run("mkdir", "-p", filepath.Dir(dir))
		h.run("cp", "-a", checkout(t, dir), dir)
	}
	h.run("sh", "-c", "git init -q && git add . && git -c user.name=test -c user.email=test@example.org commit -qm package")
	h.run("pip", "install", "--quiet", "--no-index", "--no-build-isolation", "--disable-pip-version-check", "--target", h.path("site"),
		"git+file://"+h.work+"#subdirectory=proto/python")
	h.run("rm", "-r", "proto", "examples")
	h.env = append(h.env, "PYTHONPATH="+h.path("site"))
	read(t, h.path("site", "sluice", "py.typed"))

	c := startCluster(h, 2, 1)
	c.run("python", checkout(t, "test/real/testdata/use_client.py"))
}

// A copy of sluice_job.py from an earlier release still saves and resumes.
func TestReleasedHelper(t *testing.T) {
	c := startCluster(newHome(t, "lint"), 1, 1)
	id := c.submit(`{kind: Job, name: count, gang: {gpus: 1}, checkpoint: {dir: "checkpoints/{job}"}, run: {env: {COUNT_TO: "1000000"},
  command: [` + environment(t, "lint") + "/python, " + checkout(t, "test/real/testdata/released_sluice_job.py") + "]}}")
	c.awaitSteps(id, 0, 0)
	c.run("sluice", "job", "requeue", id)
	saved := c.awaitSteps(id, 1, 0).Attempts[0].GetCheckpoint().GetStep()
	if log := c.run("sluice", "job", "logs", id); saved == 0 || !strings.Contains(log, fmt.Sprintf("starts at step %d", saved)) {
		t.Errorf("the first attempt saved step %d, and the second says %q", saved, log)
	}
}

// Each framework is stopped after every step, and ends with the weights of an undisturbed run.
func TestStopAtEveryStep(t *testing.T) {
	withPackage(newHome(t, "torch")).run("python", checkout(t, "test/real/testdata/every_step.py"))
}
