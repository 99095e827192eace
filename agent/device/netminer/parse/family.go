package parse

import (
	"cmp"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
)

// Family identifies a miner's firmware, which determines its protocol. It does not name the maker.
type Family string

// These are the known families.
const (
	Antminer   Family = "antminer"
	Whatsminer Family = "whatsminer"
	Braiins    Family = "braiins"
	LuxOS      Family = "luxos"
	Avalon     Family = "avalon"
	Vnish      Family = "vnish"
	AxeOS      Family = "axeos"
	// CGMiner is any other device that answers the cgminer API.
	CGMiner Family = "cgminer"
	// Other is a miner of no known family whose replies have self-explanatory keys.
	Other Family = "other"

	// The following families are recognised too. Most are read through the cgminer API alone.
	Hiveon      Family = "hiveon"
	Marathon    Family = "marathon"
	MSKMiner    Family = "mskminer"
	Goldshell   Family = "goldshell"
	Innosilicon Family = "innosilicon"
	Auradine    Family = "auradine"
	EPIC        Family = "epic"
	IceRiver    Family = "iceriver"
	Hammer      Family = "hammer"
	Elphapex    Family = "elphapex"
	LuckyMiner  Family = "luckyminer"
	SealMiner   Family = "sealminer"
)

// Ability describes how Sluice reads and controls the miners of one firmware family.
type Ability struct {
	Family   Family `json:"family"`
	Make     string `json:"make"`
	Firmware string `json:"firmware"`
	Read     string `json:"read"`  // Read names the API calls for reading.
	Sleep    string `json:"sleep"` // Sleep names those for sleep and wake. It is empty for a read-only family.
	Power    string `json:"power"` // Power names those for a target in watts.
	Pools    string `json:"pools"`
	Actions  string `json:"actions"` // Actions lists the manual actions.
	Login    string `json:"login"`   // Login names the credentials that control needs.
}

// Controllable reports whether Sluice can change the settings of these miners, and not only read them.
func (a Ability) Controllable() bool { return a.Sleep != "" }

// Abilities returns the capability matrix that `sluice agent probe --models` prints. An empty field is
// an ability that Sluice does not use, though the miner may have it.
func Abilities() []Ability {
	return []Ability{
		{Antminer, "Antminer", "stock", "4028 stats summary pools version; CGI", "CGI work mode 1/0", "", "CGI pools", "reboot, light", "digest, root"},
		{Whatsminer, "Whatsminer", "stock, API 2", "4028 summary devs pools get_version get_error_code", "power_off/power_on", "adjust_power_limit", "update_pools", "reboot, light", "admin password, API switch on"},
		{Whatsminer, "Whatsminer", "stock, API 3", "4433 get.miner.status get.device.info", "set.miner.service", "set.miner.power_limit", "set.miner.pools", "reboot, light", "super password"},
		{Braiins, "Antminer, Braiins", "Braiins OS 25.07 and later", "4028 summary devs temps fans pools; REST", "REST actions pause/resume", "REST power-target", "REST pools", "reboot, light", "root password"},
		{Braiins, "Antminer, Braiins", "Braiins OS 21.09 to 25.05", "4028 summary devs temps fans pools", "4028 pause/resume", "GraphQL updateAutotuning", "GraphQL updateGroups, restart", "reboot, light", "root password"},
		{AxeOS, "Bitaxe", "AxeOS", "HTTP system/info", "pause/resume (2.14 and later)", "", "PATCH system, restart", "reboot, light", "none"},
		{LuxOS, "Antminer", "LuxOS", "4028 stats summary power pools temps events", "curtail sleep/wakeup", "powertargetset", "addpool switchpool removepool", "reboot, light", "any: a line that allows it"},
		{Vnish, "Antminer", "Vnish", "4028 stats summary pools; HTTP summary", "HTTP mining/stop, start", "HTTP settings, by presets", "HTTP settings", "reboot, light", "password"},
		{Avalon, "Avalon", "stock", "4028 stats litestats summary pools version", "ascset softoff/softon", "", "setpool, restart", "reboot, light", "admin password"},
		{Avalon, "Avalon", "stock, A10 API", "4028 stats summary pools version", "ascset hashpower/reboot", "", "ascset setpool, restart", "reboot, light", "root password"},
		{EPIC, "Antminer", "ePIC", "HTTP on 4028: summary capabilities network", "HTTP miner Stop/Autostart", "HTTP perpetualtune, where it tunes by watts", "HTTP coin", "reboot, light", "password"},
		{IceRiver, "IceRiver", "stock", "HTTP user/userpanel", "", "", "", "", "that of its page, where it asks"},
		{CGMiner, "any", "cgminer and its descendants", "4028 stats summary devs pools version", "", "", "", "", ""},
	}
}

// Controllable reports whether Sluice can control the family's miners. It only observes the others.
func (f Family) Controllable() bool { return controllable[f] }

// NeedsLogin reports whether Sluice can control the family, but only with a login.
func (f Family) NeedsLogin() bool { return f.Controllable() && f != AxeOS }

// controllable caches Family.Controllable, which is called for every miner several times a second.
var controllable = func() map[Family]bool {
	out := map[Family]bool{}
	for _, a := range Abilities() {
		out[a.Family] = out[a.Family] || a.Controllable()
	}
	return out
}()

// familySignatures map words in a miner's replies to a family. The more specific ones come first, because
// aftermarket firmware often keeps the maker's names.
var familySignatures = []struct {
	text   string
	family Family
}{
	{"BOSMINER", Braiins}, {"BOSER", Braiins}, {"BRAIINS", Braiins}, {"BMMINER BOS_", Braiins}, {"LUXMINER", LuxOS}, {"LUXOS", LuxOS}, {"VNISH", Vnish},
	{"HIVEON", Hiveon}, {"KAONSU", Marathon}, {"RWGLR", MSKMiner}, {"BTMINER", Whatsminer}, {"BITMICRO", Whatsminer}, {"WHATSMINER", Whatsminer},
	{"GCMINER", Auradine}, {"FLUXOS", Auradine}, {"INTCHAINS_QOMO", Goldshell}, {"KDAMINER", Goldshell},
	{"GOLDSHELL", Goldshell}, {"BDMINER", SealMiner}, {"SEALMINER", SealMiner}, {"INNOMINER", Innosilicon}, {"INNOSILICON", Innosilicon}, {"AURADINE", Auradine}, {"ICERIVER", IceRiver}, {"HAMMER", Hammer}, {"ELPHAPEX", Elphapex}, {"AVALON", Avalon}, {"ANTMINER", Antminer},
	{"BITMAIN", Antminer}, {"BMMINER", Antminer},
}

// DetectFamily returns the family of the first signature that occurs in a text, or "".
func DetectFamily(text string) Family {
	up := strings.ToUpper(text)
	for _, s := range familySignatures {
		if hasWordWithPrefix(up, s.text) {
			return s.family
		}
	}
	return ""
}

// hasWordWithPrefix reports whether a word of the text begins with name. Thus "FLUXOS" does not match
// "LUXOS".
func hasWordWithPrefix(text, name string) bool {
	for at := 0; ; at++ {
		i := strings.Index(text[at:], name)
		if i < 0 {
			return false
		}
		at += i
		if at == 0 || text[at-1] < 'A' || text[at-1] > 'Z' {
			return true
		}
	}
}

// Rank orders families by specificity, the most specific lowest. Aftermarket firmware comes before the
// stock firmware that it imitates, and both before plain cgminer.
func (f Family) Rank() int {
	switch f {
	case "":
		return 99
	case CGMiner:
		return 50
	case Other:
		return 60
	case Antminer, Whatsminer, Avalon:
		return 20
	}
	return 10
}

// suggestFamily sets the family if f is more specific than the current one.
func (b *reportBuilder) suggestFamily(f Family) {
	if f != "" && f.Rank() < b.Family.Rank() {
		b.Family = f
	}
}

// familyTraits holds what is true of every miner of a family. A zero field is unknown.
type familyTraits struct {
	maker     string // The family runs on this maker's hardware only.
	firmware  string // This name is empty for a maker's stock firmware.
	algorithm string // This mining algorithm is assumed unless the model implies another.
	maxRate   int64  // No miner of the family reaches this many hashes/s with any algorithm.
}

var traitsByFamily = map[Family]familyTraits{
	Antminer:    {maker: "Antminer"},
	Whatsminer:  {maker: "Whatsminer", algorithm: "sha256d"},
	Braiins:     {firmware: "Braiins OS", algorithm: "sha256d"},
	LuxOS:       {firmware: "LuxOS", algorithm: "sha256d"},
	Avalon:      {maker: "Avalon", algorithm: "sha256d"},
	Vnish:       {firmware: "Vnish"},
	AxeOS:       {maker: "Bitaxe", firmware: "AxeOS", algorithm: "sha256d", maxRate: 100e12},
	Hiveon:      {firmware: "Hiveon"},
	Marathon:    {firmware: "Marathon"},
	MSKMiner:    {firmware: "MSKMiner"},
	Goldshell:   {maker: "Goldshell", maxRate: 200e12},
	Innosilicon: {maker: "Innosilicon", maxRate: 100e12},
	Auradine:    {maker: "Auradine"},
	EPIC:        {firmware: "ePIC"},
	IceRiver:    {maker: "IceRiver", maxRate: 100e12},
	Hammer:      {maker: "Hammer"},
	Elphapex:    {maker: "Elphapex", algorithm: "scrypt", maxRate: 100e9},
	LuckyMiner:  {maker: "LuckyMiner", maxRate: 100e12},
	SealMiner:   {maker: "SealMiner"},
}

// Maker returns the maker of the hardware that the family runs on, or "" if there are several.
func (f Family) Maker() string { return traitsByFamily[f].maker }

// resolveNames sets the final family, maker, model and firmware.
func (b *reportBuilder) resolveNames() {
	switch {
	case b.Family != "":
	case b.bmminerLabels:
		// cgminer labels its summary MHS. bmminer uses GHS, although it calls itself "cgminer" there.
		b.Family = Antminer
		b.warn("make", "", "recognised only by the labels of the summary")
	default:
		b.Family = CGMiner
	}
	b.Model = normalizeModelName(cmp.Or(b.Model, b.fallbackModel))
	for _, f := range []Family{Whatsminer, SealMiner} { // These families omit the maker from the model.
		if b.Family == f && b.Model != "" && !strings.HasPrefix(b.Model, f.Maker()+" ") {
			b.Model = f.Maker() + " " + b.Model
		}
	}
	switch {
	case b.Make != "":
	case strings.HasPrefix(b.Model, "Antminer "):
		b.Make = "Antminer"
	default:
		b.Make = cmp.Or(b.Family.Maker(), makerOf(b.Model))
	}
	switch name := traitsByFamily[b.Family].firmware; {
	case b.Firmware != "":
	case name != "":
		b.Firmware = name
	case b.Family != CGMiner && b.Family != Other:
		b.Firmware = "stock"
	}
}

// makerOf returns the maker from a model that begins with it, such as "VolcMiner D1".
func makerOf(model string) string {
	name, _, more := strings.Cut(model, " ")
	if !more || len(name) < 4 || strings.ContainsAny(name, "0123456789") {
		return ""
	}
	return name
}

// normalizeModelName normalises a model's name.
func normalizeModelName(s string) string {
	s = strings.Join(strings.Fields(strings.NewReplacer("_", " ", "\t", " ").Replace(s)), " ")
	// In "Antminer S19 (Vnish 1.2.0)" the part in brackets names the firmware.
	if i := strings.IndexByte(s, '('); i > 0 {
		s = strings.TrimSpace(s[:i])
	}
	s = strings.TrimSuffix(strings.TrimSuffix(s, " Hiveon"), " Vnish")
	low := strings.ToLower(s)
	for _, p := range []struct{ from, to string }{{"bitmain antminer ", "Antminer "}, {"antminer ", "Antminer "}, {"braiins-am", "am"}, {"whatsminer ", "Whatsminer "}} {
		if strings.HasPrefix(low, p.from) {
			s = p.to + s[len(p.from):]
			low = strings.ToLower(s)
		}
	}
	// Braiins OS uses board names such as "am1-s9" and "am2-s17".
	if rest, ok := strings.CutPrefix(low, "am"); ok {
		if _, model, found := strings.Cut(rest, "-"); found && model != "" {
			return "Antminer " + strings.ToUpper(model[:1]) + model[1:]
		}
	}
	return s
}

// readDescription reads the name and version of the API.
func (b *reportBuilder) readDescription(v lenient.Value) {
	text := Sanitize(v.Str(), MaxTextBytes)
	if text == "" {
		return
	}
	if (b.API == "" && strings.ContainsAny(text, "0123456789")) || DetectFamily(text) != "" {
		b.API = cmp.Or(b.API, text)
	}
	b.suggestFamily(DetectFamily(text))
	up := strings.ToUpper(text)
	switch {
	case strings.HasPrefix(up, "BOSMINER") || strings.HasPrefix(up, "BOSER "):
		// Examples are "BOSminer bosminer-plus-am2-s17 0.8.0-feaec278" and "BOSminer+ 0.2.0-d360818c".
		words := strings.Fields(text)
		if len(words) >= 2 {
			setIfEmpty(&b.Version, words[len(words)-1])
		}
		if strings.HasSuffix(words[0], "+") {
			setIfEmpty(&b.Firmware, "Braiins OS+")
		}
		for _, w := range words[1:] {
			if i := strings.LastIndex(w, "-am"); i > 0 {
				setIfEmpty(&b.fallbackModel, w[i+1:])
				if strings.Contains(w, "-plus-") {
					setIfEmpty(&b.Firmware, "Braiins OS+")
				}
			}
		}
	case strings.HasPrefix(up, "INNOMINER "): // An example is "innominer a11-1".
		if model, _, ok := strings.Cut(up[len("INNOMINER "):], "-"); ok && model != "" {
			setIfEmpty(&b.fallbackModel, Innosilicon.Maker()+" "+model)
		}
	case strings.HasPrefix(up, "LUXMINER "):
		setIfEmpty(&b.Version, strings.Fields(text)[1])
	}
}
