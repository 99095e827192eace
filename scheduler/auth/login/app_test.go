package login

import (
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestAnAppActsForAPersonOnlyWithARefreshToken(t *testing.T) {
	for refresh, want := range map[string]url.Values{
		"":  {"grant_type": {"client_credentials"}, "scope": {"mail"}},
		"r": {"grant_type": {"refresh_token"}, "refresh_token": {"r"}},
	} {
		f := newIssuer(t, (*httptest.Server).StartTLS) // Only its own client trusts it.
		app := App{TokenURL: f.URL + "/token", Client: "sluice", Secret: "s", Scopes: []string{"mail"}, RefreshToken: refresh}
		token, err := app.Token(t.Context(), f.Client())
		expect.NoError(t, err)
		expect.Equal(t, "token", token, "access")
		expect.Equal(t, "request", f.received("/token")[0].PostForm, want)
	}
}
