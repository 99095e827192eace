package control

import (
	"context"

	"github.com/sluice-project/sluice/workload"
)

// AccessStatus says in a few words whether a miner takes Sluice's orders.
type AccessStatus string

// These are the results of CheckAccess.
const (
	Confirmed     AccessStatus = "yes"
	LoginAccepted AccessStatus = "login accepted" // The password is right, but orders may be switched off.
	LoginUntested AccessStatus = "login untested" // The firmware checks its password only with a real order.
	SleepOnly     AccessStatus = "sleep only"
	NoLogin       AccessStatus = "no login given"
	LoginRefused  AccessStatus = "login refused"
	Unsupported   AccessStatus = "no"
	NoAnswer      AccessStatus = "unknown"
)

// Fails reports whether the status rules out that Sluice mines with the miner.
func (s AccessStatus) Fails() bool {
	return s == SleepOnly || s == NoLogin || s == LoginRefused || s == Unsupported
}

// Access is what a miner has shown of its readiness to take orders.
type Access struct {
	Status AccessStatus `json:"status"`
	Note   string       `json:"note,omitempty"` // Note gives the cause, or the next step.
}

const tryLocate = "try sluice agent locate"

// CheckAccess asks the miner whether it would take orders with this login. It changes no setting.
func (m *Miner) CheckAccess(ctx context.Context) Access {
	ctrl, err := m.controller()
	if err != nil {
		return Access{Status: Unsupported}
	}
	if !m.Controllable() {
		return Access{Status: NoLogin}
	}
	ctx, cancel := context.WithTimeout(ctx, ReadTimeout)
	defer cancel()
	access, err := ctrl.check(ctx)
	switch {
	case err == nil:
		return access
	case IsLoginError(MarkLoginError(err)):
		return Access{Status: LoginRefused, Note: err.Error()}
	case workload.KindOf(err) == workload.Denied, workload.KindOf(err) == workload.NotFound:
		return Access{Status: Unsupported, Note: err.Error()}
	}
	return Access{Status: NoAnswer, Note: err.Error()}
}
