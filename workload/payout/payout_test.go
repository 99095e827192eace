package payout

import (
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func key(t *testing.T) ed25519.PrivateKey {
	t.Helper()
	text, public, err := NewKey()
	if err != nil {
		t.Fatal(err)
	}
	k, err := ReadKey(text)
	if err != nil || Public(k) != public || CheckKey(public) != nil {
		t.Fatalf("%s: %v", public, err)
	}
	return k
}

func TestSignatureCoversAllItSays(t *testing.T) {
	k := key(t)
	terms := Sign(k, workload.PayoutTerms{Coin: "BTC", Address: "bc1ours", Endpoints: []string{"stratum+tcp://b:1", "stratum+tcp://a:1"}})
	if !Signed(Public(k), terms) {
		t.Fatal("its own signature is refused")
	}
	other := terms
	other.Endpoints = []string{"stratum+tcp://a:1", "stratum+tcp://b:1"}
	if !Signed(Public(k), other) {
		t.Error("the order of endpoints matters")
	}
	for name, change := range map[string]func(*workload.PayoutTerms){
		"coin": func(t *workload.PayoutTerms) { t.Coin = "BCH" }, "address": func(t *workload.PayoutTerms) { t.Address += "x" },
		"one more pool": func(t *workload.PayoutTerms) { t.Endpoints = append(slices.Clone(t.Endpoints), "stratum+tcp://evil:1") },
		"one less":      func(t *workload.PayoutTerms) { t.Endpoints = t.Endpoints[:1] },
		"no signature":  func(t *workload.PayoutTerms) { t.Signature = "" },
		"a line within": func(t *workload.PayoutTerms) {
			t.Address = "bc1ours\"\npool \"stratum+tcp://a:1"
			t.Endpoints = t.Endpoints[:1]
		},
	} {
		wrong := terms
		change(&wrong)
		if Signed(Public(k), wrong) {
			t.Errorf("%s: still signed", name)
		}
	}
	if Signed(Public(key(t)), terms) || Signed("", terms) || Signed("x", terms) {
		t.Error("any key will do")
	}
}

// A node that was away for two changes of key follows them; nobody else's key is followed.
func TestKeysSucceedOneAnother(t *testing.T) {
	first, second, third, thief := key(t), key(t), key(t), key(t)
	p := &workload.Payouts{Key: Public(third), Before: []workload.PayoutKey{SignSuccessor(second, Public(third)), SignSuccessor(first, Public(second))}}
	for _, k := range []ed25519.PrivateKey{first, second, third} {
		if !VerifyKeyChain(Public(k), p) {
			t.Errorf("%s is not followed", Public(k))
		}
	}
	if VerifyKeyChain(Public(thief), p) || VerifyKeyChain(Public(first), nil) || VerifyKeyChain("", p) {
		t.Error("a stranger's key is followed")
	}
	for name, forged := range map[string]*workload.Payouts{
		"another successor": {Key: Public(thief), Before: p.Before},
		"his own word":      {Key: Public(thief), Before: []workload.PayoutKey{{Key: Public(first), Signature: SignSuccessor(thief, Public(thief)).Signature}}},
		"no word":           {Key: Public(thief), Before: []workload.PayoutKey{{Key: Public(first)}}},
	} {
		if VerifyKeyChain(Public(first), forged) {
			t.Errorf("%s is followed", name)
		}
	}
}

func TestJudge(t *testing.T) {
	k := key(t)
	p := &workload.Payouts{Key: Public(k), Terms: []workload.PayoutTerms{Sign(k, workload.PayoutTerms{Coin: "BTC", Address: "bc1ours", Endpoints: []string{"a:1", "b:1"}}), {Coin: "RVN", Address: "RStranger", Endpoints: []string{"a:1"}, Signature: "eA=="}}}
	order := workload.MineOrder{Coin: "BTC", Wallet: "bc1ours", Endpoints: []string{"b:1"}, Miner: "m", Command: []string{"/opt/m", "-u", "{wallet.address}.{node}"}}
	for _, c := range []struct {
		change func(*workload.MineOrder)
		want   string
	}{
		{func(*workload.MineOrder) {}, ""},
		{func(o *workload.MineOrder) { o.Wallet = "bc1evil" }, "pay BTC to bc1evil at b:1, which the payout key has not signed"},
		{func(o *workload.MineOrder) { o.Endpoints = []string{"b:1", "evil:1"} }, "at b:1 and evil:1, which"},
		{func(o *workload.MineOrder) { o.Endpoints = nil }, "has not signed"},
		{func(o *workload.MineOrder) { o.Coin, o.Wallet, o.Endpoints = "RVN", "RStranger", []string{"a:1"} }, "has not signed"},
		{func(o *workload.MineOrder) { o.Command = []string{"/opt/m", "-u", "me"} }, "does not name the wallet"},
		{func(o *workload.MineOrder) {
			o.Command = append(slices.Clone(o.Command), "-u", "bc1q7472ej2nhsxk8ahynt2ugu6rz2cd447v7mj9le")
		}, `has "bc1q7472ej2nhsxk8ahynt2ugu6rz2cd447v7mj9le" in it`},
		{func(o *workload.MineOrder) { o.Command = append(slices.Clone(o.Command), "--proxy=evil.example:3333") }, `has "evil.example:3333" in it`},
	} {
		o := order
		c.change(&o)
		if !strings.Contains(ValidateOrder(SignedTerms(p.Key, p), o), c.want) || (c.want == "") != (ValidateOrder(SignedTerms(p.Key, p), o) == "") {
			t.Errorf("%+v: %q, want %q", o, ValidateOrder(SignedTerms(p.Key, p), o), c.want)
		}
	}
	if ValidateOrder(SignedTerms(p.Key, nil), order) == "" {
		t.Error("without terms all is well")
	}
}

func TestStray(t *testing.T) {
	for _, fine := range []string{"--api-bind-http", "127.0.0.1:{api.port}", "--http-host=127.0.0.1", "{pool.host}:{pool.port}", "0.0.0.0:{api.port}", "R:127.0.0.1", "[::1]:4028", "http://127.0.0.1:1/x", "--algo", "x", "12:30", "{{a}}",
		"stratum+tcp://{pool.host}:{pool.port}", "{wallet.address}.{node}-{device.slot}", "--config=/opt/miners/a.json", "localhost:80", "/var/lib/miners0123456789012345678901234567/a"} {
		if word := findRedirect(fine); word != "" {
			t.Errorf("%q leads elsewhere by %q", fine, word)
		}
	}
	for _, bad := range []string{"stratum+ssl://evil.example:1", "http://evil/", "192.0.2.1:3333", "-o=a.example:443", "RUvFyDuZGMixC3Wav6WbTpssby27B9GrYU", "kaspa:qrv7p0t9pfrvsy44tq9hp6lss2vrtczmav3vefa3y6r8lp6dqq4lsw0afea28",
		"{wallet.address},1BvBMSEYstWetqTFn5Au4m4GFg7xJaNVN2", "user@evil.example:22"} {
		if findRedirect(bad) == "" {
			t.Errorf("%q passes", bad)
		}
	}
}

func TestReadKeyRefuses(t *testing.T) {
	for _, text := range []string{"", "x", "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"} {
		if _, err := ReadKey([]byte(text)); err == nil {
			t.Errorf("%q is a key", text)
		}
	}
	if err := CheckKey("none"); err == nil || workload.NextOf(err) == "" {
		t.Error(err)
	}
}

func TestAnOrderNeedsItsCoinAndPasswordSignedAndPlainWords(t *testing.T) {
	type order = workload.MineOrder
	terms := []workload.PayoutTerms{{Coin: "BTC", Address: "ours", Endpoints: []string{"a", "b"}, Logins: []string{Login("a", "x")}}}
	for name, c := range map[string]struct {
		change func(*order)
		want   string
	}{
		"as signed":               {func(*order) {}, ""},
		"punctuation in a name":   {func(o *order) { o.Algorithm = "rx/0_a-b+c.d" }, ""},
		"a long option":           {func(o *order) { o.Command[1] = "--a_very_long_name_of_an_option" }, ""},
		"a file with a mode":      {func(o *order) { o.Command[1] = "miner.json:ro" }, ""},
		"another coin":            {func(o *order) { o.Coin = "BCH" }, "would pay BCH"},
		"another password":        {func(o *order) { o.Password = "c=LTC" }, "this password"},
		"the password elsewhere":  {func(o *order) { o.Endpoints = []string{"a", "b"} }, "this password"},
		"a wallet as algorithm":   {func(o *order) { o.Algorithm = strings.Repeat("q", minAddressLen) }, "as its algorithm"},
		"a pipe in a pool's name": {func(o *order) { o.Pool = "a|b" }, "as its pool's name"},
		"a variable":              {func(o *order) { o.Command[1] = "$USER" }, `has "$" in it`},
	} {
		o := order{Coin: "BTC", Wallet: "ours", Endpoints: []string{"a"}, Password: "x", Command: []string{"m", "-u", "{wallet.address}"}}
		c.change(&o)
		if got := ValidateOrder(terms, o); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyAnEd25519KeyInAPrivateKeyBlockIsRead(t *testing.T) {
	other, err := ecdh.X25519().GenerateKey(rand.Reader)
	expect.NoError(t, err)
	for block, private := range map[string]any{"PRIVATE KEY": other, "CERTIFICATE": key(t)} {
		der, err := x509.MarshalPKCS8PrivateKey(private)
		expect.NoError(t, err)
		_, err = ReadKey(pem.EncodeToMemory(&pem.Block{Type: block, Bytes: der}))
		expect.Equal(t, block, workload.KindOf(err), workload.Invalid)
	}
}

func TestNothingMayFollowAKeyOrASignature(t *testing.T) {
	k := key(t)
	expect.Equal(t, "key", workload.KindOf(CheckKey(Public(k)+"!")), workload.Invalid)
	terms := Sign(k, workload.PayoutTerms{})
	terms.Signature += "!"
	expect.Equal(t, "signed", Signed(Public(k), terms), false)
}
