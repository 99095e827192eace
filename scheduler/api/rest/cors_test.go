package rest

import (
	"testing"
)

func TestMalformedOriginsAreRefused(t *testing.T) {
	for _, bad := range []string{"dash.example.org", "https://dash.example.org/app", "null", "https://*.example.org", "https://u@dash.example.org", ""} {
		if got, err := parseOrigins([]string{bad}); err == nil {
			t.Errorf("%q is taken as %q", bad, got)
		}
	}
}
