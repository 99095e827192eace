package login

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
)

func TestWhichConfigurationsAreRefused(t *testing.T) {
	for want, edits := range map[string][]func(*Config){
		"<nil>": {
			func(c *Config) { c.Issuer, c.Life = "http://localhost:1", time.Minute },
			func(c *Config) { c.URL, c.Life = "http://[::1]", 720*time.Hour },
			func(c *Config) { c.URL = "https://sluice.example" },
		},
		"--oidc-issuer": {
			func(c *Config) { c.Issuer = "http://192.0.2.1" },
			func(c *Config) { c.Issuer = "ftp://localhost" },
			func(c *Config) { c.Issuer = "https:" },
			func(c *Config) { c.Issuer = ":" },
		},
		"--oidc-client": {func(c *Config) { c.Client = "" }},
		"--oidc-life":   {func(c *Config) { c.Life = time.Second }, func(c *Config) { c.Life = 721 * time.Hour }},
		"--public-url":  {func(c *Config) { c.URL = "http://sluice.example" }, func(c *Config) { c.URL = "ftp://localhost" }},
		"--oidc-cacert": {func(c *Config) { c.CA = os.DevNull }, func(c *Config) { c.CAPEM = "text" }},
	} {
		for _, edit := range edits {
			c := Config{Issuer: "https://login.example", Client: "sluice", Life: time.Hour}
			edit(&c)
			if _, err := New(c); !strings.HasPrefix(fmt.Sprint(err), want) {
				t.Errorf("%+v: got %v, want %s", c, err, want)
			}
		}
	}
}

func TestWhichClaimsGiveAName(t *testing.T) {
	type claims = map[string]any
	unconfirmed := claims{"email": "Ann@a.example", "email_verified": false, "sub": "17"}
	for _, c := range []struct {
		config Config
		claims claims
		want   string
	}{
		{Config{Name: "email"}, unconfirmed, ""},
		{Config{Name: "email", Unverified: true}, unconfirmed, "ann@a.example"},
		{Config{Name: "sub"}, unconfirmed, "17"},
		{Config{Name: "email"}, claims{"preferred_username": "bob"}, ""},
		{Config{Name: "email"}, claims{"preferred_username": "bob", "tid": "t"}, "bob"},
		{Config{Name: "email"}, claims{"preferred_username": "bob", "tid": "t", "email": "b@a.example"}, "b@a.example"},
	} {
		got, err := (&Provider{Config: c.config}).name(c.claims)
		expect.Equal(t, fmt.Sprint(c.claims), got, c.want)
		expect.Equal(t, "refused", err != nil, c.want == "")
	}
}
