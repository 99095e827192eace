package control

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// identifyTimeout bounds the probing of one address.
const identifyTimeout = 3 * time.Second

// Identity describes the kind of miner that was found at an address.
type Identity struct {
	Family parse.Family `json:"family"`
	Sign   string       `json:"sign"`         // Sign says what revealed the family, such as "login realm".
	V3     bool         `json:"v3,omitempty"` // V3 is set if the miner speaks Whatsminer API 3.
}

// realmSignatures map the realm of an HTTP login challenge to a family.
var realmSignatures = []struct {
	realm  string
	family parse.Family
}{{"antminer", parse.Antminer}, {"blackminer", parse.Hammer}, {"daoge", parse.Elphapex}}

// pageSignatures map words on a miner's home page to a family. The more specific ones come first.
var pageSignatures = []struct {
	text   string
	family parse.Family
}{
	{"braiins os", parse.Braiins}, {"luxor firmware", parse.LuxOS}, {"axeos", parse.AxeOS}, {"lucky miner", parse.LuckyMiner}, {"cloud-box", parse.Goldshell}, {"anthillos", parse.Vnish},
	{"miner web dashboard", parse.EPIC}, {"avalon", parse.Avalon}, {"dragonmint", parse.Innosilicon}, {"miner ui", parse.Auradine}, {"/cgi-bin/luci", parse.Whatsminer},
}

// Identify finds out what kind of miner is at an address, by probing all its ports at once. The most
// specific answer wins, because aftermarket firmware keeps the maker's names. It sends no login and
// nothing that could change a miner. It returns NotFound if the host is no known miner, and
// Unavailable if nothing answers.
func Identify(ctx context.Context, host string, ports Ports) (Identity, error) {
	ports = ports.withDefaults()
	ctx, cancel := context.WithTimeout(ctx, identifyTimeout)
	defer cancel()
	type found struct {
		Identity
		answered bool
	}
	probes := []func() found{
		func() found { id, ok := probeCGMiner(ctx, host, ports); return found{id, ok} },
		func() found { id, ok := probePage(ctx, "http", host, ports.Web); return found{id, ok} },
		func() found { id, ok := probePage(ctx, "https", host, ports.TLS); return found{id, ok} },
		func() found { id, ok := probeV3(ctx, host, ports.V3); return found{id, ok} },
	}
	results := make(chan found, len(probes))
	for _, p := range probes {
		go func() { results <- p() }()
	}
	var best found
	for range probes {
		f := <-results
		best.answered = best.answered || f.answered
		if f.Family.Rank() < best.Family.Rank() {
			best.Identity = f.Identity
		} else if f.Family == best.Family && f.V3 {
			best.V3 = true
		}
		if best.Family != "" && best.Family.Rank() <= 10 {
			return best.Identity, nil // No other probe can be more specific.
		}
	}
	switch {
	case best.Family != "":
		return best.Identity, nil
	case best.answered:
		return Identity{}, workload.Errorf(workload.NotFound, "%s responds, but is not a supported miner", host)
	}
	return Identity{}, workload.Errorf(workload.Unavailable, "%s does not answer", host)
}

// probeCGMiner identifies a miner through the cgminer API, and reports whether the port answered.
func probeCGMiner(ctx context.Context, host string, ports Ports) (Identity, bool) {
	answered := false
	best := Identity{}
	for _, name := range []string{"version", "devdetails"} {
		body, err := cgminerRequest(ctx, host, ports.RPC, name, "")
		if err != nil {
			if !answered {
				return best, false // The service is absent, so the second command would fail too.
			}
			continue
		}
		answered = true
		family := parse.DetectFamily(string(body))
		// "ANTMINER" in devdetails names only the hardware, which may run other firmware.
		if family == parse.Antminer && name == "devdetails" {
			family = ""
		}
		if family == "" && isComplete(body) && best.Family == "" && strings.Contains(strings.ToUpper(string(body)), `"STATUS"`) {
			family = parse.CGMiner
		}
		if family.Rank() < best.Family.Rank() {
			best = Identity{Family: family, Sign: "API " + name}
		}
		if best.Family.Rank() <= 10 {
			break
		}
	}
	return best, answered
}

// probePage identifies a miner by its home page or login challenge, and reports whether the port
// answered.
func probePage(ctx context.Context, scheme, host string, port int) (Identity, bool) {
	w := newHTTPClient(scheme, host, port, Login{})
	var redirects []string
	w.client.CheckRedirect = func(next *http.Request, via []*http.Request) error {
		redirects = append(redirects, next.URL.Scheme)
		return checkRedirectSameHost(next, via)
	}
	a, err := w.do(ctx, http.MethodGet, "/", nil)
	if err != nil {
		return Identity{}, false
	}
	if a.status == http.StatusUnauthorized {
		challenge := strings.ToLower(a.header.Get("WWW-Authenticate"))
		for _, s := range realmSignatures {
			if strings.Contains(challenge, `realm="`+s.realm) {
				return Identity{Family: s.family, Sign: "login realm"}, true
			}
		}
	}
	page := strings.ToLower(string(a.body[:min(len(a.body), 256<<10)]))
	for _, s := range pageSignatures {
		if !strings.Contains(page, s.text) {
			continue
		}
		if s.family == parse.Whatsminer && !(scheme == "https" || (len(redirects) > 0 && redirects[0] == "https")) {
			continue // Many routers have this path too.
		}
		return Identity{Family: s.family, Sign: "page"}, true
	}
	if hasIceRiverTitle(string(a.body)) {
		return Identity{Family: parse.IceRiver, Sign: "page title"}, true
	}
	return Identity{}, true
}

// hasIceRiverTitle reports whether a page has the title of an IceRiver's web panel: "user interface" in Chinese.
func hasIceRiverTitle(page string) bool {
	const words = "\u7528\u6237\u754c\u9762"
	i := strings.Index(strings.ToLower(page), "<title>")
	return i >= 0 && strings.HasPrefix(strings.TrimSpace(page[i+len("<title>"):]), words)
}

// probeV3 identifies a Whatsminer through API 3, which needs no login, and reports whether the port answered.
func probeV3(ctx context.Context, host string, port int) (Identity, bool) {
	conn, err := dial(ctx, host, port)
	if err != nil {
		return Identity{}, false
	}
	defer conn.Close()
	body, err := v3RoundTrip(ctx, conn, []byte(`{"cmd":"get.device.info"}`))
	if err != nil {
		return Identity{}, true
	}
	if text := string(body); strings.Contains(text, `"code"`) && strings.Contains(text, `"msg"`) {
		return Identity{Family: parse.Whatsminer, Sign: "API 3", V3: true}, true
	}
	return Identity{}, true
}
