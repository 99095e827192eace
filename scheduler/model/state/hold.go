package state

import "github.com/sluice-project/sluice/workload"

// Rank is a person's authority over a job. Nobody lifts the hold of a higher rank.
type Rank int

// These are the ranks, lowest first.
const (
	RankOwner Rank = iota
	RankLead
	RankOperator
)

// CheckHold refuses a command that would lift the hold of a higher rank.
func (j Job) CheckHold(c JobSteered) *workload.Error {
	lifts := c.Release || (c.Requeue && !c.Hold && j.Phase.Final())
	if !lifts || c.Rank >= j.HoldRank {
		return nil
	}
	holder := "an operator"
	if j.HoldRank == RankLead {
		holder = "a lead of tenant " + string(j.Spec.Tenant)
	}
	return workload.Errorf(workload.Denied, "%s holds job %d, and its owner or a lower role cannot lift that hold", holder, j.ID).
		Hint("ask %s to release it", holder)
}

// setHold places or lifts a person's hold. The hold of a higher rank stays as it is.
func (j *Job) setHold(c JobSteered, actor string) {
	if c.Rank < j.HoldRank {
		return
	}
	j.Held, j.HeldBy, j.HoldRank = c.Hold, "", RankOwner
	if c.Hold {
		j.HeldBy = actor
	}
	if c.Hold && !c.ForOwner {
		j.HoldRank = c.Rank
	}
}
