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

// ErrAnother means that a command was not sent, because a different miner now has the IP address.
var ErrAnother = errors.New("another machine answers at its address")

// identityCheckTTL is how long a check of the miner's identity stays valid. An IP address does not pass to another
// miner in less time.
const identityCheckTTL = 3 * time.Second

// confirm checks that the miner at the address is the intended one. A miner of the right family that
// does not identify itself gets only orders that lower its power. Power caps must hold, and the
// session of a miner that was wrongly put to sleep wakes it again.
func (m *Miner) confirm(ctx context.Context, lowersPower bool) error {
	if m.UUID == "" || strings.HasPrefix(m.UUID, AddressPrefix) {
		return nil
	}
	body, err := m.queryMAC(ctx)
	plain := bytes.ToLower(bytes.ReplaceAll(body, []byte(":"), nil))
	if bytes.Contains(plain, []byte(`"`+strings.TrimPrefix(m.UUID, "asic-")+`"`)) {
		return nil
	}
	if isDialTimeout(err) {
		return err
	}
	loginDenied := workload.KindOf(err) == workload.Denied
	another := workload.Errorf(workload.Conflict, "%s: %w", m.Host, ErrAnother)
	var report parse.Report
	if !loginDenied { // Some firmware locks out a client after repeated failed logins.
		report, err = m.Read(ctx)
	}
	if slices.Contains(report.Names(""), m.UUID) {
		return nil
	}
	if _, byMAC := MACOf(m.UUID); (report.MAC != "" && byMAC) || (report.Serial != "" && !byMAC) {
		return another
	}
	id, identifyErr := Identify(ctx, m.Host, m.Ports)
	switch {
	case workload.KindOf(identifyErr) == workload.Unavailable:
		return identifyErr
	case id.Family != m.Identity.Family:
		return another
	case lowersPower:
		return nil
	case loginDenied:
		return err
	}
	return errors.Join(workload.Errorf(workload.Unavailable, "cannot confirm the identity of miner %s", m.Host), err)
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
		m.web.token = "" // The token has expired or belongs to another miner.
		if err = m.braiinsLogin(ctx); err == nil {
			return m.query(ctx, protocols[parse.Braiins].macQuery)
		}
	}
	return body, err
}

// beginOrder checks that the intended miner is at the address. It returns a context for the requests that
// change its settings, which repeats the check before a request once identityCheckTTL has passed.
func (m *Miner) beginOrder(ctx context.Context, lowersPower bool) (context.Context, error) {
	if err := m.confirm(withoutOrder(ctx), lowersPower); err != nil {
		return ctx, err
	}
	var mu sync.Mutex // net/http may dial from another goroutine.
	confirmed := time.Now()
	return withOrder(ctx, func(ctx context.Context) error {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(confirmed) < identityCheckTTL {
			return nil
		}
		if err := m.Clone().confirm(ctx, lowersPower); err != nil { // A clone is needed, because m is in the middle of a request.
			return err
		}
		confirmed = time.Now()
		return nil
	}), nil
}

// Clone returns a Miner for the same machine that shares no state with m.
func (m *Miner) Clone() *Miner {
	other := NewMiner(m.Host, m.Ports, m.Identity, m.Login)
	other.UUID, other.Memory, other.Log = m.UUID, m.Memory, m.Log
	return other
}

// MACOf returns the MAC in a UUID, and reports whether the miner is named by one.
func MACOf(uuid string) (string, bool) { return parse.MAC(strings.TrimPrefix(uuid, "asic-")) }

// AddressPrefix begins the UUID of a miner that is named by its address, because its MAC is unknown or
// is shared with another miner.
const AddressPrefix = "asic-at-"
