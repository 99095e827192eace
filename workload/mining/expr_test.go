package mining

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func reader(t testing.TB, api *workload.MinerAPI) *Reader {
	t.Helper()
	r, err := NewReader(api)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestExpressions(t *testing.T) {
	const doc = `{"a":1.5,"b":null,"s":"2.25","words":"30502;7;x","neg":-1,"huge":1e99,"list":[{"v":1},{"v":null},{"v":2}],"bad":[{"v":1},{"v":"hot"}],
		"none":[{"v":null}],"algos":{"x":{"n":3},"y":{"n":4}},"MHS av":9,"0":8,"empty":[]}`
	for text, want := range map[string]int64{
		"a H/s": 1500, "$.a H/s": 1500, "a kH/s": 1_500_000, "a KH/s": 1_500_000, "s H/s": 2250, "b H/s": -1, "nope H/s": -1, "neg H/s": -1, "huge H/s": -1,
		"b | a H/s": 1500, "nope.x[0] | b | s H/s": 2250, "list[*].v H/s": 3000, "bad[*].v H/s": -1, "none[*].v H/s": -1, "empty[*].v H/s": -1,
		"algos[*].n H/s": 7000, "algos.x.n H/s": 3000, "list[2].v H/s": 2000, "list[9].v H/s": -1, `"MHS av" MH/s`: 9_000_000_000,
		"words[;0] H/s": 30_502_000, "words[;2] H/s": -1, "words[;3] H/s": -1, "words[;1] H/s": 7000, "a * s H/s": 3375, "s - a H/s": 750, "a - s H/s": -1,
		"a - s | a H/s": 1500, "2 * a + s H/s": 5250, "0.001 * a kH/s": 1500, "a[0] H/s": -1, "list.v H/s": -1,
	} {
		r := reader(t, &workload.MinerAPI{Path: "/", Hashrate: text})
		if got, err := r.Parse([]byte(doc)); err != nil || got.Hashrate != want {
			t.Errorf("%s: %d, %v, want %d", text, got.Hashrate, err, want)
		}
	}
	for text, want := range map[string]string{"a": "unit", "a W": "unit", "H/s": "unit", "a + H/s": "is incomplete", "a b H/s": "one of", "a[ H/s": "not closed", "a[x] H/s": "invalid index",
		"a. H/s": "dot", `"a H/s`: "not a valid expression", "": "no expression", "* a H/s": "is expected", "1x H/s": "not a number", "a..b H/s": "empty", `a[-1] H/s`: "invalid index", strings.Repeat("a", 600) + " H/s": "longer"} {
		if _, err := NewReader(&workload.MinerAPI{Path: "/", Hashrate: text, Accepted: "x"}); text != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%.40q: %v, want an error about %q", text, err, want)
		}
	}
	for _, api := range []workload.MinerAPI{{Kind: "t-rex"}, {Path: "summary", Accepted: "a"}, {Path: "/"}, {Transport: "tcp", Accepted: "a"}, {Transport: "tcp", Send: "x", Path: "/", Accepted: "a"},
		{Transport: "udp", Accepted: "a"}, {Path: "/", Accepted: "a", Format: "xml"}, {Path: "/", Send: "x", Accepted: "a"}} {
		if _, err := NewReader(&api); workload.KindOf(err) != workload.Invalid {
			t.Errorf("%+v: %v", api, err)
		}
	}
}

func TestPairsAndBrokenJSON(t *testing.T) {
	r := reader(t, &workload.MinerAPI{Transport: "tcp", Send: "summary", Format: "pairs", Hashrate: "[0].KHS kH/s", Accepted: "[0].ACC", Uptime: "[0].UPTIME s"})
	got, err := r.Parse([]byte("NAME=cpuminer;KHS=12.5;ACC=3;UPTIME=60|\x00"))
	if err != nil || got.Hashrate != 12_500_000 || got.Accepted != 3 || got.Uptime != 60 {
		t.Errorf("%+v %v", got, err)
	}
	if _, err := r.Parse([]byte("nothing here")); err == nil {
		t.Error("nothing is an answer")
	}
	r = reader(t, &workload.MinerAPI{Transport: "tcp", Send: "devs", Accepted: "DEVS[*].Accepted"})
	if got, err := r.Parse([]byte("{\"DEVS\":[{\"Accepted\":1}{\"Accepted\":2}]}\x00")); err != nil || got.Accepted != 3 {
		t.Errorf("%+v %v", got, err)
	}
	if _, err := r.Parse(make([]byte, MaxStats+1)); err == nil {
		t.Error("an endless answer is read")
	}
}

func TestMinus(t *testing.T) {
	a := Stats{Hashrate: 5, Accepted: 10, Rejected: 3, Stale: -1, Work: 100}
	b := Stats{Hashrate: 4, Accepted: 7, Rejected: 3, Stale: 2, Work: 101}
	if got := a.Minus(b); got.Accepted != 3 || got.Rejected != 0 || got.Stale != -1 || got.Work != -1 || got.Hashrate != 5 {
		t.Errorf("%+v", got)
	}
}

// Whatever a document says and a miner answers: no panic, no figure below
// unknown, and what fails claims nothing.
func FuzzReader(f *testing.F) {
	f.Add("hashrate.total[0] | a H/s", "b[*].c - d", []byte(`{"hashrate":{"total":[1234.5,null]},"b":[{"c":1},{"c":null}],"d":"1"}`))
	f.Add(`"x y"[;1] kH/s`, "[0].ACC", []byte(`{"x y":"1;2"}`))
	f.Add("a * b MH/s", "a", []byte(`{"a":1e308,"b":-0}`))
	f.Add("a H/s", "[0].a", []byte("a=1;b=2|\x00"))
	f.Fuzz(func(t *testing.T, hashrate, accepted string, body []byte) {
		for _, format := range []string{"json", "pairs"} {
			r, err := NewReader(&workload.MinerAPI{Path: "/", Format: format, Hashrate: hashrate, Accepted: accepted})
			if err != nil {
				if workload.KindOf(err) != workload.Invalid {
					t.Errorf("%q %q: %v", hashrate, accepted, err)
				}
				return
			}
			got, err := r.Parse(body)
			if got.Hashrate < -1 || got.Accepted < -1 || err != nil && got != Unknown {
				t.Errorf("%q of %q gives %+v, %v", hashrate, body, got, err)
			}
		}
	})
}

// TestWhyAFigureIsNotKnown: a typing error, a unit in the value and a missing field are told apart.
func TestWhyAFigureIsNotKnown(t *testing.T) {
	r, err := NewReader(&workload.MinerAPI{Path: "/", Hashrate: "ethhashrate H/s", Accepted: "ethshares", Rejected: "ethrejectd", Stale: "gpus[0].stale | stales", Power: "powerusages[*] W"})
	if err != nil {
		t.Fatal(err)
	}
	why := r.Why([]byte(`{"ethhashrate":"336745.9h/s","ethrejected":"0","ethshares":"2","powerusages":["73.6W","74.1W"],"gpus":[{"stale":null}]}`))
	for name, want := range map[string]string{"hashrate": `ethhashrate is "336745.9h/s", which is no number`, "rejected": "there is no ethrejectd; perhaps ethrejected is meant", "power": `powerusages[*] is "73.6W", which is no number`,
		"stale": "gpus[0].stale has no figure yet", "accepted": ""} {
		if why[name] != want {
			t.Errorf("%s: %q, want %q", name, why[name], want)
		}
	}
}

// TestTheProxyCountsInKilohashes, in the form of the miner.
func TestTheProxyCountsInKilohashes(t *testing.T) {
	r, err := NewReader(&workload.MinerAPI{Kind: APIXMRig})
	if err != nil {
		t.Fatal(err)
	}
	s, err := r.Parse([]byte(`{"kind":"proxy","uptime":90000,"hashrate":{"total":[15.0,15.0]},"results":{"accepted":1000,"rejected":1,"hashes_total":1350000000}}`))
	if err != nil || s.Hashrate != 15_000_000 || s.Accepted != 1000 || s.Rejected != 1 {
		t.Errorf("%+v, %v", s, err)
	}
}
