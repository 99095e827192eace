package feed

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"
	"unicode"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// request holds a URL and its API key separately. Only fetch combines them.
type request struct{ address, header, key string }

// request builds the request for a source on a day.
func (p *Poller) request(src config.FeedSource, today time.Time) (request, error) {
	r := request{address: expandDate(src.URL, today), header: src.Header}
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

// maskKey masks the API key in a response, because some publishers repeat it in error messages.
func (p *page) maskKey(key, text string) string {
	const shortest = 8 // A shorter key might match part of a price.
	if len(key) < shortest {
		return text
	}
	if p.keyPattern == nil {
		p.keyPattern = compileKeyPattern(key)
	}
	plain := strings.ReplaceAll(text, key, workload.Masked) // This also handles a key that is not UTF-8.
	return p.keyPattern.ReplaceAllLiteralString(plain, workload.Masked)
}

// compileKeyPattern matches a key of which each character may be escaped, as in an address, in JSON or in XML.
func compileKeyPattern(key string) *regexp.Regexp {
	var pattern strings.Builder
	for _, c := range key {
		var inAddress string
		for _, b := range []byte(string(c)) {
			inAddress += fmt.Sprintf("%%(?:25)*%02x", b)
		}
		named := ""
		if !unicode.IsLetter(c) && !unicode.IsDigit(c) {
			named = `|\+|%2b|&[a-z]+;` // These match a space in a form, and entities such as &amp;.
		}
		fmt.Fprintf(&pattern, `(?:(?i:%s|\\u%04x|&#0*%[2]d;|&#x0*%[2]x;%s)|\\?%s)`, inAddress, c, named, regexp.QuoteMeta(string(c)))
	}
	return regexp.MustCompile(pattern.String())
}

// stripKeys removes the API key from a request that is redirected to another host.
func stripKeys(req *http.Request, first *http.Request) {
	req.Header.Del("Referer")
	if req.URL.Host == first.URL.Host {
		return
	}
	for name := range req.Header { // The order does not matter.
		if name != "User-Agent" && name != "Accept" {
			req.Header.Del(name)
		}
	}
}
