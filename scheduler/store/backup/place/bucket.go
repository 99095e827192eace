package place

import (
	"context"
	"crypto/md5"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

const (
	// maxPutSize is the largest object that S3 accepts in one request.
	maxPutSize = 5 << 30
	// responseTimeout bounds the wait for response headers. Only the context bounds the body.
	responseTimeout = time.Minute
)

// store is an S3 bucket. It uses path-style addresses, which every implementation supports.
type store struct {
	base, bucket, prefix string
	access               Access
}

// client follows no redirects, because a signature is valid for one host.
var client = &http.Client{Transport: transport(), CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}

func transport() http.RoundTripper {
	t, ok := http.DefaultTransport.(*http.Transport)
	if !ok {
		return http.DefaultTransport
	}
	t = t.Clone()
	t.ResponseHeaderTimeout = responseTimeout
	return t
}

func (s *store) String() string { return "bucket " + s.bucket + " at " + s.base }

func (s *store) address(name string) string {
	return s.base + "/" + escape(s.bucket+"/"+s.prefix+name, true)
}

// content is the body of a request, with its checksums.
type content struct {
	io.Reader
	size        int64
	sha256, md5 []byte
}

// do sends a signed request; body may be nil. The answer's body is the caller's to close.
func (s *store) do(ctx context.Context, method, address string, body *content) (*http.Response, error) {
	access, err := s.access.current()
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, method, address, nil)
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "%s: invalid bucket URL", s)
	}
	payload := emptySHA256
	if body != nil {
		// A bucket with Object Lock demands a checksum. Every store knows this one.
		req.Header.Set("Content-MD5", base64.StdEncoding.EncodeToString(body.md5))
		payload, req.ContentLength = hex.EncodeToString(body.sha256), body.size
		if body.size > 0 {
			req.Body = io.NopCloser(body)
		}
	}
	access.sign(req, payload, time.Now())
	res, err := client.Do(req)
	if err != nil {
		if u, ok := errors.AsType[*url.Error](err); ok {
			err = u.Err
		}
		failure := workload.Errorf(workload.Unavailable, "%s: %w", s, err)
		if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown {
			return nil, failure.Hint("set SSL_CERT_FILE to the file of the bucket's CA")
		}
		return nil, failure
	}
	if res.StatusCode/100 == 2 {
		return res, nil
	}
	defer res.Body.Close()
	return nil, s.responseError(res)
}

// responseError converts a failed response into an error with a next step.
func (s *store) responseError(res *http.Response) error {
	said, _ := io.ReadAll(io.LimitReader(res.Body, 64<<10)) // A partial body is good enough.
	var why struct{ Code, Message string }
	_ = xml.Unmarshal(said, &why) // Other responses leave both fields empty.
	err := workload.Errorf(workload.Unavailable, "%s answers %s: %.100s %.300s", s, res.Status, why.Code, why.Message)
	switch {
	case why.Code == "RequestTimeTooSkewed":
		return err.Hint("fix NTP on this server")
	case why.Code == "ExpiredToken" || why.Code == "InvalidToken":
		return err.Hint("renew the temporary key; a server reads AWS_SHARED_CREDENTIALS_FILE again for each request")
	case why.Code == "NoSuchKey":
		return workload.Errorf(workload.NotFound, "%s has no such file", s).Hint("sluice cluster snapshot list shows its backups")
	case res.StatusCode == http.StatusForbidden:
		return err.Hint("the key needs to list the bucket, and to put, get and delete below %s%s", s.bucket, "/"+s.prefix)
	case res.StatusCode == http.StatusNotFound:
		return err.Hint("check the name, or make the bucket %s", s.bucket)
	case res.StatusCode/100 == 3:
		return err.Hint("set AWS_REGION to the bucket's region, or name its own host")
	}
	return err
}

var emptySHA256 = hex.EncodeToString(sha256.New().Sum(nil))

func (s *store) List(ctx context.Context, prefix string) ([]string, error) {
	var names []string
	for next := ""; ; {
		query := "list-type=2&prefix=" + escape(s.prefix+prefix, false)
		if next != "" {
			query = "continuation-token=" + escape(next, false) + "&" + query
		}
		res, err := s.do(ctx, http.MethodGet, s.base+"/"+escape(s.bucket, true)+"?"+query, nil)
		if err != nil {
			return nil, err
		}
		var page struct {
			Contents              []struct{ Key string }
			IsTruncated           bool
			NextContinuationToken string
		}
		err = xml.NewDecoder(io.LimitReader(res.Body, 16<<20)).Decode(&page)
		if err = errors.Join(err, res.Body.Close()); err != nil {
			return nil, workload.Errorf(workload.Unavailable, "%s returned an invalid S3 response: %w", s, err)
		}
		for _, c := range page.Contents {
			if name, ours := strings.CutPrefix(c.Key, s.prefix); ours && !strings.Contains(name, "/") {
				names = append(names, name)
			}
		}
		if next = page.NextContinuationToken; !page.IsTruncated || next == "" {
			slices.Sort(names)
			return names, nil
		}
	}
}

func (s *store) Put(ctx context.Context, name, file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	sum, short := sha256.New(), md5.New()
	size, err := io.Copy(io.MultiWriter(sum, short), contextReader{ctx, f})
	if err != nil {
		return err
	}
	if size > maxPutSize {
		return workload.Errorf(workload.Invalid, "the backup has %d bytes; the limit for a single S3 upload is %d", size, int64(maxPutSize)).Hint("keep backups in a folder")
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return err
	}
	res, err := s.do(ctx, http.MethodPut, s.address(name), &content{f, size, sum.Sum(nil), short.Sum(nil)})
	if err != nil {
		return err
	}
	return res.Body.Close()
}

func (s *store) Get(ctx context.Context, name string, to io.Writer) error {
	res, err := s.do(ctx, http.MethodGet, s.address(name), nil)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	_, err = io.Copy(to, res.Body)
	return err
}

func (s *store) Remove(ctx context.Context, name string) error {
	res, err := s.do(ctx, http.MethodDelete, s.address(name), nil)
	if err != nil {
		return err
	}
	return res.Body.Close()
}
