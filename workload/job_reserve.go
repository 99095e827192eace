package workload

// Window returns the wall-clock period for which a job with Reserve asks for its GPUs.
func (s Spec) Window() (from, until Instant) { return s.NotBefore, s.NotBefore.Add(s.Limits.Time) }

// reserveProblems refuses a reservation whose GPUs or time are not definite.
func (s Spec) reserveProblems(bad func(path, format string, args ...any)) {
	switch {
	case !s.Reserve:
	case s.NotBefore == 0:
		bad("reserve", "needs notBefore, the begin of the window")
	case s.Limits.Time == 0:
		bad("reserve", "needs limits.time, the length of the window")
	case s.Gang.Elastic != nil:
		bad("gang.elastic", "cannot be reserved: name the number of GPUs")
	case len(s.After) > 0:
		bad("after", "cannot go with reserve: the job starts when its window begins")
	case s.Group != nil:
		bad("reserve", "is for a single job, not for an array or a group")
	}
}
