package mining

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// maxRejects is how many rejected shares, and none accepted, speak against a login.
const maxRejects = 10

// ShareWatch follows one node's miners until the pool accepts a share for a login.
type ShareWatch struct {
	Login workload.Login
	Stage workload.ShareStage
	// first holds each device's first sample under the login, as a machine's counters may include its former pool.
	first map[workload.DeviceID]workload.Sample
}

// Observe takes a round of samples. running holds the orders of the live miners.
func (w *ShareWatch) Observe(samples []workload.Sample, running map[workload.DeviceID]*workload.MineOrder) {
	if w.Stage == workload.SharesAccepted {
		return
	}
	before := w.first
	w.Stage, w.first = workload.SharesUnordered, map[workload.DeviceID]workload.Sample{}
	for _, s := range samples {
		order := running[s.Device]
		if order == nil || !order.Login().Equal(w.Login) {
			continue
		}
		stage := workload.SharesStarting
		if worksFor(order, s) {
			first, known := before[s.Device]
			if !known || first.Accepted < 0 || s.Accepted < first.Accepted {
				first = s
			}
			w.first[s.Device] = first
			stage = stageSince(first, s)
		}
		// A machine that keeps its pools may already have the login, but nothing shows its password.
		if !order.KeepsPools || (stage == workload.SharesAccepted && order.Password == "") {
			w.Stage = max(w.Stage, stage)
		}
	}
}

// worksFor reports whether a device has the ordered pool and account, as far as it tells them.
func worksFor(order *workload.MineOrder, s workload.Sample) bool {
	isOrdered := func(endpoint string) bool { return workload.HostPort(endpoint) == workload.HostPort(s.Pool) }
	atPool := slices.ContainsFunc(order.Endpoints, isOrdered)
	atAccount := strings.HasPrefix(strings.ToLower(s.User)+".", strings.ToLower(order.Wallet)+".")
	switch {
	case s.NoPool:
		return false
	case order.KeepsPools:
		return atPool && atAccount
	case !ControlsDevice(*order):
		return true // Its process knows no other login.
	}
	worker := lastValue(order.Command, "--worker", "{wallet.address}")
	showsAccount := s.User != "" && strings.HasPrefix(worker+".", "{wallet.address}.")
	return (atPool || s.Pool == "") && (atAccount || !showsAccount)
}

func stageSince(first, now workload.Sample) workload.ShareStage {
	switch {
	case now.Accepted > first.Accepted:
		return workload.SharesAccepted
	case now.Rejected-max(first.Rejected, 0) >= maxRejects:
		return workload.SharesRejected
	case now.Hashrate <= 0:
		return workload.SharesStarting
	case now.Accepted < 0:
		return workload.SharesUncounted
	}
	return workload.SharesAwaited
}
