package device

// Releaser is a driver that can let go of its kernel module, so that others can unload or reconfigure it.
type Releaser interface {
	// Release closes every handle. Until Reopen, all calls fail as Unavailable and open nothing. Both may be repeated.
	Release()
	// Reopen lets the next call open the driver at once.
	Reopen()
}

// Release has the drivers let go that can. Until Reopen, their devices keep their descriptions and have no figures.
func (s *Set) Release() {
	s.releases.Add(1)
	s.eachReleaser(Releaser.Release)
}

// Reopen undoes a Release.
func (s *Set) Reopen() {
	s.eachReleaser(Releaser.Reopen)
	s.releases.Add(1)
}

func (s *Set) eachReleaser(call func(Releaser)) {
	for _, d := range s.drivers {
		if r, can := d.(Releaser); can {
			call(r)
		}
	}
}

// wasReleased reports whether a driver was released at any time since releases had some value.
func (s *Set) wasReleased(d Driver, since int64) bool {
	_, can := d.(Releaser)
	return can && (since%2 == 1 || s.releases.Load() != since)
}
