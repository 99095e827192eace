package control

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/sluice-project/sluice/workload"
)

const (
	failedFact = "failed" // It holds a workload.Finding while a session's order has not taken effect in full.
	rangeFact  = "range"  // It holds a learnedRange.
)

const (
	// A session repeats a failed order after firstRetry, and doubles that up to lastRetry. A write may restart the miner.
	firstRetry, lastRetry = 2 * time.Minute, time.Hour
	// A refused cap is not ordered again for refusedFor, and no cap for fixedFor if the firmware has no power target.
	refusedFor, fixedFor = time.Hour, 24 * time.Hour
	// A sleeping miner may hide its power target. It gets no cap for hiddenFor, which is long enough for a wake.
	hiddenFor = 10 * time.Minute
)

// errNoPowerTarget and errNoPreset mark the errors of a power target that cannot be sent.
var errNoPowerTarget, errNoPreset = errors.New("no power target in watts"), errors.New("no preset")

// learnedRange is what a failed power target has shown of the miner.
type learnedRange struct {
	workload.PowerRange
	Refusal workload.Finding `json:"refusal,omitzero"`
	Until   time.Time        `json:"until"`
}

func (m *Miner) learnedRange(now time.Time) learnedRange {
	var learned learnedRange
	if m.Recall(rangeFact, &learned) && now.Before(learned.Until) {
		return learned
	}
	return learnedRange{}
}

// Abilities returns the power caps that the miner takes, and the settings that it has lately not taken.
func (m *Miner) Abilities(now time.Time) (caps workload.PowerRange, refused workload.Conditions) {
	learned := m.learnedRange(now)
	caps = learned.PowerRange
	caps.Fixed = caps.Fixed || (m.Controllable() && !protocols[m.Identity.Family].powerTarget)
	var failed workload.Finding
	m.Recall(failedFact, &failed)
	for _, f := range []workload.Finding{learned.Refusal, failed} {
		if f.Code != "" {
			refused = refused.With(f.Condition())
		}
	}
	return caps, refused
}

// excludeCap records that the miner has not taken a power target. found holds the settings that it has.
func (m *Miner) excludeCap(watts int64, found Settings, cause error) {
	now := time.Now()
	learned := m.learnedRange(now)
	learned.Refusal, learned.Until = FindingOf(workload.FaultPowerNotSet, cause), now.Add(refusedFor)
	switch own := found.Power; {
	case errors.Is(cause, errNoPowerTarget) && found.isAsleep():
		learned = learnedRange{PowerRange: workload.PowerRange{Fixed: true}, Until: now.Add(hiddenFor)}
	case errors.Is(cause, errNoPowerTarget):
		learned = learnedRange{PowerRange: workload.PowerRange{Fixed: true}, Until: now.Add(fixedFor)}
	case own != nil && *own > 0 && *own < watts:
		learned.Max = watts - 1
	default:
		learned.Min = watts + 1
	}
	m.Remember(rangeFact, learned)
}

// FindingOf returns a fault that quotes an order's error.
func FindingOf(code string, cause error) workload.Finding {
	return workload.Finding{Code: code, Text: workload.OneLine(cause.Error(), workload.MaxLastOutput)}
}

// omitted names the settings that an order leaves out, because the miner has not taken them.
type omitted struct{ pools, power bool }

// salvage takes the result of the session's whole order. If that has failed, it applies the settings that the miner does
// take, and plans another try. It returns an error only if the session must end.
func (s *Session) salvage(ctx context.Context, stats *statsCache, err error) error {
	var without omitted
	var failed workload.Finding
	for err != nil && ctx.Err() == nil {
		if errors.Is(err, ErrAnother) || IsLoginError(MarkLoginError(err)) || !s.Miner.Identity.Family.Controllable() {
			return err
		}
		found, readErr := s.Miner.currentSettings(ctx)
		asleep := found.isAsleep()
		code := s.failedSetting(err, found, readErr == nil, without)
		failed = cmp.Or(failed, FindingOf(code, err))
		switch {
		case code == workload.FaultPowerNotSet && (!asleep || s.Power == 0):
			without.power = true
		case code == workload.FaultPowerNotSet: // Without its cap, it would wake at more power than the plan has room for.
			s.Miner.excludeCap(s.Power, found, err)
			return s.retryLater(failed)
		case s.mustHavePools(), dialError(readErr) != nil:
			return err
		case code == workload.FaultPoolsNotSet && (!asleep || s.paysOwner(found)):
			without.pools = true
		case asleep:
			return err
		default:
			s.accepted = nil
			return s.retryLater(failed)
		}
		if code == workload.FaultPowerNotSet && s.Power > 0 {
			s.Miner.excludeCap(s.Power, found, err)
		}
		err = s.apply(ctx, stats, without)
	}
	if failed.Code != "" {
		return s.retryLater(failed)
	}
	s.retryAt, s.retryAfter = time.Time{}, 0
	s.Miner.forget(failedFact)
	if ctx.Err() == nil && !s.Miner.learnedRange(time.Now()).Takes(s.Power) {
		s.Miner.forget(rangeFact)
	}
	return nil
}

// failedSetting finds out from the miner's settings which one an order has failed at, and returns its fault. Every
// controller writes the pools first.
func (s *Session) failedSetting(err error, found Settings, known bool, without omitted) string {
	lacksPools := !without.pools && len(s.written) > 0 && !hasExactlyPools(found.Pools, s.Miner.withinSlots(s.written))
	var own savedPower
	ownTarget := s.Power == 0 && s.Miner.Recall(powerFact, &own) && found.Power != nil && *found.Power != own.Own
	lacksPower := !without.power && (ownTarget || (s.Power > 0 && needsChange(found.Power, &s.Power)))
	mayHaveTarget := protocols[s.Miner.Identity.Family].powerTarget && (!known || found.Power != nil)
	switch {
	case errors.Is(err, errNoPowerTarget) && mayHaveTarget: // One reading without the target proves nothing.
		return workload.FaultOrderFailed
	case errors.Is(err, errNoPowerTarget), errors.Is(err, errNoPreset):
		return workload.FaultPowerNotSet
	case known && lacksPools:
		return workload.FaultPoolsNotSet
	case known && lacksPower:
		return workload.FaultPowerNotSet
	}
	return workload.FaultOrderFailed
}

// paysOwner reports whether a miner's first pool has an account of its owner, so that its work is worth a wake.
func (s *Session) paysOwner(found Settings) bool {
	return len(found.Pools) > 0 && !s.paysOthers(found.Pools[0])
}

// retryLater tells the agent of a failed setting, and sets the time of the next try. It returns nil, as the session
// goes on.
func (s *Session) retryLater(failed workload.Finding) error {
	s.retryAfter = min(max(2*s.retryAfter, firstRetry), lastRetry)
	s.retryAt = time.Now().Add(s.retryAfter)
	s.Miner.Remember(failedFact, failed)
	s.Log.Warn("the device has not taken all settings, and is left as it is", "error", failed.Text, "retry", s.retryAfter)
	return nil
}
