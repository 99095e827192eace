package state

// InForce reports whether a stored policy revision, or a later one, is in force. Revisions only grow,
// even if the policy store was restored from an older copy.
func (s *State) InForce(revision int64) bool { return s.Revision >= revision }
