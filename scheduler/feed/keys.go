package feed

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"
	"unicode"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

// request is an address with the key that it is asked with. Only fetch puts the two together.
type request struct{ address, header, key string }

// request is how a source is asked on a day.
func (p *Poller) request(src config.FeedSource, today time.Time) (request, error) {
	r := request{address: dated(src.URL, today), header: src.Header}
	if src.Secret == "" {
		return r, nil
	}
	if p.Secret == nil {
		return r, workload.Errorf(workload.Unavailable, "only the servers can read secret %s", src.Secret).Hint("apply the Feed, then sluice feed check NAME")
	}
	key, err := p.Secret(src.Secret)
	r.key = string(key)
	return r, err
}

func (r request) url() string {
	return strings.ReplaceAll(r.address, config.SecretInURL, strings.ReplaceAll(url.QueryEscape(r.key), "+", "%20"))
}

// without takes the page's key out of an answer: some publishers repeat it in their complaints.
func (p *page) without(key, text string) string {
	const shortest = 8 // a shorter one may be a part of a price
	if len(key) < shortest {
		return text
	}
	if p.spelled == nil {
		p.spelled = spellings(key)
	}
	plain := strings.ReplaceAll(text, key, workload.Masked) // also a key that is not UTF-8
	return p.spelled.ReplaceAllLiteralString(plain, workload.Masked)
}

// spellings matches a key of which each character may be escaped, as in an address, in JSON or in XML.
func spellings(key string) *regexp.Regexp {
	var pattern strings.Builder
	for _, c := range key {
		var inAddress string
		for _, b := range []byte(string(c)) {
			inAddress += fmt.Sprintf("%%(?:25)*%02x", b)
		}
		named := ""
		if !unicode.IsLetter(c) && !unicode.IsDigit(c) {
			named = `|\+|%2b|&[a-z]+;` // a space in a form; &amp; and its like
		}
		fmt.Fprintf(&pattern, `(?:(?i:%s|\\u%04x|&#0*%[2]d;|&#x0*%[2]x;%s)|\\?%s)`, inAddress, c, named, regexp.QuoteMeta(string(c)))
	}
	return regexp.MustCompile(pattern.String())
}

// forgetKeys keeps the key of a request from the host to which it is redirected.
func forgetKeys(req *http.Request, first *http.Request) {
	req.Header.Del("Referer")
	if req.URL.Host == first.URL.Host {
		return
	}
	for name := range req.Header { // each alone
		if name != "User-Agent" && name != "Accept" {
			req.Header.Del(name)
		}
	}
}
