package mining

import (
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// maxRejects is how many rejected shares, and none accepted, speak against a login.
const maxRejects = 10

// A machine that counts no shares speaks against a login if it reports allRejected for rejectedFor. Its first share
// alone may be late.
const (
	allRejected workload.PPM = 900_000
	rejectedFor              = 30 * time.Second
)

// ShareWatch follows one node's miners until the pool accepts a share for a login.
type ShareWatch struct {
	Login workload.Login
	Stage workload.ShareStage
	// first holds each device's first sample under the login, as a machine's counters may include its former pool.
	first  map[workload.DeviceID]workload.Sample
	stages map[workload.DeviceID]workload.ShareStage
}

// Observe takes a round of samples, which may leave devices out. running holds the orders of the live miners.
func (w *ShareWatch) Observe(samples []workload.Sample, running map[workload.DeviceID]*workload.MineOrder) {
	if w.Stage == workload.SharesAccepted {
		return
	}
	if w.first == nil {
		w.first, w.stages = map[workload.DeviceID]workload.Sample{}, map[workload.DeviceID]workload.ShareStage{}
	}
	hasLogin := func(id workload.DeviceID) bool { return running[id] != nil && running[id].Login().Equal(w.Login) }
	for _, s := range samples {
		if hasLogin(s.Device) {
			w.stages[s.Device] = w.stageOf(running[s.Device], s)
		}
	}
	w.Stage = workload.SharesUnordered
	for id, stage := range w.stages { // The order does not matter for a maximum.
		switch order := running[id]; {
		case !hasLogin(id):
			delete(w.stages, id)
			delete(w.first, id)
		// A machine that keeps its pools may already have the login, but nothing shows its password.
		case !order.KeepsPools, stage == workload.SharesAccepted && order.Password == "":
			w.Stage = max(w.Stage, stage)
		}
	}
}

func (w *ShareWatch) stageOf(order *workload.MineOrder, s workload.Sample) workload.ShareStage {
	if !worksFor(order, s) {
		delete(w.first, s.Device)
		return workload.SharesStarting
	}
	first, known := w.first[s.Device]
	stillRejected := min(first.RejectRate, s.RejectRate) >= allRejected
	if !known || (first.Accepted < 0 && !stillRejected) || s.Accepted < first.Accepted {
		w.first[s.Device] = s
	}
	return stageSince(w.first[s.Device], s)
}

// worksFor reports whether a device has the ordered pool and account, as far as it tells them.
func worksFor(order *workload.MineOrder, s workload.Sample) bool {
	isOrdered := func(endpoint string) bool { return workload.HostPort(endpoint) == workload.HostPort(s.Pool) }
	atPool := slices.ContainsFunc(order.Endpoints, isOrdered)
	atAccount := workload.HasAccount(s.User, order.Wallet)
	switch {
	case s.NoPool:
		return false
	case order.KeepsPools:
		return atPool && atAccount
	case !ControlsDevice(*order):
		return true // Its process knows no other login.
	}
	worker := lastValue(order.Command, "--worker", "{wallet.address}")
	showsAccount := s.User != "" && workload.HasAccount(worker, "{wallet.address}")
	return (atPool || s.Pool == "") && (atAccount || !showsAccount)
}

// NamesAccount reports whether a pool's user is an account or one of its workers. Under signed payouts only the signed
// spelling counts, before a dot, because case matters in many wallet addresses.
func NamesAccount(user, account string, signed bool) bool {
	return workload.HasAccount(user, account) && (!signed || strings.HasPrefix(user+".", account+"."))
}

func stageSince(first, now workload.Sample) workload.ShareStage {
	switch {
	case now.Accepted > first.Accepted:
		return workload.SharesAccepted
	case now.Rejected-max(first.Rejected, 0) >= maxRejects:
		return workload.SharesRejected
	case now.Hashrate <= 0:
		return workload.SharesStarting
	case now.RejectRate >= allRejected && now.At.Sub(first.At) >= rejectedFor:
		return workload.SharesRejected
	case now.Accepted < 0 && now.RejectRate < allRejected:
		return workload.SharesUncounted
	}
	return workload.SharesAwaited
}
