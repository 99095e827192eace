package runner

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// folderView says where a job sees its folder and its tenant's cache. Parts that it lacks are zero.
type folderView struct {
	work, home, cache workload.Mount
	inputs            []workload.Mount
	inputsDir         string
	layers            []shim.Layer
	notice            string // It is a line for the job's log.
	serves            bool   // The job is a serving replica.
	wholeCache        bool
}

// viewFolders readies a job's cache, and chooses the paths. Programs store absolute paths, such as that of a
// best model, so these are the same on every node. Only a job without mounts of its own sees the node's paths.
func (r *Runner) viewFolders(spec Spec) (v folderView, err error) {
	if spec.Folder == "" && !spec.Cache && len(spec.Inputs) == 0 {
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
		v.cache, v.serves = part(dir, cachePart), spec.Serve != nil
		v.wholeCache = spec.WholeCache
	}
	err = r.viewInputs(&v, spec, mounted)
	return v, err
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
	return slices.DeleteFunc(append([]workload.Mount{v.work, v.home, v.cache}, v.inputs...), func(m workload.Mount) bool { return m.Host == "" })
}

// mounts lists the parts that the job sees at another path than the node.
func (v folderView) mounts() []workload.Mount {
	return slices.DeleteFunc(v.parts(), func(m workload.Mount) bool { return m.Host == m.Path })
}
