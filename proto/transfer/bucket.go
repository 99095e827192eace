package transfer

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/x509"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pieces"
)

// putInBucket sends a piece. A bucket with Object Lock demands an MD5, which is slow, so only the puts after an
// upload's first failure carry one.
func (u *Upload) putInBucket(ctx context.Context, req *sluicev1.PieceRequest, data []byte) error {
	began, hopeless := time.Now(), false
	return u.store.retryUnless(ctx, func() bool { return hopeless }, func(ctx context.Context, c sluicev1.DataClient) error {
		if u.putFailed.Load() {
			req.Md5 = MD5(data)
		}
		signed, err := c.LinkPiece(ctx, req)
		if err != nil {
			return err
		}
		link := Link{URL: signed.GetUrl()}
		if signed.GetSignsMd5() {
			link.MD5 = req.GetMd5()
		}
		err = link.Put(ctx, data)
		if err != nil {
			u.putFailed.Store(true)
		}
		if !isUnreached(err) {
			u.reached.Store(true)
		}
		answer, answered := errors.AsType[bucketError](err)
		refused := answered && !answer.passes() && req.GetMd5() != ""
		hopeless = refused || (!u.reached.Load() && time.Since(began) >= firstContact)
		return err
	})
}

func isUnreached(err error) bool {
	failure, is := errors.AsType[*net.OpError](err)
	return is && (failure.Op == "dial" || failure.Op == "proxyconnect")
}

// MD5 returns the value of the header Content-MD5.
func MD5(data []byte) string {
	sum := md5.Sum(data)
	return base64.StdEncoding.EncodeToString(sum[:])
}

// Link is the signed address of one object in a bucket.
type Link struct {
	URL string
	MD5 string // It is empty unless the signature covers it.
}

// Put stores the object.
func (l Link) Put(ctx context.Context, data []byte) error {
	return l.use(ctx, http.MethodPut, data, io.Discard)
}

// Get reads the object.
func (l Link) Get(ctx context.Context, to io.Writer) error {
	return l.use(ctx, http.MethodGet, nil, to)
}

var bucketClient = &http.Client{
	Transport: &http.Transport{
		Proxy:                 http.ProxyFromEnvironment,
		DialContext:           (&net.Dialer{Timeout: 10 * time.Second}).DialContext,
		TLSHandshakeTimeout:   30 * time.Second,
		ResponseHeaderTimeout: time.Minute,
		IdleConnTimeout:       time.Minute,
		MaxIdleConnsPerHost:   16,
		DisableCompression:    true,
	},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// use sends one request to the bucket. Its errors leave out the link, which is a credential.
func (l Link) use(ctx context.Context, method string, body []byte, to io.Writer) error {
	req, err := http.NewRequestWithContext(ctx, method, l.URL, bytes.NewReader(body))
	if err != nil {
		return workload.Errorf(workload.Internal, "the server has sent an invalid link")
	}
	if l.MD5 != "" {
		req.Header.Set("Content-MD5", l.MD5)
	}
	res, err := bucketClient.Do(req)
	if err != nil {
		return linkError(req.URL.Host, errors.Unwrap(err))
	}
	defer res.Body.Close()
	if res.StatusCode == http.StatusNotFound && method == http.MethodGet {
		return workload.Errorf(workload.NotFound, "the bucket at %s lacks a piece", req.URL.Host)
	}
	if res.StatusCode/100 != 2 {
		return linkError(req.URL.Host, readBucketError(res))
	}
	if _, err := io.Copy(to, io.LimitReader(res.Body, pieces.MaxSize+1)); err != nil {
		return linkError(req.URL.Host, err)
	}
	return nil
}

func linkError(host string, cause error) error {
	err := workload.Errorf(workload.Unavailable, "the bucket at %s: %w", host, cause)
	err.Kept = true // Another server would name the same bucket.
	if _, unknown := errors.AsType[x509.UnknownAuthorityError](cause); unknown {
		err.Kind = workload.Denied
		return err.Hint("let this machine trust the bucket's CA; on Linux, SSL_CERT_FILE names its file")
	}
	if _, answered := errors.AsType[bucketError](cause); answered {
		return err.Hint("have an admin check the bucket's room and rules, its key, and any proxy before it")
	}
	return err.Hint("check that this machine reaches the bucket, as files do not pass through the servers")
}

// bucketError is a bucket's refusal. The answer's other fields may repeat the signature.
type bucketError struct {
	status        int
	Code, Message string
}

func readBucketError(res *http.Response) bucketError {
	e := bucketError{status: res.StatusCode}
	_ = xml.NewDecoder(io.LimitReader(res.Body, 16<<10)).Decode(&e) // A proxy sends no XML.
	return e
}

func (e bucketError) Error() string {
	text := fmt.Sprintf("it answers %d %s", e.status, http.StatusText(e.status))
	if e.Code != "" {
		text += ": " + workload.OneLine(e.Code+" "+e.Message, 400)
	}
	return text
}

// passes reports whether the same request may soon succeed.
func (e bucketError) passes() bool {
	switch e.status {
	case http.StatusRequestTimeout, http.StatusConflict, http.StatusTooManyRequests:
		return true
	case http.StatusNotImplemented, http.StatusInsufficientStorage:
		return false
	}
	return e.status >= 500 || slices.Contains([]string{"RequestTimeout", "IncompleteBody", "BadDigest", "ExpiredToken"}, e.Code)
}
