package runner

import (
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// folderView says where a job sees its folder and its tenant's cache. Parts that it lacks are zero.
type folderView struct {
	work, home, cache workload.Mount
}

// viewFolders readies a job's cache, and chooses the paths. Programs store absolute paths, such as that of a
// best model, so these are the same on every node. Only a job without mounts of its own sees the node's paths.
func (r *Runner) viewFolders(spec Spec) (v folderView, err error) {
	if spec.Folder == "" && !spec.Cache {
		return v, nil
	}
	account, err := r.accountOf(spec)
	if err != nil {
		return v, err
	}
	mounted := spec.Image != "" || (spec.Profile != workload.ProfileOpen && r.Available().Mounts && hasMountPoint(account.Switch))
	part := func(dir, name string) workload.Mount {
		if mounted {
			return workload.Mount{Host: filepath.Join(dir, name), Path: filepath.Join(workload.JobDir, name)}
		}
		return workload.Mount{Host: filepath.Join(dir, name), Path: filepath.Join(dir, name)}
	}
	if spec.Folder != "" {
		v.work, v.home = part(spec.Folder, workPart), part(spec.Folder, homePart)
	}
	if spec.Cache {
		dir, err := r.openCache(spec)
		if err != nil {
			return v, err
		}
		v.cache = part(dir, cachePart)
	}
	return v, nil
}

// hasMountPoint reports whether the node has the empty directory over which jobs get their folders. A
// job with an account of its own has a private /var/tmp, in which the guard makes it.
func hasMountPoint(ownAccount bool) bool {
	if ownAccount {
		return exists(filepath.Dir(workload.JobDir))
	}
	os.Mkdir(workload.JobDir, 0o755) // It may exist.
	info, err := os.Lstat(workload.JobDir)
	return err == nil && info.IsDir()
}

func (v folderView) parts() []workload.Mount {
	return slices.DeleteFunc([]workload.Mount{v.work, v.home, v.cache}, func(m workload.Mount) bool { return m.Host == "" })
}

// mounts lists the parts that the job sees at another path than the node.
func (v folderView) mounts() []workload.Mount {
	return slices.DeleteFunc(v.parts(), func(m workload.Mount) bool { return m.Host == m.Path })
}

// cacheEnv leads pip, uv, PyTorch and Hugging Face to the cache. A person's token must not land there.
func (v folderView) cacheEnv(home string) []string {
	if v.cache.Path == "" {
		return nil
	}
	return []string{"XDG_CACHE_HOME=" + v.cache.Path, "HF_TOKEN_PATH=" + filepath.Join(home, ".huggingface", "token")}
}

// linkCache makes ~/.cache lead to the cache, for programs that read no variable. A job's own folder of that name stays.
func (v folderView) linkCache(account shim.Reach) {
	if v.home.Host == "" || v.cache.Host == "" {
		return
	}
	home, err := account.Open(v.home.Host, unix.O_PATH|unix.O_DIRECTORY)
	if err != nil {
		return
	}
	defer home.Close()
	account.As(func() error { // Without the link, such programs only download again.
		link := filepath.Join(shim.Via(home), ".cache")
		if _, err := os.Readlink(link); err == nil {
			os.Remove(link)
		}
		return os.Symlink(v.cache.Path, link)
	})
}
