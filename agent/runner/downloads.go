package runner

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
)

// downloadDirs are the folders of ~/.cache that lead to the tenant's cache. The rest is the job's own, because tools
// keep tokens there, and environments that they name after a project's path, which is the same in all jobs.
// Links, unlike variables, give way to a job's own HF_HOME or pip.conf.
var downloadDirs = []string{
	"pip", "uv", "pypoetry/artifacts", "pypoetry/cache", "torch/hub",
	"huggingface/hub", "huggingface/xet", "huggingface/datasets/downloads",
}

// modelDirs lead there too for a replica. Model servers keep weights, a model's code and compiled kernels in them, and a
// replica has no home that would keep these for its next start. Hugging Face's token lies elsewhere (cacheEnv).
var modelDirs = []string{"huggingface", "vllm", "sglang", "flashinfer", "llama.cpp"}

// sharedDirs lists the folders of the job's ~/.cache that are links.
func (v folderView) sharedDirs() []string {
	if !v.serves {
		return downloadDirs
	}
	return slices.DeleteFunc(slices.Concat(downloadDirs, modelDirs), func(dir string) bool { return strings.HasPrefix(dir, "huggingface/") })
}

const (
	condaDir = "conda"
	// uvMountedDir is uv's cache for the jobs that see their homes at one path.
	uvMountedDir = "uv-jobs"
)

// uvEnvironments are the folders of uv's cache that hold the environments of scripts. No setting moves them, and uv
// renames files between the other folders. So these are links back to the home of whichever job follows them.
var uvEnvironments = []string{"environments-v1", "environments-v2", "environments-v3"}

// cacheEnv leads tools to the cache. They must copy from it: through a hard link, one job's edit would reach all others.
func (v folderView) cacheEnv(home string) []string {
	if v.cache.Path == "" {
		return nil
	}
	env := []string{
		"HF_TOKEN_PATH=" + path.Join(home, ".huggingface", "token"),
		"CONDA_PKGS_DIRS=" + path.Join(v.cache.Path, condaDir),
		"CONDA_ALWAYS_COPY=true", "MAMBA_ALWAYS_COPY=true", "UV_LINK_MODE=copy",
	}
	if v.wholeCache {
		return append(env, "XDG_CACHE_HOME="+v.cache.Path, "POETRY_VIRTUALENVS_PATH="+path.Join(home, ".virtualenvs"))
	}
	return append(env, "XDG_CACHE_HOME="+path.Join(home, ".cache"))
}

// accountEnv keeps Poetry's environments apart for jobs that share an account's home on the node.
func (v folderView) accountEnv() []string {
	if v.home.Host == v.home.Path {
		return nil
	}
	return []string{"POETRY_VIRTUALENVS_PATH=" + path.Join(v.home.Path, ".cache/pypoetry/virtualenvs")}
}

// linkCache makes the links of sharedDirs. runDir is the home of a job without a folder. A job's own folder in a
// link's place stays. Errors are dropped, as tools then only download again.
func (v folderView) linkCache(account shim.Reach, runDir string) {
	if v.cache.Host == "" {
		return
	}
	if v.wholeCache {
		inDir(account, v.cache.Host, func(cache *os.Root) { cache.Mkdir(condaDir, 0o755) })
		if v.home.Host != "" {
			inDir(account, v.home.Host, func(home *os.Root) { relink(home, v.cache.Path, ".cache") })
		}
		return
	}
	mounted := v.home.Host != v.home.Path
	targets := map[string]string{}
	inDir(account, v.cache.Host, func(cache *os.Root) {
		cache.Mkdir(condaDir, 0o755)
		for _, dir := range v.sharedDirs() {
			target := dir
			if dir == "uv" && mounted {
				target = uvMountedDir
				for _, name := range uvEnvironments {
					relink(cache, path.Join(v.home.Path, ".cache", "uv-"+name), path.Join(target, name))
				}
			}
			if cache.MkdirAll(target, 0o755) == nil {
				targets[dir] = path.Join(v.cache.Path, target)
			}
		}
	})
	if v.home.Host == "" {
		linkRunCache(account, runDir, targets)
		return
	}
	inDir(account, v.home.Host, func(home *os.Root) {
		if target, _ := home.Readlink(".cache"); path.Base(target) == cachePart { // An earlier attempt shared all of it.
			home.Remove(".cache")
		}
		for dir, target := range targets { // The links are independent, so order does not matter.
			relink(home, target, path.Join(".cache", dir))
		}
		for _, name := range uvEnvironments {
			home.Mkdir(path.Join(".cache", "uv-"+name), 0o755)
		}
	})
}

// linkRunCache makes the links in a run's directory. That is still closed to the account, so the agent makes them.
func linkRunCache(account shim.Reach, runDir string, targets map[string]string) {
	home, err := os.OpenRoot(runDir)
	if err != nil {
		return
	}
	defer home.Close()
	for dir, target := range targets { // The links are independent, so order does not matter.
		link := path.Join(".cache", dir)
		relink(home, target, link)
		for name := link; account.Switch && name != "."; name = path.Dir(name) {
			home.Lchown(name, int(account.UID), int(account.GID))
		}
	}
}

// inDir calls use as an account, if that can open the directory.
func inDir(account shim.Reach, dir string, use func(*os.Root)) {
	f, err := account.Open(dir, unix.O_PATH|unix.O_DIRECTORY)
	if err != nil {
		return
	}
	defer f.Close()
	account.As(func() error {
		root, err := os.OpenRoot(shim.Via(f))
		if err != nil {
			return err
		}
		use(root)
		return root.Close()
	})
}

// relink makes a link, and replaces nothing but another link.
func relink(root *os.Root, target, name string) {
	if old, err := root.Readlink(name); err == nil && old != target {
		root.Remove(name)
	}
	root.MkdirAll(path.Dir(name), 0o755)
	root.Symlink(target, name)
}

// removeDownloads empties a folder of the cache. It keeps what linkCache has made, as tools fail at a link to nothing.
func removeDownloads(cache *os.Root, dir string) {
	entries, _ := fs.ReadDir(cache.FS(), dir) // What stays is measured again.
	for _, e := range entries {
		name := path.Join(dir, e.Name())
		linked := slices.ContainsFunc(downloadDirs, func(d string) bool { return strings.HasPrefix(d+"/", name+"/") })
		switch {
		case e.IsDir() && (linked || name == uvMountedDir || slices.Contains(modelDirs, name)):
			removeDownloads(cache, name)
		case e.Type() == fs.ModeSymlink && dir == uvMountedDir && slices.Contains(uvEnvironments, e.Name()):
		default:
			cache.RemoveAll(name)
		}
	}
}
