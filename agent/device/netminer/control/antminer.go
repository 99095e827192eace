package control

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload"
)

// antminerController controls stock Antminers. It writes the whole configuration, and preserves all keys that it
// does not change.
type antminerController struct{ m *Miner }

func (a antminerController) settings(ctx context.Context) (Settings, error) {
	body, err := a.m.web.get(ctx, "/cgi-bin/get_miner_conf.cgi")
	if err != nil {
		return Settings{}, err
	}
	decoder := json.NewDecoder(bytes.NewReader(bytes.TrimRight(body, "\x00 \r\n")))
	decoder.UseNumber()
	s := Settings{raw: map[string]any{}}
	if err := decoder.Decode(&s.raw); err != nil {
		// Writing back a partly decoded configuration could lose settings.
		return Settings{}, workload.Errorf(workload.Unavailable, "%s: its configuration cannot be read: %w", a.m.Host, err)
	}
	r, err := lenient.Parse(body)
	if err != nil {
		return Settings{}, err
	}
	if mode := cmp.Or(r.Value.Get("bitmain-work-mode").Str(), r.Value.Get("miner-mode").Str()); mode != "" {
		s.Asleep = new(mode == "1")
	}
	for _, p := range r.Value.Get("pools").List() {
		if url := p.Get("url").Str(); url != "" {
			s.Pools = append(s.Pools, PoolSetting{URL: url, User: p.Get("user").Str(), Password: p.Get("pass").Str()})
		}
	}
	return s, nil
}

func (a antminerController) write(ctx context.Context, from, to Settings) error {
	out := map[string]any{}
	for k, v := range from.raw {
		switch k { // These keys are read under one name and written under another.
		case "bitmain-work-mode":
			k = "miner-mode"
		case "bitmain-freq-level":
			k = "freq-level"
		}
		out[k] = v
	}
	mode := fmt.Sprint(out["miner-mode"]) // The mode may be a string or a number.
	if IsAwakeMode(mode) {
		a.m.Remember(ModeFact, mode) // The current mode is saved for waking, because sleep replaces it on the miner.
	} else {
		mode, _ = a.m.wakeMode()
	}
	if to.Asleep != nil && *to.Asleep {
		mode = "1"
	}
	out["miner-mode"] = json.Number(mode)
	var pools []map[string]string
	for i := range 3 {
		p := map[string]string{"url": "", "user": "", "pass": ""}
		if i < len(to.Pools) {
			p = map[string]string{"url": to.Pools[i].URL, "user": to.Pools[i].User, "pass": passwordOrDefault(to.Pools[i])}
		}
		pools = append(pools, p)
	}
	if !samePools(from.Pools, to.Pools) {
		out["pools"] = pools
	}
	body, err := json.Marshal(out)
	if err != nil {
		return workload.Errorf(workload.Internal, "configuration: %w", err)
	}
	_, err = a.m.web.request(ctx, http.MethodPost, "/cgi-bin/set_miner_conf.cgi", body)
	return err
}

func (a antminerController) reboot(ctx context.Context) error {
	_, err := a.m.web.request(ctx, http.MethodPost, "/cgi-bin/reboot.cgi", nil)
	return ignoreNoAnswer(err)
}

func (a antminerController) locate(ctx context.Context, on bool) error {
	_, err := a.m.web.request(ctx, http.MethodPost, "/cgi-bin/blink.cgi", []byte(map[bool]string{true: `{"blink":"true"}`, false: `{"blink":"false"}`}[on]))
	return err
}
