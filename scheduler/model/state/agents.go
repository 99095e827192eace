package state

import (
	"github.com/sluice-project/sluice/workload"
	"slices"
)

// AgentVersion is the version of the commands that an agent's release had. 0 means that no limit is known.
type AgentVersion int

// AgentUnreported marks a node from the raise until its next heartbeat. It counts as the oldest version.
const AgentUnreported AgentVersion = -1

// Has reports whether the agent knows a feature.
func (a AgentVersion) Has(f Feature) bool { return a == 0 || f.In(int(a)) }

// Outdated reports whether the agent may lack something that a job needs.
func (a AgentVersion) Outdated() bool { return !a.Has(FeatureJobFiles) }

// CanRun reports whether an agent knows all that a job needs. An older one would ignore the fields
// that it lacks, and start the job without its code, port or secrets.
func (s *State) CanRun(a AgentVersion, j *Job) bool {
	run := &j.Spec.Run
	switch {
	case !run.HasPlainInputs():
		return a.Has(FeatureInputPaths)
	case !a.Has(FeatureFileLists) && s.needsUnion(j):
		return false
	case run.HasInputs(), j.Copies != nil && (j.Copies.Resumes || s.NeedsStore(j)):
		return a.Has(FeatureData)
	case j.Inherits != nil && j.Seed == nil && j.Started == 0:
		return a.Has(FeatureMovingFiles)
	case run.Setup != "", j.Spec.Checkpoint.From != "", s.anyKeepsFolders(j.FolderNodes):
		return a.Has(FeatureJobFiles)
	case run.Code != "", j.Spec.Replica != nil:
		return a.Has(FeatureCodeAndReplicas)
	case run.Secrets != nil, run.SecretFiles != nil, run.Script != "" && run.Image != "":
		return a.Has(FeatureJobSecrets)
	}
	return true
}

// needsUnion reports whether a job asks for the files of several nodes in one folder.
func (s *State) needsUnion(j *Job) bool {
	inputs, _ := s.InputsOf(&j.Spec)
	return j.Spec.Gang.Files == workload.FilesShared || slices.ContainsFunc(inputs, func(in workload.Input) bool { return in.Others != nil })
}

func (s *State) anyKeepsFolders(nodes []workload.NodeID) bool {
	for _, id := range nodes {
		if n := s.Nodes.Ref(id); n != nil && n.Agent.Has(FeatureJobFiles) {
			return true
		}
	}
	return false
}

func (s *State) setAgent(id workload.NodeID, a AgentVersion) {
	if n, known := s.Nodes.Get(id); known && a != 0 {
		n.Agent = a
		s.putNode(n)
	}
}
