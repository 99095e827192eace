package device

// Releaser is a driver that can let go of its kernel module, so that others can unload or reconfigure it.
type Releaser interface {
	// Release closes every handle. Until Reopen, all calls fail as Unavailable and open nothing. Both may be repeated.
	Release()
	// Reopen lets the next call open the driver at once.
	Reopen()
}
