package feed

import (
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

func TestASourceNamesItsKey(t *testing.T) {
	key := "first key+/"
	elsewhere := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := fmt.Sprint(r.Header); strings.Contains(got, "first") {
			t.Errorf("another host gets %s", got)
		}
		fmt.Fprint(w, `{"price": 3}`)
	}))
	defer elsewhere.Close()
	publisher := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch got := r.URL.Query().Get("key") + r.Header.Get("X-Key"); {
		case r.URL.Path == "/moved":
			http.Redirect(w, r, elsewhere.URL, http.StatusFound)
		case got == "first key+/":
			fmt.Fprint(w, `{"price": 1}`)
		case got == "second key":
			fmt.Fprint(w, `{"price": 2}`)
		default:
			fmt.Fprintf(w, `{"price": "%s is wrong"}`, got)
		}
	}))
	defer publisher.Close()
	p := &Poller{Secret: func(string) ([]byte, error) { return []byte(key), nil }}
	read := func(path, header string) string {
		src := config.FeedSource{URL: publisher.URL + path, Path: "$.price", Secret: "paid", Header: header}
		set := config.NewSet(config.Document{Kind: config.KindFeed, Name: "paid", Feed: &config.Feed{Unit: "USD/BTC", Currency: "USD", Sources: []config.FeedSource{src}}})
		r := p.Poll(t.Context(), set, 1)[0]
		if told := fmt.Sprint(r); strings.Contains(told, key) {
			t.Errorf("the reading has the key: %s", told)
		}
		return fmt.Sprint(r.Observation.Float() / 1e6)
	}
	got := []string{read("/", "X-Key"), read("/moved?key={secret}", "X-Key"), read("/?key={secret}", "")}
	key = "second key"
	got = append(got, read("/?key={secret}", ""))
	key = "a wrong key"
	read("/?key={secret}", "")
	if strings.Join(got, " ") != "1 3 1 2" {
		t.Errorf("prices: %v", got)
	}
}

func TestAKeyIsMaskedInEverySpelling(t *testing.T) {
	r := request{key: `Zq7+k/ey=9& "ü`}
	var p page
	inJSON, _ := json.Marshal(r.key)
	for _, spelled := range []string{
		r.key, url.QueryEscape(r.key), url.PathEscape(r.key), url.QueryEscape(url.QueryEscape(r.key)), html.EscapeString(r.key),
		string(inJSON[1 : len(inJSON)-1]), `Zq7%2bk\/ey\u003D9&amp; &quot;\u00fc`,
	} {
		if got := p.maskKey(r.key, "bad key <"+spelled+">, price 0.5"); got != "bad key <***>, price 0.5" {
			t.Errorf("%s: %s", spelled, got)
		}
	}
}
