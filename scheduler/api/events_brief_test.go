package api

import (
	"bufio"
	"net/http"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
)

// A brief event says that something changed, and does not name the job.
func TestBriefEvents(t *testing.T) {
	s := serve(t)
	req, err := http.NewRequestWithContext(t.Context(), "GET", s.url+"/api/v1/events?brief=true", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+s.tokens[identity.Viewer])
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	lines := bufio.NewScanner(res.Body)
	next := func() string {
		for lines.Scan() {
			if data, ok := strings.CutPrefix(lines.Text(), "data: "); ok {
				return data
			}
		}
		t.Fatal("the stream ended: ", lines.Err())
		return ""
	}
	first := next()
	s.submit(1)
	if second := next(); second == first || !strings.Contains(second, `"resync":true`) || strings.Contains(second, `"phase"`) {
		t.Errorf("after %s came %s", first, second)
	}
}
