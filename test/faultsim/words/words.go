// Package words judges what people are told. It keeps what each said of a policy
// document and what the answer was, and finds a policy in force that breaks a promise:
// what was reported as a success is in force until somebody's newer word. Words that
// were said at once may come in any order.
package words

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

// Word is what a person said of one document.
type Word struct {
	N        int
	Key      config.Key
	Back     bool // the document is taken back
	By       string
	Asked    time.Duration
	Answered time.Duration // never: it may take effect for ever
	Fate     Fate
}

const never = time.Duration(math.MaxInt64)

// Fate is what came of a word.
type Fate string

const (
	Open    Fate = "not answered"
	Success Fate = "reported as success"
	Stored  Fate = "stored, not in force"
	Refused Fate = "refused"
	ByHand  Fate = "written with etcdctl"
)

// said stands before a word's number in the reason of an order.
const said = "word "

func (x *Word) String() string {
	what := "gave"
	if x.Back {
		what = "took back"
	}
	return fmt.Sprintf("%s%d (%s %s %s at %.3f, %s)", said, x.N, x.By, what, x.Key, x.Asked.Seconds(), x.Fate)
}

// Keys are the documents that people quarrel about. The last is of the store alone.
var Keys = []config.Key{{Kind: config.KindOverride, Name: "device-n1-0"}, {Kind: config.KindOverride, Name: "curtail-hall"},
	{Kind: config.KindOverride, Name: "cluster-freeze"}, {Kind: config.KindTenant, Name: "a"}}

var rules = map[string]string{"device-n1-0": "scope: {device: n1/0}\nuse: park", "curtail-hall": "scope: {site: hall}\npower: {to: 1kW}", "cluster-freeze": "freeze: true"}

// Reason is that of an order, by which it is known again.
func (x *Word) Reason() string { return said + strconv.Itoa(x.N) }

// Text is the document that the word gives.
func (x *Word) Text() string {
	if x.Key.Kind == config.KindTenant {
		return fmt.Sprintf("kind: Tenant\nname: %s\nguarantee: %d GPU\n", x.Key.Name, x.N)
	}
	return fmt.Sprintf("kind: Override\nname: %s\n%s\nreason: %s\n", x.Key.Name, rules[x.Key.Name], x.Reason())
}

// wordIn reads back which word a document is; 0: none.
func wordIn(d config.Document) int {
	if d.Tenant != nil {
		return d.Tenant.Guarantee
	}
	n, _ := strconv.Atoi(strings.TrimPrefix(d.Override.Reason, said))
	return n
}

// Book is all that was said. It is not safe for concurrent use.
type Book []*Word

// Begin notes a word before it is said.
func (b *Book) Begin(now time.Duration, key config.Key, back bool, by string) *Word {
	x := &Word{N: len(*b) + 1, Key: key, Back: back, By: by, Asked: now, Answered: never, Fate: Open}
	*b = append(*b, x)
	return x
}

// End notes what came of it.
func (x *Word) End(now time.Duration, f Fate) {
	x.Fate = f
	if f != Open {
		x.Answered = now
	}
}

// Broken returns which promise a policy in force breaks, and how; "" where it keeps them.
func (b Book) Broken(now time.Duration, inForce *config.Set) string {
	for _, key := range Keys {
		ours, known := b.standing(key, inForce)
		switch {
		case !known:
			continue
		case ours.Fate == Refused:
			return fmt.Sprintf("what was refused never comes into force: %s is", ours)
		}
		for _, x := range b {
			if x.Key == key && x.Fate == Success && x.Answered <= now && x.Asked > ours.Answered {
				return fmt.Sprintf("what was reported as a success is in force until somebody's newer word: %s is not, but %s", x, ours)
			}
		}
	}
	return ""
}

// standing is the word that is in force on a document; of those that may have taken it
// back the last. It reports false of a document from before.
func (b Book) standing(key config.Key, inForce *config.Set) (*Word, bool) {
	if d, there := inForce.Get(key); there {
		n := wordIn(d)
		if n == 0 || n > len(b) {
			return nil, false
		}
		return b[n-1], true
	}
	ours := &Word{Key: key, Back: true, By: "nobody"}
	for _, x := range b {
		if x.Key == key && x.Back && x.Fate != Refused && x.Answered >= ours.Answered {
			ours = x
		}
	}
	return ours, true
}
