package control

import (
	"encoding/binary"
	"fmt"
	mathbits "math/bits"
	"net/netip"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// Logins assigns logins to miners. A miner without a login is only read, because Sluice never guesses
// a password, not even the maker's default.
type Logins []LoginRule

// LoginRule gives the login for the miners of one family, one network prefix or one address range. Only one of
// these three is set.
type LoginRule struct {
	Family   parse.Family
	Prefix   netip.Prefix
	From, To netip.Addr
	Login    Login
}

// ParseLogins reads lines of "FAMILY|ADDRESS|RANGE USER PASSWORD". See loginWords.
func ParseLogins(text string) (Logins, error) {
	var out Logins
	text = strings.NewReplacer("\ufeff", "", "\r\n", "\n", "\r", "\n").Replace(text)
	for i, line := range strings.Split(text, "\n") {
		words := loginWords(line)
		if len(words) == 0 {
			continue
		}
		if len(words) != 3 || words[2] == "" {
			return nil, workload.Errorf(workload.Invalid, "line %d: want a family, address or range, then a user and a password", i+1).Hint("put a password in quotes if it has a blank or begins with #")
		}
		rule := LoginRule{Login: Login{words[1], words[2]}}
		if addr, err := netip.ParseAddr(words[0]); err == nil {
			rule.Prefix = netip.PrefixFrom(addr, addr.BitLen())
		} else if prefix, err := netip.ParsePrefix(words[0]); err == nil {
			rule.Prefix = prefix.Masked()
		} else if from, to, ok := ParseRange(words[0]); ok && !to.Less(from) {
			rule.From, rule.To = from, to
		} else if f := parse.Family(words[0]); f.Controllable() || f == parse.IceRiver || len(protocols[f].loginPages) > 0 {
			rule.Family = f
		} else {
			return nil, workload.Errorf(workload.Invalid, "line %d: %q is not an address, a range or a miner family that uses a login", i+1, words[0])
		}
		out = append(out, rule)
	}
	return out, nil
}

// loginWord matches a word in double quotes, in single quotes or without any, and the blank that ends it.
var loginWord = pattern.New(`(?:"([^"]*)"|'([^']*)'|(\S+))(?:\s|$)`)

// loginWords splits a line at blanks. A word may stand in quotes, and an unquoted word that begins with # starts a
// comment.
func loginWords(line string) (words []string) {
	for _, match := range loginWord.FindAllStringSubmatch(line, -1) {
		if strings.HasPrefix(match[3], "#") {
			break
		}
		words = append(words, match[1]+match[2]+match[3])
	}
	return words
}

// For returns the login of a miner, or an empty one if no rule matches. The rule with the fewest
// addresses wins, and then the first.
func (l Logins) For(addr netip.Addr, family parse.Family) Login {
	best, login := -1, Login{}
	for _, r := range l {
		bits := 0
		switch {
		case r.Family != "" && r.Family != family:
			continue
		case r.Prefix.IsValid() && !r.Prefix.Contains(addr):
			continue
		case r.Prefix.IsValid():
			bits = r.Prefix.Bits() + 1
		case r.From.IsValid() && (addr.Less(r.From) || r.To.Less(addr)):
			continue
		case r.From.IsValid(): // A range gets the priority of the smallest network prefix with as many addresses.
			size := binary.BigEndian.Uint32(r.To.AsSlice()) - binary.BigEndian.Uint32(r.From.AsSlice())
			bits = mathbits.LeadingZeros32(size) + 1
		}
		if bits > best {
			best, login = bits, r.Login
		}
	}
	return login
}

// String writes ports as ParsePorts reads them.
func (p Ports) String() string { return fmt.Sprintf("%d,%d,%d,%d", p.RPC, p.Web, p.TLS, p.V3) }

// ParsePorts reads up to four comma-separated ports: cgminer API, HTTP, HTTPS and btminer API 3. A
// port that is omitted keeps its default.
func ParsePorts(text string) (Ports, error) {
	var p Ports
	if text == "" {
		return p, nil
	}
	to := []*int{&p.RPC, &p.Web, &p.TLS, &p.V3}
	words := strings.Split(text, ",")
	if len(words) > len(to) {
		return p, workload.Errorf(workload.Invalid, "invalid ports %q: the limit is four", text)
	}
	for i, w := range words {
		n, err := strconv.Atoi(strings.TrimSpace(w))
		if err != nil || n < 0 || n > 65535 {
			return p, workload.Errorf(workload.Invalid, "invalid ports %q: %q is not a port number", text, w)
		}
		*to[i] = n
	}
	return p, nil
}

// ParseRange reads an IPv4 range such as 10.0.1.10-10.0.1.99 or 10.0.1.10-99.
func ParseRange(word string) (from, to netip.Addr, ok bool) {
	begin, end, _ := strings.Cut(word, "-")
	if !strings.Contains(end, ".") {
		end = begin[:strings.LastIndexByte(begin, '.')+1] + end
	}
	from, _ = netip.ParseAddr(begin)
	to, _ = netip.ParseAddr(end)
	return from, to, from.Is4() && to.Is4()
}
