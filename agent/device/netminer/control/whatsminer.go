package control

import (
	"context"
	"strconv"
)

type whatsminer2 struct{ m *Miner }

func (w whatsminer2) settings(ctx context.Context) (Settings, error) { return w.m.readSettings(ctx) }

func (w whatsminer2) write(ctx context.Context, from, to Settings) error {
	if !samePools(from.Pools, to.Pools) {
		params := map[string]any{}
		for i := range 3 {
			n := strconv.Itoa(i + 1)
			params["pool"+n], params["worker"+n], params["passwd"+n] = "", "", ""
			if i < len(to.Pools) {
				params["pool"+n], params["worker"+n], params["passwd"+n] = to.Pools[i].URL, to.Pools[i].User, passwordOrDefault(to.Pools[i])
			}
		}
		if err := w.m.v2Order(ctx, "update_pools", params); err != nil {
			return err
		}
	}
	if differs(from.Power, to.Power) {
		if err := w.m.v2Order(ctx, "adjust_power_limit", map[string]any{"power_limit": strconv.FormatInt(*to.Power, 10)}); err != nil {
			return err
		}
	}
	if differs(from.Asleep, to.Asleep) {
		if *to.Asleep {
			return w.m.v2Order(ctx, "power_off", map[string]any{"respbefore": "true"})
		}
		return w.m.v2Order(ctx, "power_on", nil)
	}
	return nil
}

type whatsminer3 struct{ m *Miner }

func (w whatsminer3) settings(ctx context.Context) (Settings, error) { return w.m.readSettings(ctx) }

func (w whatsminer3) write(ctx context.Context, from, to Settings) error {
	if !samePools(from.Pools, to.Pools) {
		var pools []map[string]string
		for _, p := range to.Pools[:min(len(to.Pools), 3)] {
			pools = append(pools, map[string]string{"pool": p.URL, "worker": p.User, "passwd": passwordOrDefault(p)})
		}
		if err := w.m.v3Order(ctx, "set.miner.pools", pools, true); err != nil {
			return err
		}
	}
	if differs(from.Power, to.Power) {
		if err := w.m.v3Order(ctx, "set.miner.power_limit", *to.Power, false); err != nil {
			return err
		}
	}
	if differs(from.Asleep, to.Asleep) {
		return w.m.v3Order(ctx, "set.miner.service", map[bool]string{true: "stop", false: "start"}[*to.Asleep], false)
	}
	return nil
}

func (w whatsminer2) reboot(ctx context.Context) error {
	return ignoreNoAnswer(w.m.v2Order(ctx, "reboot", nil))
}

func (w whatsminer2) locate(ctx context.Context, on bool) error {
	if !on {
		return w.m.v2Order(ctx, "set_led", map[string]any{"param": "auto"})
	}
	return w.m.v2Order(ctx, "set_led", blinkPattern())
}

// blinkPattern returns the parameters for a blinking red light. Its times are milliseconds.
func blinkPattern() map[string]any {
	return map[string]any{"color": "red", "period": 200, "duration": 100, "start": 0}
}

func (w whatsminer3) reboot(ctx context.Context) error {
	return ignoreNoAnswer(w.m.v3Order(ctx, "set.system.reboot", nil, false))
}

func (w whatsminer3) locate(ctx context.Context, on bool) error {
	if !on {
		return w.m.v3Order(ctx, "set.system.led", "auto", false)
	}
	return w.m.v3Order(ctx, "set.system.led", []any{blinkPattern()}, false)
}
