package control

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// avalonController is the controller for Avalon miners, which it configures through the cgminer API.
type avalonController struct{ m *Miner }

func (a avalonController) settings(ctx context.Context) (Settings, error) {
	return a.m.readSettings(ctx)
}

func (a avalonController) write(ctx context.Context, from, to Settings) error {
	if !samePools(from.Pools, to.Pools) && len(to.Pools) > 0 {
		if err := a.setPools(ctx, to.Pools); err != nil {
			return err
		}
	}
	if needsChange(from.Asleep, to.Asleep) {
		return a.setSleep(ctx, *to.Asleep)
	}
	return nil
}

// setPools writes every slot and fills the spare ones with the first pool, so that the miner never
// falls back to a former owner's pool. It then reboots the miner, which reads its pools at startup.
func (a avalonController) setPools(ctx context.Context, pools []PoolSetting) error {
	user := cmp.Or(a.m.Login.User, "admin")
	if err := rejectCommas(append([]PoolSetting{{User: user, Password: a.m.Login.Password}}, pools...)); err != nil {
		return err
	}
	for i := range protocols[parse.Avalon].poolSlots {
		p := pools[0]
		if i < len(pools) {
			p = pools[i]
		}
		if _, err := a.m.sendCGMinerCommand(ctx, "setpool", strings.Join([]string{user, a.m.Login.Password, strconv.Itoa(i), p.URL, p.User, passwordOrDefault(p)}, ",")); err != nil {
			return err
		}
	}
	return a.reboot(ctx)
}

// setSleep puts the miner to sleep or wakes it. The command needs a start time by the miner's own clock, which
// may be wrong, so that clock is read first.
func (a avalonController) setSleep(ctx context.Context, asleep bool) error {
	v, err := a.m.sendCGMinerCommand(ctx, "version", "")
	if err != nil {
		return err
	}
	at, ok := v.Path("STATUS", "When").Int()
	if !ok || at <= 0 {
		at = time.Now().Unix()
	}
	v, err = a.m.sendCGMinerCommand(ctx, "ascset", "0,"+map[bool]string{true: "softoff", false: "softon"}[asleep]+",1:"+strconv.FormatInt(at+2, 10))
	if workload.KindOf(err) == workload.Unavailable && !asleep {
		return nil // A waking miner starts at once and does not answer.
	}
	return a.checkReply(v, err)
}

// checkReply returns an error unless the reply has status "S" or its message confirms the order.
func (a avalonController) checkReply(v lenient.Value, err error) error {
	if err != nil {
		return err
	}
	text := strings.ToLower(v.Path("STATUS", "Msg").Str())
	if v.Path("STATUS", "STATUS").Str() != "S" && !strings.Contains(text, "success") && !strings.Contains(text, "reboot") {
		return workload.Errorf(workload.Denied, "%s refuses: %s", a.m.Host, parse.Sanitize(text, parse.MaxTextBytes))
	}
	return nil
}

func (a avalonController) reboot(ctx context.Context) error {
	v, err := a.m.sendCGMinerCommand(ctx, "ascset", "0,reboot,0")
	return a.checkReply(v, ignoreNoAnswer(err))
}

func (a avalonController) locate(ctx context.Context, on bool) error {
	v, err := a.m.sendCGMinerCommand(ctx, "ascset", "0,led,"+map[bool]string{true: "1-1", false: "1-0"}[on])
	return a.checkReply(v, err)
}
