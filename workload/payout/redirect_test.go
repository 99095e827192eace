package payout

import (
	"bytes"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhichWordsMayRedirectAPayout(t *testing.T) {
	for word, want := range map[string]bool{
		strings.Repeat("09AZaz", minAddressLen)[:minAddressLen]: true,
		strings.Repeat("ab-", minAddressLen):                    false,
		"a:b@pool.example:3333":                                 true, "pool.example:3333/x": true, "tcp://192.0.2.1": true, "192.0.2.1:1": true,
		"192.0.2.1": false, "127.0.0.1:1": false, "0.0.0.0:1": false, "tcp://me@localhost/x": false, "file:///x": false, "gpu:0": false,
	} {
		expect.Equal(t, word, mayRedirect(word), want)
	}
}

func TestPlaceholdersHideNoText(t *testing.T) {
	for arg, want := range map[string]string{"a{b}c": "a\x00c", "a{{b}": "a{b}", "a{b": "a{b"} {
		expect.Equal(t, arg, withoutPlaceholders(arg), want)
	}
}

func TestASignatureCoversTheLogins(t *testing.T) {
	expect.Equal(t, "the same text", bytes.Equal(signedText(workload.PayoutTerms{Logins: []string{"a"}}), signedText(workload.PayoutTerms{})), false)
}

func TestAnArgumentMayBeginWithAPlaceholder(t *testing.T) {
	expect.Equal(t, "text", withoutPlaceholders("{a}{b}c"), "\x00\x00c")
}
