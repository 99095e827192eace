package login

import (
	"context"
	"fmt"
	"net/http"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

// App is a program's own account at a provider, such as the one by which a server sends mail.
type App struct {
	TokenURL, Client, Secret string
	Scopes                   []string
	RefreshToken             string // It is set if the app acts for a person who once consented.
}

// Token asks the provider for an access token.
func (a App) Token(ctx context.Context, through *http.Client) (string, error) {
	ctx = context.WithValue(ctx, oauth2.HTTPClient, through)
	source := (&clientcredentials.Config{ClientID: a.Client, ClientSecret: a.Secret, TokenURL: a.TokenURL, Scopes: a.Scopes}).TokenSource(ctx)
	if a.RefreshToken != "" {
		conf := oauth2.Config{ClientID: a.Client, ClientSecret: a.Secret, Endpoint: oauth2.Endpoint{TokenURL: a.TokenURL}}
		source = conf.TokenSource(ctx, &oauth2.Token{RefreshToken: a.RefreshToken})
	}
	token, err := source.Token()
	if err != nil {
		return "", fmt.Errorf("no token from %s: %.300s", a.TokenURL, err)
	}
	return token.AccessToken, nil
}
