package agent

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
	"github.com/sluice-project/sluice/workload/training"
)

func (w *worker) compileTraining(spec *runner.Spec) error {
	a, run := w.agent, w.meta.Run
	work := a.runner.WorkDir(string(run.ID))
	local := training.Local{Node: a.config.Node, Epoch: run.Epoch(), Devices: a.devices.Devices(), Progress: filepath.Join(work, "progress"),
		Orders: filepath.Join(work, "orders"), Hostfile: filepath.Join(work, "hostfile")}
	order := *run.Train
	spec.User, spec.Root = order.Account, order.Root
	w.isolate(spec, false)
	if training.CheckpointDir(order) != "" {
		if order.Spec.Checkpoint.Dir == "" {
			a.defaultDirs.RLock()
			defer a.defaultDirs.RUnlock()
		}
		saves, err := a.openSaves(checkpointDirOf(order))
		if err != nil {
			return err
		}
		defer saves.Close()
		err = saves.Read(func(dir string, epochs []string) { local.Earlier, local.Saved = epochs, readEpochs(dir, epochs) })
		if err = errors.Join(err, saves.Begin(training.EpochDir(local.Epoch))); err != nil {
			return err
		}
		order.Resume = training.Required(order.Course, local)
		from, err := training.ResumeFrom(order.Resume, local, slices.Index(training.Nodes(order.Devices), local.Node))
		if workload.KindOf(err) == workload.NotFound {
			return checkpointMissing{err}
		}
		superseded := training.Superseded(local.Saved, from.Dir, order.Spec.Checkpoint.Keep)
		a.retire(order, superseded)
		for _, epoch := range local.Earlier { // A best model may lie in any of them.
			removed := order.Spec.Checkpoint.Keep > 0 && slices.Contains(superseded, epoch)
			if !removed && epoch != from.Dir && epoch != training.EpochDir(local.Epoch) {
				spec.Keep = append(spec.Keep, filepath.Join(saves.Dir, epoch))
			}
		}
		order.Spec.Checkpoint.Dir, spec.Doors = saves.Dir, saves.Doors(append(local.Earlier, training.EpochDir(local.Epoch)))
	}
	if digest := order.Spec.Run.Code; digest != "" {
		spec.Code = a.codeFolder().Path(digest)
	}
	spec.Inputs = order.Inputs
	spec.Cache = order.Folder || order.Spec.Run.Setup != "" || order.Spec.Serving() != nil
	spec.WholeCache = order.Keeps(legacy.SharedCache)
	if order.Folder {
		if err := w.beginFolder(spec, order); err != nil {
			return err
		}
	} else if spec.Code != "" {
		order.Spec.Run.Workdir = a.runner.CodeDir(spec.ID)
	}
	w.watchFiles(spec.Folder, order)
	local.Interface = a.config.Interface
	p, err := training.Build(order, local)
	if err != nil {
		return err
	}
	spec.Argv, spec.Env, spec.Dir, spec.Image, spec.Mounts = p.Argv, p.Env, p.Dir, p.Image, p.Mounts
	if p.ResumeDir != "" {
		spec.Keep = append(spec.Keep, p.ResumeDir)
	}
	if s, ok := signals[run.Train.Spec.Checkpoint.Signal]; ok {
		spec.Signal = s
	}
	spec.Checkpoints, spec.Progress, spec.Orders, spec.NodeRank = p.CheckpointDir, local.Progress, local.Orders, p.NodeRank
	spec.Nodes = len(training.Nodes(order.Devices))
	spec.Files = map[string]string{"hostfile": p.Hostfile}
	w.capPower(run.Train.PowerCap)
	for _, id := range run.Devices {
		if dev, ok := a.devices.Device(id); ok {
			a.tuning.set(w.ctx, dev, run.ID, workload.Clocks{})
		}
	}
	if err := w.addServing(spec, run.Train); err != nil {
		return err
	}
	return w.addSecrets(spec, run.Train)
}

// beginFolder gives a run its job's folder. It notes with the run if earlier files are missing.
func (w *worker) beginFolder(spec *runner.Spec, order workload.TrainOrder) error {
	a := w.agent
	folder, err := a.runner.FolderOf(*spec, order.Job)
	if err != nil {
		return err
	}
	holder := order.FolderHolder(slices.Index(training.Nodes(order.Devices), a.config.Node))
	if order.Recover {
		if err := folder.Recover(order.Attempt); err != nil {
			return fmt.Errorf("the job's earlier folder: %w", err)
		}
	}
	first := (holder == "" || order.InheritsFolder) && !order.Recover
	found, err := folder.Begin(order.Attempt, first, spec.Code)
	if err == nil && found == runner.FoundCopy && order.InheritsFolder {
		spec.Notice, err = folder.ReplaceCode(spec.Code)
	}
	if err != nil {
		return fmt.Errorf("the job's folder: %w", err)
	}
	spec.Folder = folder.Dir
	switch {
	case order.Restore != nil && order.Restore.Loss != "" && found != runner.FoundOwn:
		w.meta.FilesLost = order.Restore.Loss
	case found == runner.FoundCopy:
		w.meta.FilesLost = folder.Loss()
	case order.WatchFiles: // The job had written nothing.
	case holder == "" || (found == runner.FoundOwn && holder == a.config.Node):
	case holder == a.config.Node:
		w.meta.FilesLost = fmt.Sprintf("node %s no longer kept them, so the attempt began with a new folder", holder)
	case found == runner.FoundOwn:
		w.meta.FilesLost = fmt.Sprintf("node %s could not send them, so the attempt began with the older files on node %s", holder, a.config.Node)
	default:
		w.meta.FilesLost = fmt.Sprintf("node %s could not send them, so the attempt began with a new folder", holder)
	}
	return nil
}
