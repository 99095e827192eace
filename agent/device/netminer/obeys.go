package netminer

// Obeys reports whether Sluice gives orders to devices of a family when it has this login.
func (f Family) Obeys(login Login) bool {
	return f.Controllable() && (login.Password != "" || f == AxeOS)
}
