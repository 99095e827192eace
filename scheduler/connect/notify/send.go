package notify

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// SendTimeout bounds one message, and ConnectTimeout its connection: a server whose packets are
// dropped has to let the next one try soon. It outlasts one name server that does not answer.
const (
	SendTimeout    = 20 * time.Second
	ConnectTimeout = 7 * time.Second
)

var dialer = &net.Dialer{Timeout: ConnectTimeout}

// Sender delivers messages in the name of Cluster.
type Sender struct {
	Cluster, Page string
}

// client follows no redirection: a message goes where it was addressed.
var client = &http.Client{Timeout: SendTimeout, Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, DialContext: dialer.DialContext, DisableKeepAlives: true},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}

// Send delivers a message to one of Config.Routes. Its errors never hold a webhook's address, which
// is a secret. Their kind is NotFound if a mail server permanently refuses the recipient.
func (s Sender) Send(ctx context.Context, r Route, m Message) error {
	ctx, cancel := context.WithTimeout(ctx, SendTimeout)
	defer cancel()
	if r.Webhook != "" {
		return s.post(ctx, r, m)
	}
	return s.mail(ctx, r, m)
}

func (s Sender) post(ctx context.Context, r Route, m Message) error {
	data, err := payload(r.As, s.Cluster, s.Page, m)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, r.Webhook, bytes.NewReader(data))
	if err != nil {
		return workload.Errorf(workload.Invalid, "%s: invalid URL", r.Name())
	}
	req.Header.Set("Content-Type", "application/json")
	// The header is not Idempotency-Key, because net/http would then repeat the request by itself.
	req.Header.Set("Sluice-Message-Id", m.ID())
	req.Header.Set("User-Agent", "sluice")
	res, err := client.Do(req)
	if err != nil {
		if u, ok := errors.AsType[*url.Error](err); ok {
			err = u.Err
		}
		return workload.Errorf(workload.Unavailable, "%s: %w", r.Name(), err)
	}
	defer res.Body.Close()
	said, _ := io.ReadAll(io.LimitReader(res.Body, 200)) // A partial body is enough for the error.
	if res.StatusCode/100 != 2 {
		return workload.Errorf(workload.Unavailable, "%s answers %s: %s", r.Name(), res.Status, sanitize(string(said)))
	}
	return nil
}
