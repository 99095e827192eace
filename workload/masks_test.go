package workload

import (
	"strings"
	"testing"
)

func TestKeysInAddressesAreMasked(t *testing.T) {
	for text, want := range map[string]string{
		"url: https://a.example/day?api_key=example-key, path: x":            "url: https://a.example/day?api_key=***, path: x",
		"https://a.example/p?ids=bitcoin,kaspa&k=abc123&day={yyyy}-{mm}-01":  "https://a.example/p?ids=bitcoin,kaspa&k=***&day={yyyy}-{mm}-01",
		"https://a.example/api?documentType=A44&securityToken={secret}":      "",
		"https://a.example/v6/0f3a9c1d7b2e4f6a8c0d/latest/USD?appid=x":       "https://a.example/v6/***/latest/USD?appid=***",
		"https://a.example/day-ahead-prices-2026/de?start=2026-01-31":        "",
		"[stratum+tcp://me:pw@pool.example:3333, https://tok@a.example/x]":   "[stratum+tcp://me:***@pool.example:3333, https://***@a.example/x]",
		"https://a.example/123e4567-e89b-12d3-a456-426614174000/prices.json": "https://a.example/***/prices.json",
	} {
		if want == "" {
			want = text
		}
		if got := MaskURLSecrets(text); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func FuzzWithoutKeys(f *testing.F) {
	f.Add("https://u:p@a.example/x?", "y=1")
	f.Fuzz(func(t *testing.T, before, after string) {
		const key = "k3y0fTheFeed77"
		if got := MaskURLSecrets(before + " https://a.example/x?token=" + key + "&" + after); strings.Contains(got, key) && !strings.Contains(before+after, key) {
			t.Error(got)
		}
	})
}
