package runner

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"

	"golang.org/x/sys/unix"
)

// The profiles themselves: what each asks for beyond what every workload gets
// (its environment, no_new_privs, containment). A node applies what works on it
// and says what does not.
//
//	           pid, mount, ipc  capabilities  seccomp   landlock              /tmp      net
//	open       -                kept          -         -                     shared    shared
//	training   yes              none          training  signals, sockets      own *     shared
//	sealed     yes              none          strict    signals, sockets      own       loopback
//	strict     yes              none          strict    files, ports as well  own       shared
//
// * with an account of its own; under the agent's it would hide what the
// account may read anyway.
type profile struct {
	filter   string
	net      bool
	confined bool // files and ports
	private  bool // /tmp also under the agent's account
	files    int64
	locked   int64
	pids     int64
}

// unlimited stands for no limit of a resource.
const unlimited = -1

var profiles = map[workload.Profile]profile{
	// Pinned host memory is what CUDA and NCCL move data through: no limit of
	// locked memory makes sense for them.
	workload.ProfileOpen:     {files: 1 << 20, locked: unlimited, pids: workload.MaxProcesses},
	workload.ProfileTraining: {filter: shim.FilterTraining, files: 1 << 20, locked: unlimited, pids: workload.MaxProcesses},
	workload.ProfileSealed:   {filter: shim.FilterStrict, net: true, private: true, files: 1 << 16, locked: unlimited, pids: workload.MaxProcesses},
	workload.ProfileStrict:   {filter: shim.FilterStrict, confined: true, private: true, files: 1 << 14, locked: unlimited, pids: 1 << 12},
}

// readable is what a confined program needs of the system: libraries and its name
// service.
var readable = []string{"/bin", "/sbin", "/usr", "/lib", "/lib32", "/lib64", "/libx32", "/etc", "/opt", "/proc", "/sys",
	"/run/systemd/resolve", "/run/resolvconf", "/run/NetworkManager", "/run/nscd", "/var/lib/ca-certificates"}

// writable is what it may write besides its own directories. The device nodes
// are further bounded by their modes, by the mask, and by what NoCaps took.
var writable = []string{"/dev", "/tmp", "/var/tmp"}

// isolate turns a profile into what the shim applies here.
func (r *Runner) isolate(spec Spec, file shim.Spec, work string) (*shim.Isolation, error) {
	name := spec.Profile
	if name == "" {
		name = workload.ProfileTraining
	}
	p, ok := profiles[name]
	if !ok {
		return nil, workload.Errorf(workload.Invalid, "unknown isolation profile %q", name)
	}
	a := r.Available()
	if name == workload.ProfileOpen {
		nameless := file.Switch && spec.User == "" && spec.Tenant != "" // It gets mounts only for nameAccount.
		return &shim.Isolation{Profile: string(name), PIDs: a.PIDs && spec.SHA256 != "", Mounts: a.Mounts && nameless,
			Files: p.files, Locked: p.locked, Core: shim.Inherited}, nil
	}
	if p.net && !a.Net {
		return nil, workload.Errorf(workload.Unavailable, "profile %s needs a network namespace, which does not work on this node", name).Hint("%s", a.Note)
	}
	i := &shim.Isolation{Profile: string(name), PIDs: a.PIDs, Mounts: a.Mounts, IPC: a.IPC && a.Mounts, Net: p.net, NoCaps: a.NoCaps,
		Files: p.files, Locked: p.locked}
	if a.Seccomp {
		i.Seccomp = p.filter
	}
	i.Landlock = a.Landlock
	spec.Dir = file.Dir
	// A path that is kept shows through its mask.
	paths := slices.DeleteFunc(named(spec, p, file.Reach), func(path string) bool {
		target, _ := filepath.EvalSymlinks(path)
		return slices.Contains(spec.Access.Foreign, target)
	})
	if i.Mounts {
		i.Hide = slices.Clone(r.config.Hide)
		if p.private || file.Switch {
			i.Private = []string{"/tmp", "/var/tmp"}
		}
		i.Keep = slices.Concat(paths, spec.Keep, []string{work, spec.Checkpoints})
		i.Mask = nodesToMask(a, spec.Access.Foreign)
		i.Binds = spec.view.mounts()
		if len(i.Binds) == 0 { // The job sees them where they lie.
			for _, part := range spec.view.parts() {
				i.Keep = append(i.Keep, part.Host)
			}
		}
		if spec.isScript() {
			i.Front = slurmClients()
		}
	}
	if p.confined && a.Landlock > 0 {
		i.Read = slices.Concat(readable, spec.Access.Readable, paths, spec.Keep)
		for _, input := range spec.view.inputs {
			i.Read = append(i.Read, input.Path)
		}
		i.Write = slices.Concat(writable, []string{work, spec.Checkpoints, threadNames(file), spec.view.home.Path, spec.view.cache.Path})
		if !everybodys(spec.Dir) {
			i.Write = append(i.Write, spec.Dir)
		}
		i.Write = slices.DeleteFunc(i.Write, func(s string) bool { return s == "" })
		i.Listen = spec.Listen
	}
	i.Keep = slices.DeleteFunc(i.Keep, func(s string) bool { return s == "" })
	return i, nil
}

// nodesToMask returns the foreign nodes that no cgroup refuses. A mask is the last resort: no container runtime leaves
// a plain file in a GPU's place, and NCCL ends if NVML counts a GPU that it cannot open.
func nodesToMask(a shim.Available, foreign []string) []string {
	return slices.DeleteFunc(slices.Clone(foreign), func(node string) bool {
		info, err := os.Stat(node)
		return a.DeviceRules && err == nil && info.Mode()&fs.ModeCharDevice != 0
	})
}

// threadNames returns the part of /proc that a confined program may write. Since driver 570, CUDA fails
// unless it can write /proc/self/task/TID/comm. Landlock cannot name that file for future processes, so an
// account of its own gets /proc, where file modes close kernel settings and other accounts' processes.
// Under root's or the agent's account they would not, and only the first process gets its threads.
func threadNames(file shim.Spec) string {
	if file.Switch && file.UID != 0 {
		return "/proc"
	}
	return "/proc/self/task"
}

// slurmClients are the tools of a Slurm that this node had, or still has. A script's own
// come first on its PATH, until a login shell or a module sets that anew: then those
// would ask a cluster that knows nothing of the job.
func slurmClients() (files []string) {
	dirs := append(filepath.SplitList(os.Getenv("PATH")), "/usr/local/bin", "/usr/bin", "/opt/slurm/bin", "/usr/local/slurm/bin")
	for _, dir := range dirs {
		for _, tool := range slurm.Tools {
			// Behind a link of another name is a program that does more than this.
			file, err := filepath.EvalSymlinks(filepath.Join(dir, tool))
			if err == nil && filepath.Base(file) == tool && !slices.Contains(files, file) {
				files = append(files, file)
			}
		}
	}
	return files
}

// limits are what cgroups bound here, of what was asked for and of what every
// workload gets. What this node has no controller for is left out, as a profile's
// parts are; Lacks says so.
func (r *Runner) limits(spec Spec) (l shim.Limits) {
	a := r.Available()
	if a.MemoryLimit {
		l.Memory = spec.Memory
	}
	if a.CPULimit {
		l.CPUs = spec.CPUs
	}
	if a.PIDLimit {
		l.PIDs = cmp.Or(profiles[cmp.Or(spec.Profile, workload.ProfileTraining)].pids, workload.MaxProcesses)
	}
	if a.DeviceRules {
		l.Deny = spec.Access.Foreign
	}
	if a.TenantNetwork {
		l.Network = spec.Network
	}
	return l
}

// Lacks says which limits of a spec do not hold on this node; empty = all do.
func (r *Runner) Lacks(spec Spec) string {
	a := r.Available()
	var lack []string
	if spec.CPUs > 0 && !a.CPULimit {
		lack = append(lack, "processors")
	}
	if spec.Memory > 0 && !a.MemoryLimit {
		lack = append(lack, "memory")
	}
	if lack == nil {
		return ""
	}
	return "this node has no cgroup controller for " + strings.Join(lack, " and ") + ": no limit holds"
}

// named are the paths that a workload's own command line and environment name:
// what a person told it to use must be there. Nobody wrote the variables that
// every workload gets, such as HOME: they are not in spec.Env and open nothing, or a
// stranger's miner would read the wallets in the home of the agent's account.
func named(spec Spec, p profile, reach shim.Reach) []string {
	var paths []string
	add := func(text string) {
		for path := range strings.SplitSeq(text, ":") {
			if filepath.IsAbs(path) && !everybodys(path) {
				f, err := reach.Open(path, unix.O_PATH)
				if f.Close(); err == nil || errors.Is(err, fs.ErrPermission) {
					paths = append(paths, filepath.Clean(path))
				}
			}
		}
	}
	add(spec.Dir)
	for _, arg := range spec.Argv {
		add(arg)
		if _, value, ok := strings.Cut(arg, "="); ok {
			add(value)
		}
	}
	if p.confined && slices.ContainsFunc(spec.Env, travelled) {
		return paths
	}
	for _, kv := range spec.Env {
		_, value, _ := strings.Cut(kv, "=")
		add(value)
	}
	return paths
}

// travelled reports the variable that marks the environment of a submitter's
// shell, which sbatch sends along: XDG_CONFIG_HOME and its like stand in it
// without a person having thought of them.
func travelled(kv string) bool { return strings.HasPrefix(kv, slurm.VarPath+"=") }

// everybodys reports directories that hold what belongs to all. To name one, as
// TMPDIR=/tmp does, means a place in it and must not undo its hiding.
func everybodys(path string) bool {
	return slices.Contains([]string{"/", "/tmp", "/var/tmp", "/dev", "/root", "/home"}, filepath.Clean(path))
}

// Available is what of isolation works on this node. It waits until that has
// been tried out.
func (r *Runner) Available() shim.Available {
	<-r.surveyed
	return r.available
}

// Surveyed is closed once Available no longer waits.
func (r *Runner) Surveyed() <-chan struct{} { return r.surveyed }
