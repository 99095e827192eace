package kubernetes

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// apiTimeout is how long the API server may leave a request or a ping unanswered.
const apiTimeout = 15 * time.Second

// apiClient reads from the API server.
type apiClient struct {
	credentials
	http *http.Client
}

func newAPIClient(kubeconfig string) (*apiClient, error) {
	c, err := loadCredentials(kubeconfig)
	if err != nil {
		return nil, err
	}
	return &apiClient{credentials: c, http: &http.Client{Transport: &http.Transport{
		Proxy:                 http.ProxyFromEnvironment,
		DialContext:           (&net.Dialer{Timeout: apiTimeout}).DialContext,
		TLSClientConfig:       c.tls,
		TLSHandshakeTimeout:   apiTimeout,
		ResponseHeaderTimeout: apiTimeout,
		ForceAttemptHTTP2:     true,
		HTTP2:                 &http.HTTP2Config{SendPingTimeout: apiTimeout, PingTimeout: apiTimeout},
	}}}, nil
}

func (c *apiClient) get(ctx context.Context, resource string, query url.Values) (io.ReadCloser, error) {
	address := strings.TrimSuffix(c.server, "/") + "/api/v1/" + resource + "?" + query.Encode()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("User-Agent", "sluice-agent")
	if c.token != "" {
		request.Header.Set("Authorization", "Bearer "+c.token)
	}
	answer, err := c.http.Do(request)
	if err != nil {
		return nil, err
	}
	if answer.StatusCode == http.StatusOK {
		return answer.Body, nil
	}
	defer answer.Body.Close()
	var status struct{ Message string }
	_ = json.NewDecoder(io.LimitReader(answer.Body, 1<<16)).Decode(&status) // A proxy's answer has no message.
	return nil, fmt.Errorf("%s answers %s", c.server, strings.TrimSuffix(answer.Status+": "+status.Message, ": "))
}
