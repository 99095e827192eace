package state

import (
	"maps"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// ResolveModels resolves a gang's names of models against the fleet. A server calls this before it proposes: the log
// holds full names, which servers of all versions apply alike.
func (s *State) ResolveModels(g workload.Gang) (models, unknown []workload.ModelName) {
	if len(g.Models) == 0 {
		return g.Models, nil
	}
	return workload.ResolveModels(g.Models, s.modelsFor(g))
}

// modelsFor lists the fleet's GPU models in order, with the cards of parts if the gang asks for a part. It stops early
// once it has met all the gang's names in full.
func (s *State) modelsFor(g workload.Gang) []workload.ModelName {
	seen := map[workload.ModelName]bool{}
	for n := range s.nodesForJobs { // A full name matches only itself, so order does not matter.
		for _, id := range n.Devices {
			d := s.Devices.Ref(id)
			if d == nil || !d.Trainable() || seen[d.Model] {
				continue
			}
			seen[d.Model] = true
			if part, is := workload.PartOf(d.Model); is && g.Part != (workload.PartWish{}) {
				seen[part.Card] = true
			}
		}
		if !slices.ContainsFunc(g.Models, func(name workload.ModelName) bool { return !seen[name] }) {
			break
		}
	}
	return slices.Sorted(maps.Keys(seen))
}

// CheckGang is Fits for a request, and also blames models that the fleet lacks. Fits itself must refuse a command of
// the log as older servers do.
func (s *State) CheckGang(spec workload.Spec) *workload.Error {
	err, names := s.Fits(spec), spec.Gang.Models
	if err == nil {
		return nil
	}
	if filled := s.blameOwners(spec, err); filled != nil {
		return filled
	}
	if len(names) == 0 {
		return err
	}
	fleet := s.modelsFor(spec.Gang)
	if len(fleet) == 0 || slices.ContainsFunc(names, func(name workload.ModelName) bool { return slices.Contains(fleet, name) }) {
		return err
	}
	return workload.FieldErrorf(workload.Invalid, "gang.models", "the fleet has no %s, only %s", joinModels(names, " or "), joinModels(fleet, ", ")).
		Hint("name one of these, in full or by whole words")
}

func joinModels(models []workload.ModelName, separator string) string {
	var names []string
	for _, model := range models {
		names = append(names, string(model))
	}
	return strings.Join(names, separator)
}
