package scheduler

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/goccy/go-yaml"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
)

// shippedScrapes holds the parts of deploy/monitoring/prometheus.yaml that decide whether a server answers.
type shippedScrapes struct {
	Jobs []struct {
		Path string `yaml:"metrics_path"`
		TLS  struct {
			ServerName string `yaml:"server_name"`
		} `yaml:"tls_config"`
	} `yaml:"scrape_configs"`
}

// No server's certificate has the name under which the file lists it.
func TestTheShippedScrapeFileReachesEveryServer(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../deploy/monitoring/prometheus.yaml")
	expect.NoError(t, err)
	var file shippedScrapes
	expect.NoError(t, yaml.Unmarshal(text, &file))
	expect.Equal(t, "jobs", len(file.Jobs), 2)
	servers, token := scrapedServers(t)
	pem, err := os.ReadFile(filepath.Join(servers[0].caDir(), "ca.pem"))
	expect.NoError(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	for _, job := range file.Jobs {
		for _, s := range servers {
			target := s.conf.ID + ".example.org:7090"
			toServer := func(_ context.Context, network, _ string) (net.Conn, error) {
				return net.Dial(network, s.listeners.MetricsAddr())
			}
			client := http.Client{Transport: &http.Transport{DialContext: toServer, DisableKeepAlives: true,
				TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: job.TLS.ServerName}}}
			req, err := http.NewRequestWithContext(t.Context(), "GET", "https://"+target+cmp.Or(job.Path, "/metrics"), nil)
			expect.NoError(t, err)
			req.Header.Set("Authorization", "Bearer "+token)
			wait.Until(t, target+" knows the token", func() (bool, string) {
				res, err := client.Do(req)
				expect.NoError(t, err)
				defer res.Body.Close()
				return res.StatusCode == http.StatusOK, res.Status
			})
		}
	}
}

// scrapedServers starts three servers, of which two join with a token. It also returns a token for metrics.
func scrapedServers(t *testing.T) ([]*Server, string) {
	g := newTestGroup(t)
	g.metrics = g.host + ":0"
	first := g.start("s1")
	wait.Until(t, "s1 leads", first.leads)
	issue := func(kind, name string, roles ...string) (token string) {
		expect.NoError(t, again(func() (err error) {
			token, err = first.IssueToken(t.Context(), kind, name, roles, 0, "test")
			return err
		}))
		return token
	}
	servers := []*Server{first}
	for _, id := range []string{"s2", "s3"} {
		g.token = issue("server", id)
		servers = append(servers, g.start(id, first.GRPCAddr()))
	}
	return servers, issue("person", "prometheus", "metrics")
}
