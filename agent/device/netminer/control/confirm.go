package control

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// ErrAnother is in the error of an order that was not sent: the address has changed hands.
var ErrAnother = errors.New("another machine answers at its address")

// confirmedFor is how long a machine counts as the one that has just told its name. No address
// changes hands faster.
const confirmedFor = 3 * time.Second

// confirm makes sure that the machine at the address is the one that is meant. A machine of the
// right family that keeps its name to itself gets only an order that draws less: power caps must
// hold, and its own process wakes a machine that was not meant.
func (m *Miner) confirm(ctx context.Context, lowersPower bool) error {
	if m.UUID == "" || strings.HasPrefix(m.UUID, AddressPrefix) {
		return nil
	}
	body, err := m.queryMAC(ctx)
	plain := bytes.ToLower(bytes.ReplaceAll(body, []byte(":"), nil))
	if bytes.Contains(plain, []byte(`"`+strings.TrimPrefix(m.UUID, "asic-")+`"`)) {
		return nil
	}
	if unreachable(err) {
		return err
	}
	locked := workload.KindOf(err) == workload.Denied
	another := workload.Errorf(workload.Conflict, "%s: %w", m.Host, ErrAnother)
	var report parse.Report
	if !locked { // some lock out who fails often
		report, err = m.Read(ctx)
	}
	if slices.Contains(report.Names(""), m.UUID) {
		return nil
	}
	if _, byMAC := parse.MAC(strings.TrimPrefix(m.UUID, "asic-")); report.MAC != "" && byMAC || report.Serial != "" && !byMAC {
		return another
	}
	id, silent := Identify(ctx, m.Host, m.Ports)
	switch {
	case workload.KindOf(silent) == workload.Unavailable:
		return silent
	case id.Family != m.Identity.Family:
		return another
	case lowersPower || locked: // the order itself then meets the refusal
		return nil
	}
	return errors.Join(workload.Errorf(workload.Unavailable, "%s does not say which machine it is", m.Host), err)
}

func (m *Miner) queryMAC(ctx context.Context) ([]byte, error) {
	switch {
	case m.Identity.V3:
		return m.v3Query(ctx, "get.device.info", "")
	case m.Identity.Family == parse.Braiins && m.web.token == "":
		if err := m.braiinsLogin(ctx); err != nil {
			return nil, err
		}
	}
	body, err := m.query(ctx, protocols[m.Identity.Family].macQuery)
	if m.Identity.Family == parse.Braiins && workload.KindOf(err) == workload.Denied {
		m.web.token = "" // it is over, or of another machine
		if err = m.braiinsLogin(ctx); err == nil {
			return m.query(ctx, protocols[parse.Braiins].macQuery)
		}
	}
	return body, err
}

// beginOrder confirms the machine and returns the context for the requests of one order.
func (m *Miner) beginOrder(ctx context.Context, lowersPower bool) (context.Context, error) {
	if err := m.confirm(withoutOrder(ctx), lowersPower); err != nil {
		return ctx, err
	}
	var mu sync.Mutex // a transport of net/http dials beside its caller
	confirmed := time.Now()
	return withOrder(ctx, func(ctx context.Context) error {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(confirmed) < confirmedFor {
			return nil
		}
		if err := m.Clone().confirm(ctx, lowersPower); err != nil { // m is in the middle of a request
			return err
		}
		confirmed = time.Now()
		return nil
	}), nil
}

// Clone is the same machine for another caller.
func (m *Miner) Clone() *Miner {
	other := NewMiner(m.Host, m.Ports, m.Identity, m.Login)
	other.UUID, other.Memory, other.Log = m.UUID, m.Memory, m.Log
	return other
}

// Boards that were cloned have one MAC. Two miners that answer by turns under one are two,
// and the one at the higher address goes by that; a miner that has moved to another address
// no longer answers at the old one.

const AddressPrefix = "asic-at-"
