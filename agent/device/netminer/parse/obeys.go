package parse

// Obeys reports whether Sluice controls the family without a login. Use NeedsLogin instead.
func (f Family) Obeys(any) bool { return f.Controllable() && !f.NeedsLogin() }
