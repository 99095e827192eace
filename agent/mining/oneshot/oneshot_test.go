package oneshot

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestDo(t *testing.T) {
	t.Parallel()
	held := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/echo":
			body, _ := io.ReadAll(r.Body)
			w.WriteHeader(http.StatusTeapot)
			io.WriteString(w, r.Method+" "+r.Header.Get("Authorization")+" "+string(body))
		case "/pieces":
			for range 3 {
				io.WriteString(w, "ab")
				w.(http.Flusher).Flush()
			}
		case "/long":
			io.WriteString(w, strings.Repeat("x", 500))
		case "/away":
			http.Redirect(w, r, "http://other.example/", http.StatusFound)
		case "/hangs":
			io.WriteString(w, "begun")
			w.(http.Flusher).Flush()
			<-held
		}
	}))
	defer server.Close()
	defer close(held)
	for path, want := range map[string]struct {
		status int
		body   string
		cut    bool
	}{
		"/echo":   {http.StatusTeapot, "PUT token hello", false},
		"/pieces": {http.StatusOK, "ababab", false},
		"/long":   {http.StatusOK, strings.Repeat("x", 101), false},
		"/hangs":  {http.StatusOK, "begun", true},
		"/away":   {http.StatusFound, "", false},
	} {
		request, err := http.NewRequestWithContext(context.Background(), http.MethodPut, server.URL+path, strings.NewReader("hello"))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Authorization", "token")
		whole := time.Minute
		if want.cut {
			whole = 2 * time.Second
		}
		response, body, err := Do(request, Limits{Dial: time.Minute, Whole: whole, Bytes: 100})
		if (err != nil) != want.cut || response == nil || response.StatusCode != want.status || string(body) != want.body {
			t.Errorf("%s: %+v, %q, %v", path, response, body, err)
		}
	}
}
