// Package parse turns the replies of network ASIC miners into reports, without any input or output.
//
// It validates every value. A value that is missing is unknown. An implausible value is unknown
// too, and a warning gives the reason. See ../DESIGN.md for the rules.
package parse

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// Parse reads recorded or received replies of one miner, in any number and
// order; what each is, it tells by its content. Invalid: no reply is of a kind
// we know. Unavailable: the replies are of a service that is down. A reply
// that is refused by itself costs a warning where another is of use.
func Parse(replies ...[]byte) (Report, error) {
	r, _, err := parse(false, replies)
	return r, err
}

// Examine reads as Parse does, and lists what of the replies was of no use.
func Examine(replies ...[]byte) (Report, []Unused, error) { return parse(true, replies) }

func parse(list bool, replies [][]byte) (r Report, unused []Unused, err error) {
	b := &build{}
	var failed error
	for _, body := range replies {
		if err := b.reply(body); err != nil {
			failed = err
			b.warn("reply", "", "%s", err)
		}
	}
	for _, v := range b.unread {
		if b.known || len(b.refused) == 0 {
			b.spelled(v)
		}
	}
	switch {
	case b.known:
	case failed != nil:
		return Report{}, nil, failed
	case len(b.refused) > 0:
		return Report{}, nil, workload.Errorf(workload.Denied, "the miner refuses: %s", strings.Join(b.refused, "; "))
	case b.said != "":
		return Report{}, nil, workload.Errorf(workload.Invalid, "the miner says %q, which is no reading", b.said)
	default:
		return Report{}, nil, workload.Errorf(workload.Invalid, "the reply is of no kind we know; it has %s", cmp.Or(strings.Join(b.strange, ", "), "no keys"))
	}
	for _, text := range b.refused {
		b.warn("reply", "", "the miner refuses: %s", text)
	}
	b.renamed()
	if list {
		unused = b.unused()
	}
	return b.finish(), unused, nil
}

func (b *build) reply(body []byte) error {
	// Newer Antminers answer /miner_power in plain text.
	head := strings.TrimSpace(string(lenient.UTF8(body[:min(len(body), 64)])))
	if text, ok := strings.CutPrefix(head, "miner power:"); ok {
		b.claim(Antminer)
		b.power("miner power", str(strings.TrimSpace(strings.TrimRight(text, "\x00Ww "))), false)
		return nil
	}
	list, err := lenient.Recording(body)
	if err != nil {
		return err
	}
	for _, r := range list {
		r.Value.Follow()
		b.heard = append(b.heard, r.Value)
		for _, f := range r.Fixes {
			b.warn("reply", "", "%s", f)
		}
		if r.Truncated {
			b.Partial = true
			b.warn("reply", "", "the reply ends in its middle; its beginning is used")
		}
		b.cut = r.Truncated
		known, refused := b.known, len(b.refused)
		b.known = false
		if b.root(r.Value, 0); !b.known && refused == len(b.refused) {
			b.unread = append(b.unread, r.Value)
		}
		b.known = b.known || known
	}
	return nil
}

// root tells by its keys what a reply is.
func (b *build) root(v lenient.Value, depth int) {
	if depth > 2 {
		return
	}
	switch {
	case v.Kind == lenient.Array:
		if slices.ContainsFunc(v.Items, func(p lenient.Value) bool { return p.Has("url") && p.Has("user") }) {
			b.claim(Other)
			b.pools(v.Items)
			return
		}
		if b.braiinsPools(v) || b.vnishChips(v) || b.epicList(v) {
			return
		}
		for _, item := range v.Items {
			b.root(item, depth+1)
		}
	case v.Has("ASICModel") || v.Has("hashRate") && v.Has("frequency"):
		b.axeOS(v)
	case v.Get("statistics").Kind == lenient.Array && v.Get("labels").Kind == lenient.Array:
		b.axeHistory(v.Get("labels"), v.Get("statistics"))
	case antminerPage(v):
		b.antminerCGI(v)
	case v.Get("summary").Has("ghs5s"):
		b.antminerStatus(v)
	case v.Get("data").Has("rtpow"):
		b.iceRiver(v.Get("data"))
	case v.Has("hashrate_realtime"):
		b.marathon(v)
	case epicPage(v):
		b.epic(v)
	case v.Has("code") && (v.Has("msg") || v.Has("desc")) && !v.Has("STATUS"):
		b.whatsminerV3(v)
	case vnishMiner(v.Get("miner")) || v.Has("fw_name") || v.Has("full_name") && v.Has("algorithm") || v.Has("miner_state") || v.Get("current_preset").Kind == lenient.Object:
		b.vnish(v)
	case v.Path("data", "bos").Kind == lenient.Object || v.Path("data", "bosminer").Kind == lenient.Object:
		b.braiinsGraph(v.Get("data"))
	case b.complains(v):
	case b.braiinsREST(v):
	case depth == 0 && written(v, 0): // its words are read with those of others
	default:
		b.envelope(v, depth)
	}
}

// envelope reads a reply of the cgminer API, whose sections are lists beside
// STATUS; a joined command wraps each of them under the command's name.
func (b *build) envelope(v lenient.Value, depth int) {
	b.status(v.Get("STATUS"))
	if s := v.Get("STATUS"); depth == 0 && s.Kind == lenient.String && len(s.Text) > 1 && len(v.Members) <= 2 { // {"STATUS":"RESTART"}
		b.said = Sanitize(s.Str(), MaxTextBytes)
	}
	b.sensors(v.Get("METADATA"))
	b.described(v.Get("Description"))
	if info := v.Get("INFO"); info.Kind == lenient.Object { // newer Antminer CGI
		b.claim(Antminer)
		b.known = true
		b.models(info.Get("type").Str())
		set(&b.Version, info.Get("miner_version").Str())
		set(&b.Built, info.Get("CompileTime").Str())
	}
	for _, m := range v.Members {
		section := strings.ToUpper(m.Key)
		read, known := sections[section]
		if m.Key != "STATUS" && len(b.strange) < 8 {
			b.strange = append(b.strange, Sanitize(m.Key, 32))
		}
		switch {
		case section == "STATUS" || section == "ID" || section == "WHEN" || section == "INFO" || section == "CODE" || section == "DESCRIPTION":
		case section == "MSG":
			b.message(v, m.Value)
		case wrapped(m.Value):
			for _, inner := range m.Value.List() {
				b.root(inner, depth+1)
			}
		case known && m.Value.Kind >= lenient.Array:
			if items := m.Value.List(); len(items) > 0 && items[0].Kind == lenient.Object {
				b.known = b.known || enveloped(v)
				read(b, items)
			}
		case m.Value.Kind >= lenient.Array && !enveloped(v): // several replies by the names of their pages
			b.root(m.Value, depth+1)
		}
	}
}

// wrapped reports whether a member of a joined command is a whole reply.
func wrapped(v lenient.Value) bool {
	return slices.ContainsFunc(v.List(), enveloped)
}

// enveloped reports whether a value is a whole reply of the cgminer API. In
// capitals: newer Antminers have a "status" in each section.
func enveloped(v lenient.Value) bool {
	return slices.ContainsFunc(v.Members, func(m lenient.Member) bool { return m.Key == "STATUS" && m.Value.Kind >= lenient.Array })
}

// sections of the cgminer API; each gets the items of its list. It is set by
// a function, as the readers refer to it themselves.
var sections map[string]func(*build, []lenient.Value)

func init() {
	sections = map[string]func(*build, []lenient.Value){
		"STATS": (*build).stats, "SUMMARY": (*build).summary, "DEVS": (*build).devs, "EDEVS": (*build).devs, "POOLS": (*build).pools,
		"VERSION": (*build).version, "DEVDETAILS": (*build).devDetails, "TEMPS": (*build).temps, "FANS": (*build).fans,
		"POWER": (*build).luxPower, "TUNERSTATUS": (*build).tuner, "NOTIFY": (*build).notify, "CONFIG": (*build).config,
		"EVENTS": (*build).events, "PSUMONITORING": (*build).supply, "PSU": (*build).supply, "FAN": (*build).fans, "PSUFLAGS": (*build).supplyFlags,
		"ASC": (*build).devs, "PGA": (*build).devs, "GPU": (*build).devs, "LCD": (*build).lcd, "COIN": (*build).coin, "PROFILE": func(*build, []lenient.Value) {},
		"IPREPORT": spellSection("report"), "TEMPERATURE": spellSection("temperature"), "MODE": spellSection("mode"), // of Auradine
	}
}

// spellSection reads a section whose keys say what they mean.
func spellSection(name string) func(*build, []lenient.Value) {
	return func(b *build, items []lenient.Value) { b.spellList(name, items[:min(len(items), listLimit)], 0) }
}

// status reads the head of an envelope: who answers, and whether it refuses.
func (b *build) status(v lenient.Value) {
	for _, s := range v.List() {
		b.described(s.Get("Description"))
		if s.Get("STATUS").Str() == "S" && DetectFamily(s.Get("Description").Str()) != "" {
			b.known = true // who answers is something, though the rest be of no use
		}
		b.claim(DetectFamily(s.Get("Msg").Str()))
		switch code := s.Get("STATUS").Str(); code {
		case "E", "F":
			b.refused = append(b.refused, Sanitize(cmp.Or(s.Get("Msg").Str(), "STATUS "+code), MaxTextBytes))
		case "S", "I", "W":
			b.said = Sanitize(s.Get("Msg").Str(), MaxTextBytes)
		}
	}
}

// complains reads what is an error and nothing else: a login that was refused,
// a page that is not there.
func (b *build) complains(v lenient.Value) bool {
	if v.Has("enc") && len(v.Members) <= 3 {
		b.refused = append(b.refused, "its reply is encrypted for the original caller")
		return true
	}
	if v.Has("STATUS") || len(v.Members) > 5 {
		return false
	}
	var texts []string
	if list := v.Get("errors"); list.Kind == lenient.Array && v.Has("data") { // GraphQL
		for _, e := range list.Items {
			texts = append(texts, e.Get("message").Str())
		}
	}
	for _, key := range []string{"error", "err", "message", "detail"} {
		if m := v.Get(key); m.Kind == lenient.String {
			texts = append(texts, m.Str())
		}
	}
	text := Sanitize(strings.Join(texts, "; "), MaxTextBytes)
	if text != "" {
		b.refused = append(b.refused, text)
	}
	return text != ""
}

var (
	// bareAntminer matches what old firmware calls its models: "S7".
	bareAntminer = pattern.New(`^[DLSTZ]\d`)
	// elphapex matches models of a maker who took over the pages of Antminers
	// with all their keys.
	elphapex = pattern.New(`(?i)^DG[ \d-]`)
)

// models notes a model and the firmware that its text names.
func (b *build) models(text string) {
	switch {
	case text == "":
		return
	case bareAntminer.MatchString(text):
		text = "Antminer " + text
	case elphapex.MatchString(text):
		b.claim(Elphapex)
	case strings.HasPrefix(strings.ToLower(text), "braiins-"):
		b.claim(Braiins)
	}
	b.claim(DetectFamily(text))
	if i := strings.Index(strings.ToLower(text), "(vnish"); i >= 0 {
		set(&b.Version, strings.Trim(text[i+len("(vnish"):], " )"))
	}
	set(&b.Model, text)
}
