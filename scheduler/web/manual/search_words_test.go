package manual

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestWhatCountsAsOneTypo(t *testing.T) {
	for typed, want := range map[string]bool{
		"pols": true, "poools": true, "piols": true, "polos": true, "pool": true, "poolss": true, "poosl": true, "ools": true,
		"pools": false, "poo": false, "pxxls": false, "poxos": false, "polxs": false, "polox": false, "pooxy": false, "poos!!": false,
	} {
		expect.Equal(t, typed, [2]bool{isOneTypoApart(typed, "pools"), isOneTypoApart("pools", typed)}, [2]bool{want, want})
	}
}

func TestShortWordsAndWordsWithDigitsAreNotCorrected(t *testing.T) {
	for typed, want := range map[string]string{"minre": "miner", "pooz": "pooz", "pool7": "pool7"} {
		got, err := correctSpelling(t.Context(), typed)
		expect.NoError(t, err)
		expect.Equal(t, typed, got, want)
	}
	expect.Equal(t, "a correct question is repeated", strings.Contains(ask(t, "backup pool"), "Showing results for"), false)
}
