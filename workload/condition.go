package workload

// ConditionState says whether something that a server depends on works.
type ConditionState string

const (
	// ConditionOK means that it works.
	ConditionOK ConditionState = "ok"
	// ConditionWarning means that it works, but that a person should correct something.
	ConditionWarning ConditionState = "warning"
	// ConditionFailing means that it does not work.
	ConditionFailing ConditionState = "failing"
	// ConditionUnknown means that the server that answered does not watch it.
	// Only older servers answer so.
	ConditionUnknown ConditionState = "unknown"
)

// Condition is the health of something that a server depends on, such as the policy store
// or the destination of backups. The zero value means that there is nothing to report.
type Condition struct {
	State ConditionState
	// Text says what is wrong. It is empty while the state is ok.
	Text string
	// Next says what a person may do about it. It may be empty.
	Next string
}

// Failure returns the condition of something that failed with err.
func Failure(err error) Condition {
	return Condition{State: ConditionFailing, Text: err.Error(), Next: NextOf(err)}
}

// Works reports whether the state is ok or a warning.
func (c Condition) Works() bool { return c.State == ConditionOK || c.State == ConditionWarning }

// Fails reports whether the state is failing.
func (c Condition) Fails() bool { return c.State == ConditionFailing }

// String renders the condition in one line for people.
func (c Condition) String() string {
	switch {
	case c.State == ConditionOK:
		return "ok"
	case c.State == ConditionWarning:
		return "ok, but " + c.Text
	case c.Next != "":
		return c.Text + "; next: " + c.Next
	}
	return c.Text
}
