package mining

import (
	"bytes"
	"encoding/json"
	"math"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Stats is what a miner says about itself. Negative means not known.
type Stats struct {
	Hashrate int64 // milli-hashes/s
	Accepted int64 // shares
	Rejected int64 // shares, for whatever reason; stale ones among them where the miner counts them so
	Stale    int64 // shares that came too late
	// Work is what the accepted shares stand for by their difficulty, in
	// thousands of hashes: the only rate of a miner that a pool has checked.
	Work   int64
	Power  int64 // milliwatts
	Uptime int64 // seconds
	// Difficulty is the work of one share now, in thousands of hashes. It is 0 if unknown.
	Difficulty int64
	// Idle is set where the miner says that it has no pool.
	Idle bool
}

// Unknown are the Stats of a miner that says nothing.
var Unknown = Stats{Hashrate: -1, Accepted: -1, Rejected: -1, Stale: -1, Work: -1, Power: -1, Uptime: -1}

// API kinds of miners that need no mapping.
const (
	APIPractice = "practice"
	APIXMRig    = "xmrig"
)

// kinds are the mappings that have a name. The averages of xmrig are of 10 s,
// 60 s and 15 min; each is null until its span has passed, so the first that is
// filled is the freshest. Its hashes_total is the accepted shares' difficulty.
var kinds = map[string]workload.MinerAPI{APIPractice: xmrig, APIXMRig: xmrig}

var xmrig = workload.MinerAPI{
	Path:     "/2/summary",
	Hashrate: "hashrate.total[0] | hashrate.total[1] | hashrate.total[2] H/s",
	Accepted: "results.shares_good | results.accepted",
	Rejected: "results.shares_total - results.shares_good | results.rejected",
	Stale:    "connection.stale",
	Work:     "results.hashes_total H",
	Uptime:   "uptime s",
	Pool:     "connection.uptime s",
}

// MaxStats bounds the answer of a miner; a longer one is refused.
const MaxStats = 256 << 10

// Reader reads the answers of one sort of miner.
type Reader struct {
	API    workload.MinerAPI // with the kind's own filled in
	fields [9]*expr
	named  bool // a known kind, and no mapping of one's own
}

// NewReader checks how a miner is asked; nil stands for the xmrig kind, which
// Sluice's own miners speak. Invalid: it names no kind, or an expression cannot
// be read.
func NewReader(api *workload.MinerAPI) (*Reader, error) {
	if api == nil {
		api = &workload.MinerAPI{Kind: APIXMRig}
	}
	a := *api
	if a.Kind != "" {
		known, ok := kinds[a.Kind]
		if !ok {
			return nil, workload.Errorf(workload.Invalid, "miner API kind %q is not one of practice, xmrig", a.Kind).
				Hint("write a mapping instead; see fleet/miners.md#add-a-custom-miner")
		}
		a = known
	}
	switch a.Transport {
	case "", "http":
		if a.Transport = "http"; a.Send != "" {
			return nil, workload.Errorf(workload.Invalid, "send is only valid with transport tcp")
		}
		if !strings.HasPrefix(a.Path, "/") {
			return nil, workload.Errorf(workload.Invalid, "path %q does not begin with a slash", a.Path)
		}
	case "tcp":
		if a.Path != "" || a.Send == "" {
			return nil, workload.Errorf(workload.Invalid, "transport tcp requires send and does not accept path")
		}
	default:
		return nil, workload.Errorf(workload.Invalid, "transport %q is neither http nor tcp", a.Transport)
	}
	if a.Format == "" {
		a.Format = "json"
	}
	if a.Format != "json" && a.Format != "pairs" {
		return nil, workload.Errorf(workload.Invalid, "format %q is neither json nor pairs", a.Format)
	}
	if a.Hashrate == "" && a.Accepted == "" {
		return nil, workload.Errorf(workload.Invalid, "neither hashrate nor accepted is mapped")
	}
	r := &Reader{API: a, named: api.Kind != ""}
	for i, f := range []struct{ name, sort, text string }{{"hashrate", "hashrate", a.Hashrate}, {"accepted", "count", a.Accepted}, {"rejected", "count", a.Rejected},
		{"stale", "count", a.Stale}, {"work", "work", a.Work}, {"power", "power", a.Power}, {"uptime", "uptime", a.Uptime}, {"pool", "uptime", a.Pool},
		{"difficulty", "work", a.Difficulty}} {
		if f.text == "" {
			continue
		}
		var err error
		if r.fields[i], err = compile(f.text, f.sort); err != nil {
			return nil, workload.Errorf(workload.Invalid, "%s: %w", f.name, err)
		}
	}
	return r, nil
}

// Parse reads one answer. Miners are foreign programs: any figure may be
// missing, null, negative or absurd; such a one stays unknown and the others
// still count. Invalid: nothing of it can be read.
func (r *Reader) Parse(body []byte) (Stats, error) {
	if len(body) > MaxStats {
		return Unknown, workload.Errorf(workload.Invalid, "the miner's response has %d bytes; the limit is %d", len(body), MaxStats)
	}
	doc, err := document(bytes.TrimRight(body, "\x00 \r\n"), r.API.Format)
	if err != nil {
		return Unknown, workload.Errorf(workload.Invalid, "cannot parse the miner's response: %w", err)
	}
	var v [9]int64
	for i, f := range r.fields {
		v[i] = f.eval(doc)
	}
	if r.named && v[0] > 0 {
		// xmrig-proxy answers in the same form, and counts in kilohashes.
		if o, ok := doc.(map[string]any); ok && o["kind"] == "proxy" && v[0] < math.MaxInt64/1000 {
			v[0] *= 1000
		}
	}
	return Stats{Hashrate: v[0], Accepted: v[1], Rejected: v[2], Stale: v[3], Work: v[4], Power: v[5], Uptime: v[6], Idle: v[7] == 0, Difficulty: max(v[8], 0)}, nil
}

// Why says of each mapped figure that an answer does not tell, by its name, what stands in its
// place or which key is missing.
func (r *Reader) Why(body []byte) map[string]string {
	doc, err := document(bytes.TrimRight(body, "\x00 \r\n"), r.API.Format)
	if err != nil {
		return nil
	}
	out := map[string]string{}
	for i, name := range []string{"hashrate", "accepted", "rejected", "stale", "work", "power", "uptime", "pool", "difficulty"} {
		if f := r.fields[i]; f != nil && f.eval(doc) < 0 {
			out[name] = f.explainFailure(doc)
		}
	}
	return out
}

func document(body []byte, format string) (any, error) {
	if format == "pairs" {
		return pairs(body)
	}
	doc, err := decode(body)
	if err != nil {
		// cgminer's descendants forget a comma between objects.
		if fixed := bytes.ReplaceAll(body, []byte("}{"), []byte("},{")); len(fixed) != len(body) {
			if again, errAgain := decode(fixed); errAgain == nil {
				return again, nil
			}
		}
	}
	return doc, err
}

func decode(body []byte) (any, error) {
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	var doc any
	if err := decoder.Decode(&doc); err != nil {
		return nil, err
	}
	switch doc.(type) {
	case map[string]any, []any:
		return doc, nil
	}
	return nil, workload.Errorf(workload.Invalid, "expected a JSON object or array")
}

// pairs reads KEY=VALUE;KEY=VALUE| as ccminer and cpuminer answer. Several
// records, separated by bars, become a list; a key that is repeated keeps its
// last value.
func pairs(body []byte) (any, error) {
	var list []any
	for record := range strings.SplitSeq(string(body), "|") {
		object := map[string]any{}
		for field := range strings.SplitSeq(record, ";") {
			if key, value, ok := strings.Cut(field, "="); ok && key != "" {
				object[strings.TrimSpace(key)] = value
			}
		}
		if len(object) > 0 {
			list = append(list, object)
		}
	}
	if len(list) == 0 {
		return nil, workload.Errorf(workload.Invalid, "no KEY=VALUE pairs found")
	}
	return list, nil
}

// ReportsWork reports whether Minus can give the work behind the accepted shares.
func (s Stats) ReportsWork() bool { return s.Work >= 0 || s.Difficulty > 0 }

// Minus is what a miner has done since it answered old; what either does not
// know stays unknown, and so does all where it has begun anew.
func (s Stats) Minus(old Stats) Stats {
	d := func(now, then int64) int64 {
		if now < 0 || then < 0 || now < then {
			return -1
		}
		return now - then
	}
	done := Stats{Hashrate: s.Hashrate, Accepted: d(s.Accepted, old.Accepted), Rejected: d(s.Rejected, old.Rejected), Stale: d(s.Stale, old.Stale),
		Work: d(s.Work, old.Work), Power: s.Power, Uptime: s.Uptime, Idle: s.Idle}
	if s.Work < 0 && done.Accepted >= 0 && s.Difficulty > 0 {
		done.Work = workload.MulDiv(done.Accepted, s.Difficulty, 1, workload.Down)
	}
	return done
}
