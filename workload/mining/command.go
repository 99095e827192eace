// Package mining turns a MineOrder into a miner's command line and a miner's
// answers into Stats. It is pure: the agent supplies what only a node knows
// (device, port), and the leader's documents supply the rest, so that one
// golden file shows what a node will run.
package mining

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// Local is what only the node knows about a miner it starts.
type Local struct {
	Node       workload.NodeID
	DeviceUUID string
	Slot       int
	Site       workload.SiteName
	Seat       workload.Seat // with the node's hall and rack where the device has none of its own
	APIPort    int           // on 127.0.0.1
	APIToken   string
	// Endpoint counts through the order's endpoints, so that a restart after a
	// dead pool tries the next one.
	Endpoint int
}

// placeholders in the order in which errors list them.
var placeholders = []string{"algorithm", "api.port", "api.token", "coin", "device.address", "device.address.x", "device.index", "device.mac", "device.place", "device.slot", "device.uuid", "hall", "node", "pool.endpoint", "pool.endpoints", "pool.host", "pool.name", "pool.password", "pool.port", "pool.tls", "power.cap", "rack", "site", "wallet.address", "watts"}

// Command expands the placeholders of an order. "{{" stands for a literal
// brace. An unknown placeholder is an error: a miner started with "{walet}" as
// its user would work for nobody.
func Command(order workload.MineOrder, local Local) ([]string, error) {
	if len(order.Command) == 0 || order.Command[0] == "" {
		return nil, workload.Errorf(workload.Invalid, "miner %q has no command", order.Miner)
	}
	values, err := valuesOf(order, local)
	if err != nil {
		return nil, err
	}
	argv := make([]string, len(order.Command))
	for i, arg := range order.Command {
		if argv[i], err = expand(arg, values); err != nil {
			return nil, workload.Errorf(workload.Invalid, "miner %q argument %d: %w", order.Miner, i+1, err)
		}
	}
	if ControlsDevice(order) {
		if argv, err = withAllPools(argv, order, local); err != nil {
			return nil, err
		}
		spares, err := spareArgs(order, local)
		if err != nil {
			return nil, err
		}
		argv = slices.Concat(argv, spares, restraintArgs(order))
	}
	return withPassword(argv, order), nil
}

func valuesOf(order workload.MineOrder, local Local) (map[string]string, error) {
	if len(order.Endpoints) == 0 {
		return nil, workload.Errorf(workload.Invalid, "pool %q has no endpoint", order.Pool)
	}
	first := max(local.Endpoint, 0) % len(order.Endpoints)
	endpoint := order.Endpoints[first]
	address := endpoint
	if _, rest, ok := strings.Cut(endpoint, "://"); ok {
		address = rest
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "endpoint %q of pool %q is not host:port: %w", endpoint, order.Pool, err)
	}
	watts := ""
	if order.PowerCap > 0 {
		watts = strconv.FormatInt(order.PowerCap, 10)
	} else if order.Watts > 0 {
		watts = strconv.FormatInt(int64(order.Watts), 10)
	}
	return map[string]string{
		"algorithm": order.Algorithm,
		"api.port":  strconv.Itoa(local.APIPort),
		"api.token": local.APIToken,
		"coin":      string(order.Coin),
		// The miner sees its own device alone (CUDA_VISIBLE_DEVICES by UUID), so
		// that it is the first by the miner's own numbering, whatever its slot.
		"device.index":     "0",
		"device.slot":      strconv.Itoa(local.Slot),
		"device.uuid":      local.DeviceUUID,
		"node":             string(local.Node),
		"site":             workerNamePart(string(local.Site)),
		"hall":             workerNamePart(string(local.Seat.Hall)),
		"rack":             workerNamePart(string(local.Seat.Rack)),
		"device.address":   cmp.Or(local.Seat.Address, unknownPart),
		"device.address.x": workerNamePart(local.Seat.Address),
		"device.mac":       workerNamePart(strings.ReplaceAll(local.Seat.MAC, ":", "")),
		"device.place":     workerNamePart(local.Seat.Place),
		"pool.endpoint":    endpoint,
		"pool.endpoints":   strings.Join(slices.Concat(order.Endpoints[first:], order.Endpoints[:first]), ","), // for miners that fail over by themselves
		"pool.host":        host,
		"pool.name":        string(order.Pool),
		"pool.password":    passwordOf(order),
		"pool.port":        port,
		"pool.tls":         secured(endpoint),
		"power.cap":        strconv.FormatInt(max(order.PowerCap, 0), 10), // 0 = none
		"wallet.address":   order.Wallet,
		"watts":            watts,
	}, nil
}

func expand(arg string, values map[string]string) (string, error) {
	var b strings.Builder
	for i := 0; i < len(arg); {
		open := strings.IndexByte(arg[i:], '{')
		if open < 0 {
			b.WriteString(arg[i:])
			break
		}
		b.WriteString(arg[i : i+open])
		i += open
		if strings.HasPrefix(arg[i:], "{{") {
			b.WriteByte('{')
			i += 2
			continue
		}
		end := strings.IndexByte(arg[i:], '}')
		if end < 0 {
			return "", workload.Errorf(workload.Invalid, "%q has an unclosed brace", arg).Hint("write {{ for a literal brace")
		}
		name, choice, chosen := strings.Cut(arg[i+1:i+end], " ")
		value, ok := values[name]
		if ok && chosen {
			var err error
			if value, err = choose(name, choice, value); err != nil {
				return "", err
			}
		}
		if !ok {
			return "", workload.Errorf(workload.Invalid, "placeholder {%s} is not known", name).Hint("use one of %s", strings.Join(placeholders, ", "))
		}
		b.WriteString(value)
		i += end + 1
	}
	return b.String(), nil
}

// secured tells whether an endpoint is reached by TLS: yes or no.
func secured(endpoint string) string {
	scheme, _, _ := strings.Cut(strings.ToLower(endpoint), "://")
	if strings.Contains(scheme, "ssl") || strings.Contains(scheme, "tls") {
		return "yes"
	}
	return "no"
}

// choose finds a value among the words that a miner has for it: "{algorithm kheavyhash=KASPA}".
// A value that is not listed stays as it is.
func choose(name, choice, value string) (string, error) {
	for _, option := range strings.Fields(choice) {
		from, to, ok := strings.Cut(option, "=")
		if !ok || from == "" {
			return "", workload.Errorf(workload.Invalid, "{%s %s}: %q is not VALUE=WORD", name, choice, option).Hint("write {%s one=ONE two=TWO}", name)
		}
		if from == value {
			value = to
			break
		}
	}
	return value, nil
}

// Chooses reports whether a command has words of its miner's own for some value.
func Chooses(command []string) bool {
	return slices.ContainsFunc(command, func(arg string) bool {
		return slices.ContainsFunc(choice.FindAllString(arg, -1), func(s string) bool { return s != "{{" })
	})
}

// choice matches a placeholder with words to choose from, and a brace that stands for itself.
var choice = pattern.New(`\{\{|\{(algorithm|pool\.tls) [^}]*\}`)

// Resolved fills in what a server knows already, so that older nodes need not know how to choose.
// Where some endpoints of a pool have TLS and others none, the node decides.
func Resolved(order workload.MineOrder) ([]string, error) {
	values := map[string]string{"algorithm": order.Algorithm}
	if !slices.ContainsFunc(order.Endpoints, func(e string) bool { return secured(e) != secured(order.Endpoints[0]) }) && len(order.Endpoints) > 0 {
		values["pool.tls"] = secured(order.Endpoints[0])
	}
	out := slices.Clone(order.Command)
	var failed error
	for i, arg := range out {
		if arg == "{pool.password}" && order.Password == "" {
			arg = DefaultPassword
		}
		out[i] = choice.Get().ReplaceAllStringFunc(arg, func(s string) string {
			name, _, _ := strings.Cut(strings.Trim(s, "{}"), " ")
			if _, known := values[name]; !known {
				return s
			}
			text, err := expand(s, values)
			if err != nil {
				failed = err
			}
			return strings.ReplaceAll(text, "{", "{{")
		})
	}
	return out, failed
}

// Check reports the first placeholder of a command that Command would refuse,
// without needing an order: the validator of Miner documents calls it.
func Check(command []string) error {
	values := make(map[string]string, len(placeholders))
	for _, name := range placeholders {
		values[name] = name
	}
	for _, arg := range command {
		if _, err := expand(arg, values); err != nil {
			return err
		}
	}
	return nil
}

// SameProcess reports whether two orders run the same process, so that a newer
// grant of equal work needs no restart. What the profile expects of the device
// does not reach the process and is left out.
func SameProcess(a, b workload.MineOrder) bool {
	return a.Coin == b.Coin && a.Algorithm == b.Algorithm && a.Pool == b.Pool && a.Wallet == b.Wallet && a.Password == b.Password && a.Miner == b.Miner &&
		slices.EqualFunc(a.Spares, b.Spares, workload.Login.Equal) && a.Restraint == b.Restraint &&
		a.PowerCap == b.PowerCap && slices.Equal(a.Endpoints, b.Endpoints) && slices.Equal(a.Command, b.Command) && a.SHA256 == b.SHA256 &&
		a.Isolation == b.Isolation && a.Clocks == b.Clocks && a.Fan == b.Fan && (!uses(a.Command, "{watts}") || a.Watts == b.Watts)
}

func uses(command []string, placeholder string) bool {
	for _, arg := range command {
		if strings.Contains(arg, placeholder) {
			return true
		}
	}
	return false
}
