package place

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/xml"
	"errors"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// fakeStore is a bucket that accepts only requests that name its key and region. test/real has a store that checks signatures.
type fakeStore struct {
	access Access
	page   int // page is the number of names in one response.
	mu     sync.Mutex
	files  map[string][]byte // The key is the path.
}

func (s *fakeStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	refuse := func(status int, code string) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, "<Error><Code>"+code+"</Code><Message>see the manual</Message></Error>")
	}
	body, err := io.ReadAll(r.Body)
	sum := sha256.Sum256(body)
	if payload := r.Header.Get("X-Amz-Content-Sha256"); err != nil || payload != hex.EncodeToString(sum[:]) {
		refuse(http.StatusBadRequest, "XAmzContentSHA256Mismatch")
		return
	}
	at, err := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date"))
	if err != nil || time.Since(at).Abs() > 15*time.Minute {
		refuse(http.StatusForbidden, "RequestTimeTooSkewed")
		return
	}
	if r.Method == http.MethodPut { // Object Lock demands this checksum.
		short := md5.Sum(body)
		if r.Header.Get("Content-MD5") != base64.StdEncoding.EncodeToString(short[:]) {
			refuse(http.StatusBadRequest, "InvalidRequest")
			return
		}
	}
	if r.Header.Get("X-Amz-Security-Token") != s.access.Token {
		refuse(http.StatusBadRequest, "ExpiredToken")
		return
	}
	if !strings.Contains(r.Header.Get("Authorization"), "Credential="+s.access.Key+at.Format("/20060102/")+s.access.Region+"/") {
		refuse(http.StatusForbidden, "SignatureDoesNotMatch")
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	bucket, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	switch {
	case bucket != "my-backups":
		refuse(http.StatusNotFound, "NoSuchBucket")
	case r.Method == http.MethodPut:
		s.files[key] = body
	case r.Method == http.MethodDelete:
		delete(s.files, key)
		w.WriteHeader(http.StatusNoContent)
	case key != "":
		data, ok := s.files[key]
		if !ok {
			refuse(http.StatusNotFound, "NoSuchKey")
			return
		}
		w.Header().Set("Last-Modified", at.Format(http.TimeFormat))
		_, _ = w.Write(data)
	default:
		q := r.URL.Query()
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(s.files)), func(n string) bool { return !strings.HasPrefix(n, q.Get("prefix")) })
		from, _ := strconv.Atoi(strings.TrimPrefix(q.Get("continuation-token"), "to+ken/"))
		type content struct{ Key string }
		var out struct {
			XMLName               xml.Name `xml:"ListBucketResult"`
			IsTruncated           bool
			NextContinuationToken string `xml:",omitempty"`
			Contents              []content
		}
		for _, n := range names[from:min(from+s.page, len(names))] {
			out.Contents = append(out.Contents, content{n})
		}
		if from+s.page < len(names) {
			out.IsTruncated, out.NextContinuationToken = true, "to+ken/"+strconv.Itoa(from+s.page)
		}
		_ = xml.NewEncoder(w).Encode(out)
	}
}

func TestPlaces(t *testing.T) {
	access := Access{Key: "key", Secret: "secret/+", Region: "eu-1"}
	store := &fakeStore{access: access, page: 2, files: map[string][]byte{"other": []byte("x"), "of us/deeper/a-9": []byte("x")}}
	server := httptest.NewServer(store)
	defer server.Close()
	dir := t.TempDir()
	for _, address := range []string{dir, "s3:" + server.URL + "/my-backups/of us/"} {
		p, err := Open(address, access)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(p.String(), access.Secret) {
			t.Error(p)
		}
		ctx := t.Context()
		file := filepath.Join(t.TempDir(), "f")
		for _, name := range []string{"a-3", "a-1", "b-1", "a-2 ü+&", "a-4"} {
			if err := os.WriteFile(file, []byte("backup "+name), 0o600); err != nil {
				t.Fatal(err)
			}
			if err := p.Put(ctx, name, file); err != nil {
				t.Fatalf("%s: %v", p, err)
			}
		}
		if err := p.Remove(ctx, "a-4"); err != nil {
			t.Error(p, err)
		}
		names, err := p.List(ctx, "a-")
		if want := []string{"a-1", "a-2 ü+&", "a-3"}; err != nil || !slices.Equal(names, want) {
			t.Errorf("%s: %q, %v; want %q", p, names, err, want)
		}
		var got bytes.Buffer
		if err := p.Get(ctx, "a-2 ü+&", &got); err != nil || got.String() != "backup a-2 ü+&" {
			t.Errorf("%s: %q, %v", p, &got, err)
		}
		if err := p.Get(ctx, "a-4", io.Discard); err == nil {
			t.Errorf("%s has what was removed", p)
		}
		ended, cancel := context.WithCancel(ctx)
		cancel()
		if err := p.Put(ended, "late", file); !errors.Is(err, context.Canceled) {
			t.Errorf("%s: %v", p, err)
		}
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 4 {
		t.Errorf("%v, %v: a part was left behind", left, err)
	}
	refused := func(address string, a Access, want string) {
		t.Helper()
		p, err := Open(address, a)
		if err == nil {
			_, err = p.List(t.Context(), "")
		}
		if err == nil || !strings.Contains(err.Error()+workload.NextOf(err), want) || workload.NextOf(err) == "" || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v, next: %s; want a word about %q", address, err, workload.NextOf(err), want)
		}
	}
	refused("s3:"+server.URL+"/my-backups", Access{Key: "another", Secret: "another", Region: "eu-1"}, "SignatureDoesNotMatch")
	refused("s3:"+server.URL+"/nowhere", access, "make the bucket nowhere")
	refused("s3:"+server.URL, access, "name of the bucket")
	refused("s3:"+server.URL+"/b", Access{}, "AWS_ACCESS_KEY_ID")
	refused("s3:http://store.example/b", access, "in the clear")
	refused("s3:https://key:secret@store.example/b", access, "no address")
	refused("s3://b/x", Access{Key: "key", Secret: "secret", Region: ""}, "AWS_REGION")
	refused("backups", access, "invalid backup location")
	refused(filepath.Join(dir, "not", "mounted"), access, "mount or create")
	if _, err := os.Stat(filepath.Join(dir, "not")); !errors.Is(err, fs.ErrNotExist) {
		t.Error("a folder was made where a mount may be missing")
	}
}

// A temporary key comes with its token, and its successor is taken from the file without a restart.
func TestTemporaryKeys(t *testing.T) {
	server := httptest.NewServer(&fakeStore{access: Access{Key: "new", Secret: "s/2", Token: "t2==", Region: "us-east-1"}, page: 2})
	defer server.Close()
	file := filepath.Join(t.TempDir(), "credentials")
	p, err := Open("s3:"+server.URL+"/my-backups", Access{File: file, Profile: "backups"})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ text, fails string }{
		{"[backups]\naws_access_key_id=old\naws_secret_access_key=s1\naws_session_token=t1\n", "ExpiredToken"},
		{"[default]\naws_access_key_id=new\naws_secret_access_key=s/2\n", "no access key in profile [backups]"},
		{"\ufeff[backups]\r\n# renewed\r\naws_access_key_id = new\r\naws_secret_access_key = s/2\r\naws_session_token = t2==\r\n[other]\r\naws_access_key_id = x", ""},
	} {
		if err := os.WriteFile(file, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := p.List(t.Context(), ""); (err == nil) != (c.fails == "") || (err != nil && !strings.Contains(err.Error(), c.fails)) {
			t.Errorf("%q: %v, want %q", c.text, err, c.fails)
		}
	}
}

func TestARegionalHostNamesItsRegion(t *testing.T) {
	bucket, err := OpenBucket("test", "s3:https://s3.eu-west-1.amazonaws.com/sluice", Access{Key: "key", Secret: "secret"}) // It sends nothing.
	if err != nil {
		t.Fatal(err)
	}
	if got, want := bucket.access.Region, "eu-west-1"; got != want {
		t.Errorf("got the region %q, want %q", got, want)
	}
}
