package config

import "slices"

// Slower lists the power limits that slow a device's jobs, the highest first.
func (t *TrainingProfile) Slower() []PowerStep {
	if t == nil {
		return nil
	}
	steps := slices.DeleteFunc(slices.Clone(t.Steps), func(s PowerStep) bool { return s.Cap <= 0 || s.Cap >= t.Power || s.Speed <= 0 })
	slices.SortStableFunc(steps, func(a, b PowerStep) int { return int(b.Cap - a.Cap) })
	return steps
}
