package scheduler

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// oidcProvider is an OpenID Connect provider by the specifications: discovery, keys, the code flow
// with PKCE (RFC 7636) and the device grant (RFC 8628). Its person is whoever claims says, and
// always agrees at once, on a device once it is told to.
type oidcProvider struct {
	*httptest.Server
	key *rsa.PrivateKey

	mu      sync.Mutex
	claims  map[string]any        // signed
	told    map[string]any        // of userinfo
	codes   map[string]url.Values // of the request that each was given for
	agreed  bool
	polled  int
	says    map[string]any // in its description, beside the usual
	scopes  []string       // that it takes beside those of the standard
	graph   []string       // groups that Microsoft Graph tells
	forNext string         // a nonce that is put in place of the right one
}

const clientID, redirect = "sluice-test", "/login/callback"

func startProvider(t *testing.T) *oidcProvider {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	p := &oidcProvider{key: key, codes: map[string]url.Values{}}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		says := map[string]any{"issuer": p.URL, "authorization_endpoint": p.URL + "/authorize", "token_endpoint": p.URL + "/token", "jwks_uri": p.URL + "/keys", "userinfo_endpoint": p.URL + "/userinfo",
			"device_authorization_endpoint": p.URL + "/device", "response_types_supported": []string{"code"}, "subject_types_supported": []string{"public"}, "id_token_signing_alg_values_supported": []string{"RS256"}}
		maps.Copy(says, p.says)
		answerJSON(w, http.StatusOK, says)
	})
	mux.HandleFunc("POST /v1.0/me/getMemberObjects", func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer a" || p.graph == nil {
			answerJSON(w, http.StatusForbidden, nil)
			return
		}
		answerJSON(w, http.StatusOK, map[string]any{"value": p.graph})
	})
	mux.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		answerJSON(w, http.StatusOK, map[string]any{"keys": []map[string]string{{"kty": "RSA", "use": "sig", "alg": "RS256", "kid": "k1",
			"n": base64.RawURLEncoding.EncodeToString(key.N.Bytes()), "e": base64.RawURLEncoding.EncodeToString(big.NewInt(int64(key.E)).Bytes())}}})
	})
	mux.HandleFunc("GET /userinfo", func(w http.ResponseWriter, r *http.Request) {
		p.mu.Lock()
		defer p.mu.Unlock()
		if r.Header.Get("Authorization") != "Bearer a" {
			answerJSON(w, http.StatusUnauthorized, map[string]string{"error": "invalid_token"})
			return
		}
		answerJSON(w, http.StatusOK, p.told)
	})
	mux.HandleFunc("GET /authorize", func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		back, err := url.Parse(q.Get("redirect_uri"))
		if err != nil || back.Path != redirect || q.Get("client_id") != clientID || q.Get("response_type") != "code" || q.Get("code_challenge_method") != "S256" || q.Get("nonce") == "" {
			answerJSON(w, http.StatusBadRequest, map[string]string{"error": "invalid_request"})
			return
		}
		code := p.code(q)
		back.RawQuery = url.Values{"code": {code}, "state": {q.Get("state")}}.Encode()
		// As Keycloak, it refuses a scope that it does not know. As Dex, it needs those that it does.
		if asked := strings.Fields(q.Get("scope")); !slices.Equal(asked, append([]string{"openid", "profile", "email"}, p.scopes...)) {
			back.RawQuery = url.Values{"error": {"invalid_scope"}, "state": {q.Get("state")}}.Encode()
		}
		http.Redirect(w, r, back.String(), http.StatusFound)
	})
	mux.HandleFunc("POST /device", func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("client_id") != clientID {
			answerJSON(w, http.StatusUnauthorized, map[string]string{"error": "invalid_client"})
			return
		}
		answerJSON(w, http.StatusOK, map[string]any{"device_code": p.code(url.Values{}), "user_code": "BDFG-HJKL", "verification_uri": p.URL + "/activate", "expires_in": 600, "interval": 1})
	})
	mux.HandleFunc("POST /token", p.token)
	p.Server = httptest.NewServer(mux)
	t.Cleanup(p.Close)
	return p
}

func (p *oidcProvider) code(q url.Values) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	code := rand.Text()
	p.codes[code] = q
	return code
}

func (p *oidcProvider) token(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	grant, code := r.FormValue("grant_type"), r.FormValue("code")
	if grant == "urn:ietf:params:oauth:grant-type:device_code" {
		code = r.FormValue("device_code")
		p.polled++
		if !p.agreed {
			answerJSON(w, http.StatusBadRequest, map[string]string{"error": "authorization_pending"})
			return
		}
	}
	asked, known := p.codes[code]
	challenge := sha256.Sum256([]byte(r.FormValue("code_verifier")))
	if !known || (grant == "authorization_code" && (asked.Get("code_challenge") != base64.RawURLEncoding.EncodeToString(challenge[:]) || asked.Get("redirect_uri") != r.FormValue("redirect_uri"))) {
		answerJSON(w, http.StatusBadRequest, map[string]string{"error": "invalid_grant"})
		return
	}
	delete(p.codes, code)
	claims := map[string]any{"iss": p.URL, "aud": clientID, "sub": "1", "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix()}
	if nonce := asked.Get("nonce"); nonce != "" {
		claims["nonce"] = nonce + p.forNext
	}
	for k, v := range p.claims { // each by itself: order does not matter
		claims[k] = v
	}
	answerJSON(w, http.StatusOK, map[string]any{"access_token": "a", "token_type": "Bearer", "expires_in": 3600, "id_token": p.sign(claims)})
}

func (p *oidcProvider) sign(claims map[string]any) string {
	part := func(v any) string {
		data, err := json.Marshal(v)
		if err != nil {
			panic(err) // strings and numbers always marshal
		}
		return base64.RawURLEncoding.EncodeToString(data)
	}
	text := part(map[string]string{"alg": "RS256", "kid": "k1"}) + "." + part(claims)
	sum := sha256.Sum256([]byte(text))
	signature, err := rsa.SignPKCS1v15(rand.Reader, p.key, crypto.SHA256, sum[:])
	if err != nil {
		panic(err) // of a key that was just made
	}
	return text + "." + base64.RawURLEncoding.EncodeToString(signature)
}

// is sets who is at the provider.
func (p *oidcProvider) is(claims map[string]any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.claims, p.told = claims, map[string]any{"sub": "1"}
}

func answerJSON(w http.ResponseWriter, code int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(v) // who has gone needs no answer
}
