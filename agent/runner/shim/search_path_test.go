//go:build linux

package shim

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// envs is a folder with Python environments. Nobody may enter its subfolders home and other, whose owner is not root.
type envs struct{ dir, owner string }

func newEnvs(t *testing.T) envs {
	const nobody = 65534
	uid := cmp.Or(os.Geteuid(), nobody)
	owner, err := user.LookupId(strconv.Itoa(uid))
	expect.NoError(t, err)
	dir := resolved(t.TempDir())
	for _, env := range []string{"home/venv", "other", "open", "no-python", "broken", "uv", "deep/er/uv"} {
		expect.NoError(t, os.MkdirAll(filepath.Join(dir, env, "bin"), 0o755))
	}
	for link, target := range map[string]string{"open/bin/python3": "/bin/sh", "broken/bin/python3": "/no/python", "alias": "deep/er/uv",
		"uv/bin/python3": "python", "uv/bin/python": dir + "/home/venv/bin/python3", "deep/er/uv/bin/python3": "../../../../home/venv/bin/python3"} {
		expect.NoError(t, os.Symlink(target, filepath.Join(dir, link)))
	}
	for _, closed := range []string{dir + "/home", dir + "/other"} {
		expect.NoError(t, errors.Join(os.Chown(closed, uid, -1), os.Chmod(closed, 0)))
		t.Cleanup(func() { os.Chmod(closed, 0o700) })
	}
	return envs{dir, owner.Username}
}

// job is Ann's, and has an environment at the head of its PATH.
func (e envs) job(env string, more ...string) Spec {
	s := Spec{Tenant: "lab", Submitter: workload.Submitter{Name: "ann"}}
	s.Switch = true
	s.Env = append([]string{"PATH=" + e.dir + "/" + env + "/bin/:/bin", workload.VarPythonEnv + "=" + e.dir + "/" + env}, more...)
	return s
}

// ask calls f without root's power over modes. In the answer, @ stands for the folder and OWNER for its owner.
func (e envs) ask(t *testing.T, f func() string) (answer string) {
	expect.NoError(t, Reach{Switch: os.Geteuid() == 0}.As(func() error {
		answer = f()
		return nil
	}))
	answer = strings.ReplaceAll(answer, e.dir, "@")
	return strings.NewReplacer("If "+e.owner, "If OWNER", "="+e.owner, "=OWNER", "user "+e.owner, "user OWNER").Replace(answer)
}

const mapAnn = "If OWNER is your own Linux user, an admin can let you run it as that user with `sluice run --as-me`: " +
	"`sluice policy set Tenant/lab 'users[name=ann].account=OWNER'`"

func TestAnUnusablePythonEnvIsExplainedWithWhatHelps(t *testing.T) {
	e := newEnvs(t)
	script := []string{slurm.VarScript + "=#!/bin/sh", "SLURM_JOB_USER=bob"}
	with := func(s Spec, change func(*Spec)) Spec {
		change(&s)
		return s
	}
	home := e.job("home/venv")
	const lead = "The job cannot use your Python environment "
	const closed = lead + "@/home/venv, because its Linux user may not enter @/home. "
	const missing = lead + "@/laptop, because this node does not have that folder. "
	const mapBob = "If OWNER is your own Linux user, an admin can let you run batch jobs as that user: " +
		"`sluice policy set Tenant/lab 'users[name=bob].account=OWNER'`"
	for name, c := range map[string]struct {
		job  Spec
		want string
	}{
		"an open one":                {e.job("open"), ""},
		"one without Python":         {e.job("no-python"), ""},
		"none":                       {Spec{Env: []string{"PATH=bin"}}, ""},
		"a PATH without it":          {e.job("laptop", "PATH=/bin"), ""},
		"a script's PATH without it": {e.job("laptop", slurm.VarPath+"=/bin"), ""},
		"a container":                {e.job("laptop", slurm.VarContainer+"={}"), ""},
		"a missing one":              {e.job("laptop"), missing + setupAdvice},
		"a setup command": {with(e.job("laptop"), func(s *Spec) { s.HasSetup = true }),
			missing + "It has only the packages of the node and of its setup command."},
		"a missing one of a script": {e.job("laptop", script...),
			missing + "Create the environment in a directory that the nodes share, and that the job's Linux user may enter."},
		"a broken link":        {e.job("broken"), lead + "@/broken, because its python3 is a broken link to /no/python on this node. " + setupAdvice},
		"a closed home":        {home, closed + mapAnn},
		"links into that home": {e.job("uv"), lead + "@/uv, because its Linux user may not enter @/home. " + mapAnn},
		"a link behind a link": {e.job("alias"), lead + "@/alias, because its Linux user may not enter @/home. " + mapAnn},
		"a mapped owner": {with(home, func(s *Spec) { s.Submitter.Account = e.owner }),
			closed + "Run it as your Linux user OWNER: `sluice run --as-me -- COMMAND`"},
		"a mapped stranger":      {with(home, func(s *Spec) { s.Submitter.Account = "no-such-user" }), closed + setupAdvice},
		"a script":               {e.job("home/venv", script...), closed + mapBob},
		"a mapped user's script": {with(e.job("home/venv", script...), func(s *Spec) { s.Submitter.Account = e.owner }), closed + mapBob},
		"root's job":             {with(home, func(s *Spec) { s.Submitter.Name = "root" }), closed + setupAdvice},
		"an unknown submitter":   {with(home, func(s *Spec) { s.Submitter.Name = "" }), closed + setupAdvice},
		"the agent's account":    {with(home, func(s *Spec) { s.Switch = false }), closed + setupAdvice},
	} {
		expect.Equal(t, name, e.ask(t, c.job.pythonEnvProblem), c.want)
	}
	expect.Equal(t, "the advice for a folder of root", home.adviseAccount("/"), "")
	expect.Equal(t, "the advice for a folder that has gone", home.adviseAccount(e.dir+"/gone"), "")
}

func TestAProgramThatIsNotFoundNamesTheLikelyCause(t *testing.T) {
	e := newEnvs(t)
	notFound := exec.ErrNotFound.Error()
	const denied = "permission denied"
	const envClosed = ". The job cannot use your Python environment @/home/venv, because its Linux user may not enter @/home. " + mapAnn
	const otherClosed = ". Its Linux user may not enter @/other to look for @/other/bin/train. " + mapAnn
	for name, c := range map[string]struct {
		job     Spec
		program string
		err     error
		want    string
	}{
		"a search of a closed environment":  {e.job("home/venv"), "train", exec.ErrNotFound, notFound + envClosed},
		"a path into it":                    {e.job("home/venv"), e.dir + "/home/venv/bin/train", fs.ErrPermission, denied + envClosed},
		"a path into another closed folder": {e.job("home/venv"), e.dir + "/other/bin/train", fs.ErrPermission, denied + otherClosed},
		"a search of that folder":           {e.job("open", "PATH=/bin:"+e.dir+"/other/bin"), "train", exec.ErrNotFound, notFound + otherClosed},
		"a search of open folders":          {e.job("open"), "train", exec.ErrNotFound, notFound},
		"another error":                     {e.job("home/venv"), e.dir + "/home/venv/bin/train", unix.ENOEXEC, unix.ENOEXEC.Error()},
	} {
		c.job.Argv = []string{c.program}
		expect.Equal(t, name, e.ask(t, func() string { return c.job.explainSearch(c.err).Error() }), c.want)
	}
}

func TestAGroupEntersAFolderOnlyIfItsModeSaysSo(t *testing.T) {
	const stranger = 12345
	for _, c := range []struct {
		uid, gid uint32
		mode     fs.FileMode
		want     bool
	}{{0, stranger, 0o700, true}, {stranger, 0, 0o750, true}, {stranger, 0, 0o740, false}, {stranger, stranger, 0o750, false}} {
		folder, err := fstest.MapFS{"home": {Mode: fs.ModeDir | c.mode, Sys: &syscall.Stat_t{Uid: c.uid, Gid: c.gid}}}.Stat("home")
		expect.NoError(t, err)
		expect.Equal(t, fmt.Sprintf("user 0 of group 0 in %+v", c), mayEnter("root", folder), c.want)
	}
}

func TestASearchTakesTheFirstExecutableFileOfAnAbsoluteFolder(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	for name, mode := range map[string]fs.FileMode{"relative/train": 0o755, "text/train": 0o644, "folder/train/x": 0o755, "bin/train": 0o755} {
		expect.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, nil, mode)))
	}
	got, err := lookPath("train", dir, []string{strings.ReplaceAll("PATH=relative:@/none:@/text:@/folder:@/bin", "@", dir)})
	expect.NoError(t, err)
	expect.Equal(t, "the program", got, dir+"/bin/train")
}
