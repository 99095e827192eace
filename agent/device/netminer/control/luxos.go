package control

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// luxOSController is the controller for miners with LuxOS, which it configures through the cgminer API.
type luxOSController struct{ m *Miner }

// luxPool is a pool with the number that the device gives it.
type luxPool struct {
	PoolSetting
	id, priority int64
}

func (l luxOSController) fetchPools(ctx context.Context) ([]luxPool, error) {
	v, err := l.m.sendCGMinerCommand(ctx, "pools", "")
	if err != nil {
		return nil, err
	}
	var out []luxPool
	for i, p := range v.Get("POOLS").List() {
		pool := luxPool{PoolSetting: PoolSetting{URL: p.Get("URL").Str(), User: p.Get("User").Str()}, id: int64(i), priority: int64(i)}
		if n, ok := p.Get("POOL").Int(); ok {
			pool.id = n
		}
		if n, ok := p.Get("Priority").Int(); ok {
			pool.priority = n
		}
		if pool.URL != "" {
			out = append(out, pool)
		}
	}
	slices.SortStableFunc(out, func(a, b luxPool) int { return int(a.priority - b.priority) })
	return out, nil
}

func (l luxOSController) settings(ctx context.Context) (Settings, error) {
	pools, err := l.fetchPools(ctx)
	if err != nil {
		return Settings{}, err
	}
	var s Settings
	for _, p := range pools {
		s.Pools = append(s.Pools, p.PoolSetting)
	}
	v, err := l.m.sendCGMinerCommand(ctx, "config", "")
	if err != nil {
		return s, err
	}
	c := v.Get("CONFIG")
	s.Asleep = new(strings.EqualFold(c.Path("CurtailMode").Str(), "Sleep"))
	if watts, ok := c.Path("PowerTarget").Int(); ok { // Releases before 2025 have no power target.
		if !c.Path("IsPowerTargetEnabled").True() {
			watts = 0
		}
		s.Power = new(watts)
	}
	return s, nil
}

func (l luxOSController) write(ctx context.Context, from, to Settings) error {
	if !samePools(from.Pools, to.Pools) && len(to.Pools) > 0 {
		if err := l.setPools(ctx, to.Pools); err != nil {
			return err
		}
	}
	if needsChange(from.Power, to.Power) && *to.Power > 0 {
		// The maker documents a bare number, but newer releases require "power=".
		err := l.sendInSession(ctx, "powertargetset", "power="+strconv.FormatInt(*to.Power, 10))
		if workload.KindOf(err) == workload.Denied {
			err = l.sendInSession(ctx, "powertargetset", strconv.FormatInt(*to.Power, 10))
		}
		if err != nil {
			return err
		}
	}
	if needsChange(from.Asleep, to.Asleep) {
		return l.sendInSession(ctx, "curtail", map[bool]string{true: "sleep", false: "wakeup"}[*to.Asleep])
	}
	return nil
}

// setPools adds the new pools, switches to the first of them, and then removes the old ones. The miner
// is thus never without a pool.
func (l luxOSController) setPools(ctx context.Context, pools []PoolSetting) error {
	if err := rejectCommas(pools); err != nil {
		return err
	}
	copiesErr := l.removeCopies(ctx)
	old, err := l.fetchPools(ctx)
	if err != nil {
		return err
	}
	if copiesErr != nil {
		return cmp.Or(l.switchTo(ctx, pools, old), copiesErr)
	}
	if err := l.addPools(ctx, pools); err != nil {
		return err
	}
	now, err := l.fetchPools(ctx)
	if err != nil {
		return err
	}
	had := map[int64]bool{}
	for _, p := range old {
		had[p.id] = true
	}
	for _, p := range now { // The list is sorted by priority, so this finds the first new pool.
		if !had[p.id] {
			if _, err := l.m.sendCGMinerCommand(ctx, "switchpool", strconv.FormatInt(p.id, 10)); err != nil {
				return err
			}
			break
		}
	}
	return l.removePools(ctx, old)
}

func (l luxOSController) addPools(ctx context.Context, pools []PoolSetting) error {
	for _, p := range pools {
		if _, err := l.m.sendCGMinerCommand(ctx, "addpool", strings.Join([]string{p.URL, p.User, passwordOrDefault(p)}, ",")); err != nil {
			return err
		}
	}
	return nil
}

// switchTo makes a miner that removes no pools work for the first of the new ones. It adds only those that are not listed.
func (l luxOSController) switchTo(ctx context.Context, pools []PoolSetting, listed []luxPool) error {
	missing := slices.DeleteFunc(slices.Clone(pools), func(p PoolSetting) bool { return indexOfPool(listed, p) >= 0 })
	if err := l.addPools(ctx, missing); err != nil {
		return err
	}
	listed, err := l.fetchPools(ctx)
	if i := indexOfPool(listed, pools[0]); i > 0 {
		_, err = l.m.sendCGMinerCommand(ctx, "switchpool", strconv.FormatInt(listed[i].id, 10))
	}
	return err
}

func indexOfPool(listed []luxPool, want PoolSetting) int {
	return slices.IndexFunc(listed, func(p luxPool) bool { return samePools([]PoolSetting{p.PoolSetting}, []PoolSetting{want}) })
}

// removeCopies removes the pools that the miner lists twice. A write that broke off leaves such copies, and without this step
// each retry would lengthen the list.
func (l luxOSController) removeCopies(ctx context.Context) error {
	pools, err := l.fetchPools(ctx)
	if err != nil {
		return err
	}
	var copies []luxPool
	for i, p := range pools {
		if slices.ContainsFunc(pools[:i], func(earlier luxPool) bool { return earlier.PoolSetting == p.PoolSetting }) {
			copies = append(copies, p)
		}
	}
	return l.removePools(ctx, copies)
}

func (l luxOSController) removePools(ctx context.Context, old []luxPool) error {
	slices.SortFunc(old, func(a, b luxPool) int { return int(b.id - a.id) }) // Removing a pool renumbers those after it.
	for _, p := range old {
		if _, err := l.m.sendCGMinerCommand(ctx, "removepool", strconv.FormatInt(p.id, 10)); err != nil {
			return err
		}
	}
	return nil
}

// luxOSSessionTimeout is how long to wait for another client's session to end. An idle session expires after a
// minute.
const luxOSSessionTimeout = 5 * time.Second

// sendInSession sends one command in a session of its own.
func (l luxOSController) sendInSession(ctx context.Context, command string, parameters ...string) error {
	return l.inSession(ctx, func(id string) error {
		_, err := l.m.sendCGMinerCommand(ctx, command, strings.Join(append([]string{id}, parameters...), ","))
		return err
	})
}

// inSession opens a LuxOS session, calls use with its ID and closes it. The miner allows one session at a time.
func (l luxOSController) inSession(ctx context.Context, use func(id string) error) error {
	if confirm := identityCheckFrom(ctx); confirm != nil {
		if err := confirm(withoutOrder(ctx)); err != nil {
			return err
		}
	}
	id, uncancelled := "", withoutOrder(context.WithoutCancel(ctx))
	for end := time.Now().Add(luxOSSessionTimeout); ; {
		v, err := l.m.sendCGMinerCommand(uncancelled, "logon", "") // This must not be cancelled: a lost session locks everybody out for a minute.
		id = v.Path("SESSION", "SessionID").Str()
		if err == nil && id != "" {
			break
		}
		if time.Now().After(end) || sleepFor(ctx, 500*time.Millisecond) != nil {
			if err == nil {
				err = workload.Errorf(workload.Unavailable, "the miner returned no session id")
			}
			return workload.Errorf(workload.Unavailable, "%s is being changed by somebody else: %w", l.m.Host, err).Hint("try again in a minute")
		}
	}
	err := use(id)
	_, _ = l.m.sendCGMinerCommand(uncancelled, "logoff", id) // If this fails, the session expires.
	return err
}

func (l luxOSController) reboot(ctx context.Context) error {
	return ignoreNoAnswer(l.sendInSession(ctx, "rebootdevice"))
}

func (l luxOSController) locate(ctx context.Context, on bool) error {
	return l.sendInSession(ctx, "ledset", "red", map[bool]string{true: "blink", false: "auto"}[on])
}

// check opens a session and closes it.
func (l luxOSController) check(ctx context.Context) (Access, error) {
	return Access{Status: Confirmed}, l.inSession(ctx, func(string) error { return nil })
}
