package control

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// avalonController is the controller for Avalon miners, which it configures through the cgminer API. It sends the
// orders of the newest firmware first, and those of older generations if the miner refuses.
type avalonController struct{ m *Miner }

func (a avalonController) settings(ctx context.Context) (Settings, error) {
	s, err := a.m.readSettings(ctx)
	s.Pools = a.m.withinSlots(s.Pools)
	return s, err
}

// check asks for the state of the light, which needs the same access as a sleep.
func (a avalonController) check(ctx context.Context) (Access, error) {
	_, err := a.m.sendCGMinerCommand(ctx, "ascset", "0,led,1-255")
	return Access{Status: LoginUntested, Note: "it takes orders, and checks the password only when its pools change"}, err
}

func (a avalonController) write(ctx context.Context, from, to Settings) error {
	restarted := !samePools(from.Pools, to.Pools) && len(to.Pools) > 0
	if restarted {
		if err := a.setPools(ctx, to.Pools); err != nil {
			return err
		}
		if err := a.reboot(ctx); err != nil { // The miner reads its pools at startup.
			return err
		}
	}
	switch {
	case !needsChange(from.Asleep, to.Asleep):
		return nil
	case *to.Asleep:
		return firstAccepted(
			func() error { return a.schedule(ctx, "softoff") },
			func() error { return a.send(ctx, "ascset", "0", "hashpower", "0") })
	}
	return firstAccepted(
		func() error { return a.schedule(ctx, "softon") },
		func() error {
			if restarted {
				return nil
			}
			return a.reboot(ctx) // Only a restart ends the sleep of an A10.
		})
}

// firstAccepted tries the forms of an order until the miner does not refuse one. If it refuses all, the error
// has each of its answers.
func firstAccepted(forms ...func() error) error {
	var refusals []string
	for _, try := range forms {
		err := try()
		if workload.KindOf(err) != workload.Denied || IsLoginError(MarkLoginError(err)) {
			return err
		}
		refusals = append(refusals, err.Error())
	}
	return workload.Errorf(workload.Denied, "%s", strings.Join(slices.Compact(refusals), "; "))
}

// setPools writes every slot and fills the spare ones with the first pool, so that the miner never
// falls back to a former owner's pool. The API of an A10 has no slots, and takes one pool.
func (a avalonController) setPools(ctx context.Context, pools []PoolSetting) error {
	user, password := cmp.Or(a.m.Login.User, "admin"), a.m.Login.Password
	if err := rejectCommas(append([]PoolSetting{{User: user, Password: password}}, pools...)); err != nil {
		return err
	}
	fillSlots := func(command string, prefix ...string) error {
		for i := range protocols[parse.Avalon].poolSlots {
			p := pools[0]
			if i < len(pools) {
				p = pools[i]
			}
			if err := a.send(ctx, command, append(prefix, user, password, strconv.Itoa(i), p.URL, p.User, passwordOrDefault(p))...); err != nil {
				return err
			}
		}
		if a.m.Recall(onePoolFact, new(bool)) {
			a.m.Remember(onePoolFact, nil) // The firmware has been updated.
		}
		return nil
	}
	setOnlyPool := func() error {
		p := pools[0]
		err := a.send(ctx, "ascset", "0", "setpool", user, password, p.URL, p.User, passwordOrDefault(p))
		if err == nil {
			a.m.Remember(onePoolFact, true)
		}
		return err
	}
	setSlots := func() error { return fillSlots("ascset", "0", "setpool") }
	// The answer cannot choose between these two forms. An A10 could take a slot's number for the pool's address, and an A13
	// answers the form without a slot like a wrong password.
	setByModel := func() error {
		model, err := a.model(ctx)
		if err != nil {
			return err
		}
		if avalonWithSlots.MatchString(model) {
			return firstAccepted(setSlots, setOnlyPool)
		}
		return firstAccepted(setOnlyPool, setSlots)
	}
	return firstAccepted(func() error { return fillSlots("setpool") }, setByModel)
}

// avalonWithSlots matches the numbered models after the A10, such as "Avalon 1346-116".
var avalonWithSlots = pattern.New(`^Avalon A?1[1-9]`)

func (a avalonController) model(ctx context.Context) (string, error) {
	body, err := a.m.query(ctx, "version")
	if err != nil {
		return "", err
	}
	report, err := parse.Replies(body)
	return report.Model, err
}

// schedule orders "softoff" or "softon". Both need a start time by the miner's own clock, which may be wrong, so
// that clock is read first.
func (a avalonController) schedule(ctx context.Context, order string) error {
	v, err := a.m.sendCGMinerCommand(ctx, "version", "")
	if err != nil {
		return err
	}
	at, ok := v.Path("STATUS", "When").Int()
	if !ok || at <= 0 {
		at = time.Now().Unix()
	}
	err = a.send(ctx, "ascset", "0", order, "1:"+strconv.FormatInt(at+2, 10))
	if order == "softon" {
		return ignoreNoAnswer(err) // A waking miner starts at once and does not answer.
	}
	return err
}

// avalonConfirmations occur in the messages with status "I" that confirm an order. Refusals have that status too.
var avalonConfirmations = []string{"success", "reboot", "power off"}

// send sends an order. It returns Denied unless the reply has status "S" or its message confirms the order.
func (a avalonController) send(ctx context.Context, command string, parameters ...string) error {
	v, err := a.m.sendCGMinerCommand(ctx, command, strings.Join(parameters, ","))
	if err != nil {
		return err
	}
	message := v.Path("STATUS", "Msg").Str()
	confirms := func(words string) bool { return strings.Contains(strings.ToLower(message), words) }
	status := cgminerStatus(v)
	if status == "S" || status == "RESTART" || slices.ContainsFunc(avalonConfirmations, confirms) {
		return nil
	}
	return workload.Errorf(workload.Denied, "%s refuses %s: %s", a.m.Host, command, a.m.Login.quote(message))
}

func (a avalonController) reboot(ctx context.Context) error {
	return ignoreNoAnswer(a.send(ctx, "ascset", "0", "reboot", "0"))
}

func (a avalonController) locate(ctx context.Context, on bool) error {
	return a.send(ctx, "ascset", "0", "led", map[bool]string{true: "1-1", false: "1-0"}[on])
}
