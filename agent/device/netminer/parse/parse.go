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

// Replies builds a report from the replies of one miner, in any number and order. It recognises each
// by its content. A bad reply only causes a warning if another is usable. Otherwise the error is
// Invalid for an unknown format, Denied for a refusal, and Unavailable for a service that is down.
func Replies(replies ...[]byte) (Report, error) {
	r, _, err := parseReplies(false, replies)
	return r, err
}

// Examine parses a miner's replies as Replies does, and also lists the keys that it does not know.
func Examine(replies ...[]byte) (Report, []Unused, error) { return parseReplies(true, replies) }

func parseReplies(listUnused bool, replies [][]byte) (r Report, unused []Unused, err error) {
	b := &reportBuilder{}
	var failed error
	for _, body := range replies {
		if err := b.readReply(body); err != nil {
			failed = err
			b.warn("reply", "", "%s", err)
		}
	}
	for _, v := range b.unrecognized {
		if b.recognized || len(b.refusals) == 0 {
			b.readGeneric(v)
		}
	}
	switch {
	case b.recognized:
	case failed != nil:
		return Report{}, nil, failed
	case len(b.refusals) > 0:
		return Report{}, nil, workload.Errorf(workload.Denied, "the miner refuses: %s", strings.Join(b.refusals, "; "))
	case b.statusText != "":
		return Report{}, nil, workload.Errorf(workload.Invalid, "the miner says %q, but returned no statistics", b.statusText)
	default:
		return Report{}, nil, workload.Errorf(workload.Invalid, "unknown reply format: it has %s", cmp.Or(strings.Join(b.unknownKeys, ", "), "no keys"))
	}
	for _, text := range b.refusals {
		b.warn("reply", "", "the miner refuses: %s", text)
	}
	b.readRenamedKeys()
	if listUnused {
		unused = b.unusedKeys()
	}
	return b.finish(), unused, nil
}

func (b *reportBuilder) readReply(body []byte) error {
	// Newer Antminers answer /miner_power in plain text.
	head := strings.TrimSpace(string(lenient.UTF8(body[:min(len(body), 64)])))
	if text, ok := strings.CutPrefix(head, "miner power:"); ok {
		b.suggestFamily(Antminer)
		b.addPower("miner power", textValue(strings.TrimSpace(strings.TrimRight(text, "\x00Ww "))), false)
		return nil
	}
	list, err := lenient.Recording(body)
	if err != nil {
		return err
	}
	for _, r := range list {
		r.Value.TrackReads()
		b.replies = append(b.replies, r.Value)
		for _, f := range r.Fixes {
			b.warn("reply", "", "%s", f)
		}
		if r.Truncated {
			b.Partial = true
			b.warn("reply", "", "the reply ends in its middle; its beginning is used")
		}
		b.truncated = r.Truncated
		known, refused := b.recognized, len(b.refusals)
		b.recognized = false
		b.readValue(r.Value, 0)
		if !b.recognized && refused == len(b.refusals) {
			b.unrecognized = append(b.unrecognized, r.Value)
		}
		b.recognized = b.recognized || known
	}
	return nil
}

// readValue recognises a reply by its keys and calls the matching reader.
func (b *reportBuilder) readValue(v lenient.Value, depth int) {
	if depth > 2 {
		return
	}
	switch {
	case v.Kind == lenient.Array:
		if slices.ContainsFunc(v.Items, func(p lenient.Value) bool { return p.Has("url") && p.Has("user") }) {
			b.suggestFamily(Other)
			b.readPools(v.Items)
			return
		}
		if b.readBraiinsPools(v) || b.readVnishChips(v) || b.readEPICChips(v) {
			return
		}
		for _, item := range v.Items {
			b.readValue(item, depth+1)
		}
	case v.Has("ASICModel") || (v.Has("hashRate") && v.Has("frequency")):
		b.readAxeOS(v)
	case v.Get("statistics").Kind == lenient.Array && v.Get("labels").Kind == lenient.Array:
		b.readAxeHistory(v.Get("labels"), v.Get("statistics"))
	case isAntminerPage(v):
		b.readAntminerCGI(v)
	case v.Get("summary").Has("ghs5s"):
		b.readAntminerStatus(v)
	case v.Get("data").Has("rtpow"):
		b.readIceRiver(v.Get("data"))
	case v.Has("hashrate_realtime"):
		b.readMarathon(v)
	case isEPICPage(v):
		b.readEPIC(v)
	case v.Has("code") && (v.Has("msg") || v.Has("desc")) && !v.Has("STATUS"):
		b.readWhatsminerV3(v)
	case isVnishMiner(v.Get("miner")) || v.Has("fw_name") || (v.Has("full_name") && v.Has("algorithm")) || v.Has("miner_state") || v.Get("current_preset").Kind == lenient.Object:
		b.readVnish(v)
	case v.Path("data", "bos").Kind == lenient.Object || v.Path("data", "bosminer").Kind == lenient.Object:
		b.readBraiinsGraphQL(v.Get("data"))
	case b.readErrorReply(v):
	case b.readBraiinsREST(v):
	case depth == 0 && hasUnitObjects(v, 0): // This reply has an unknown format, and readGeneric reads it after all others.
	default:
		b.readEnvelope(v, depth)
	}
}

// readEnvelope reads a reply of the cgminer API, which has STATUS and a list for each section. The
// reply to a batch nests one such reply under each command's name.
func (b *reportBuilder) readEnvelope(v lenient.Value, depth int) {
	b.readStatus(v.Get("STATUS"))
	if s := v.Get("STATUS"); depth == 0 && s.Kind == lenient.String && len(s.Text) > 1 && len(v.Members) <= 2 { // The reply may be just {"STATUS":"RESTART"}.
		b.statusText = Sanitize(s.Str(), MaxTextBytes)
	}
	b.readSensorLocations(v.Get("METADATA"))
	b.readDescription(v.Get("Description"))
	if info := v.Get("INFO"); info.Kind == lenient.Object { // Newer Antminer CGI pages have this header.
		b.suggestFamily(Antminer)
		b.recognized = true
		b.setModel(info.Get("type").Str())
		setIfEmpty(&b.Version, info.Get("miner_version").Str())
		setIfEmpty(&b.Built, info.Get("CompileTime").Str())
	}
	for _, m := range v.Members {
		section := strings.ToUpper(m.Key)
		read, known := sectionReaders[section]
		if m.Key != "STATUS" && len(b.unknownKeys) < 8 {
			b.unknownKeys = append(b.unknownKeys, Sanitize(m.Key, 32))
		}
		switch {
		case section == "STATUS" || section == "ID" || section == "WHEN" || section == "INFO" || section == "CODE" || section == "DESCRIPTION":
		case section == "MSG":
			b.readBtminerMessage(v, m.Value)
		case containsEnvelope(m.Value):
			for _, inner := range m.Value.List() {
				b.readValue(inner, depth+1)
			}
		case known && m.Value.Kind >= lenient.Array:
			if items := m.Value.List(); len(items) > 0 && items[0].Kind == lenient.Object {
				b.recognized = b.recognized || isEnvelope(v)
				read(b, items)
			}
		case m.Value.Kind >= lenient.Array && !isEnvelope(v): // A recording may hold several replies under the names of their pages.
			b.readValue(m.Value, depth+1)
		}
	}
}

// containsEnvelope reports whether v is or lists a complete cgminer reply, as the members of a batch reply do.
func containsEnvelope(v lenient.Value) bool {
	return slices.ContainsFunc(v.List(), isEnvelope)
}

// isEnvelope reports whether a value is a complete reply of the cgminer API. STATUS must be in
// capitals, because newer Antminers have a "status" in each section.
func isEnvelope(v lenient.Value) bool {
	return slices.ContainsFunc(v.Members, func(m lenient.Member) bool { return m.Key == "STATUS" && m.Value.Kind >= lenient.Array })
}

// sectionReaders maps each section of the cgminer API to the reader of its items. It is set in init to
// avoid an initialisation cycle.
var sectionReaders map[string]func(*reportBuilder, []lenient.Value)

func init() {
	sectionReaders = map[string]func(*reportBuilder, []lenient.Value){
		"STATS": (*reportBuilder).readStats, "SUMMARY": (*reportBuilder).readSummary, "DEVS": (*reportBuilder).readDevs, "EDEVS": (*reportBuilder).readDevs, "POOLS": (*reportBuilder).readPools,
		"VERSION": (*reportBuilder).readVersion, "DEVDETAILS": (*reportBuilder).readDevDetails, "TEMPS": (*reportBuilder).readTemps, "FANS": (*reportBuilder).readFans,
		"POWER": (*reportBuilder).readLuxPower, "TUNERSTATUS": (*reportBuilder).readTuner, "NOTIFY": (*reportBuilder).readNotify, "CONFIG": (*reportBuilder).readConfig,
		"EVENTS": (*reportBuilder).readEvents, "PSUMONITORING": (*reportBuilder).readSupplyPower, "PSU": (*reportBuilder).readSupplyPower, "FAN": (*reportBuilder).readFans, "PSUFLAGS": (*reportBuilder).readSupplyFlags,
		"ASC": (*reportBuilder).readDevs, "PGA": (*reportBuilder).readDevs, "GPU": (*reportBuilder).readDevs, "LCD": (*reportBuilder).readLCD, "COIN": (*reportBuilder).readCoinAlgorithm, "PROFILE": func(*reportBuilder, []lenient.Value) {},
		"IPREPORT": genericSectionReader("report"), "TEMPERATURE": genericSectionReader("temperature"), "MODE": genericSectionReader("mode"), // Auradine has these sections.
	}
}

// genericSectionReader returns a reader for a section with self-explanatory keys.
func genericSectionReader(name string) func(*reportBuilder, []lenient.Value) {
	return func(b *reportBuilder, items []lenient.Value) {
		b.readGenericList(name, items[:min(len(items), maxListItems)], 0)
	}
}

// readStatus reads a reply's STATUS, which names the firmware and says whether the command was
// refused.
func (b *reportBuilder) readStatus(v lenient.Value) {
	for _, s := range v.List() {
		b.readDescription(s.Get("Description"))
		if s.Get("STATUS").Str() == "S" && DetectFamily(s.Get("Description").Str()) != "" {
			b.recognized = true // The reply identifies the firmware, so it is kept even if it has no other data.
		}
		b.suggestFamily(DetectFamily(s.Get("Msg").Str()))
		switch code := s.Get("STATUS").Str(); code {
		case "E", "F":
			b.refusals = append(b.refusals, Sanitize(cmp.Or(s.Get("Msg").Str(), "STATUS "+code), MaxTextBytes))
		case "S", "I", "W":
			b.statusText = Sanitize(s.Get("Msg").Str(), MaxTextBytes)
		}
	}
}

// readErrorReply reads a reply that is only an error, such as a refused login or a missing page.
func (b *reportBuilder) readErrorReply(v lenient.Value) bool {
	if v.Has("enc") && len(v.Members) <= 3 {
		b.refusals = append(b.refusals, "its reply is encrypted for the original caller")
		return true
	}
	if v.Has("STATUS") || len(v.Members) > 5 {
		return false
	}
	var texts []string
	if list := v.Get("errors"); list.Kind == lenient.Array && v.Has("data") { // GraphQL reports errors in this form.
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
		b.refusals = append(b.refusals, text)
	}
	return text != ""
}

var (
	// bareAntminerModel matches a model without its maker, such as "S7" in old firmware.
	bareAntminerModel = pattern.New(`^[DLSTZ]\d`)
	// elphapexModel matches the models of Elphapex, whose pages copy those of Antminers.
	elphapexModel = pattern.New(`(?i)^DG[ \d-]`)
)

// setModel stores the model name if none is known yet, and infers the firmware family from it.
func (b *reportBuilder) setModel(text string) {
	switch {
	case text == "":
		return
	case bareAntminerModel.MatchString(text):
		text = "Antminer " + text
	case elphapexModel.MatchString(text):
		b.suggestFamily(Elphapex)
	case strings.HasPrefix(strings.ToLower(text), "braiins-"):
		b.suggestFamily(Braiins)
	}
	b.suggestFamily(DetectFamily(text))
	if i := strings.Index(strings.ToLower(text), "(vnish"); i >= 0 {
		setIfEmpty(&b.Version, strings.Trim(text[i+len("(vnish"):], " )"))
	}
	setIfEmpty(&b.Model, text)
}
