package state

import "slices"

// UsesCheckpointDir reports whether the job resumes from a directory that Sluice keeps. Every batch script
// has a default directory, which counts only once the job has saved there: other scripts may run anywhere.
func (j Job) UsesCheckpointDir() bool {
	if j.Spec.Checkpoint.Dir != "" {
		return true
	}
	return j.Spec.Run.Script != "" && slices.ContainsFunc(j.history(), func(a Attempt) bool {
		return slices.ContainsFunc(a.Saves, func(s Save) bool { return s.Path != "" })
	})
}
