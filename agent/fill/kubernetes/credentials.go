package kubernetes

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/goccy/go-yaml"

	"github.com/sluice-project/sluice/workload"
)

// accountDir holds the credentials of a pod's service account.
const accountDir = "/var/run/secrets/kubernetes.io/serviceaccount"

type credentials struct {
	server, token string
	tls           *tls.Config
}

// entry is a named cluster, user or context of a kubeconfig.
type entry struct {
	Name    string
	Cluster cluster
	User    user
	Context struct{ Cluster, User string }
}

type cluster struct {
	Server     string
	ServerName string `json:"tls-server-name"`
	Insecure   bool   `json:"insecure-skip-tls-verify"`
	CAFile     string `json:"certificate-authority"`
	CA         []byte `json:"certificate-authority-data"`
}

type user struct {
	Token, TokenFile string
	CertFile         string `json:"client-certificate"`
	Cert             []byte `json:"client-certificate-data"`
	KeyFile          string `json:"client-key"`
	Key              []byte `json:"client-key-data"`
}

func loadCredentials(kubeconfig string) (credentials, error) {
	if kubeconfig != "" {
		c, err := readKubeconfig(kubeconfig)
		if err != nil {
			return c, workload.Errorf(workload.Invalid, "kubeconfig %s: %s", kubeconfig, workload.OneLine(err.Error(), 200)).
				Hint("give --kubeconfig a file with a server, and a token or a client certificate")
		}
		return c, nil
	}
	server := "https://" + net.JoinHostPort(os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT"))
	c, err := resolve(accountDir, cluster{Server: server, CAFile: "ca.crt"}, user{TokenFile: "token"})
	if err != nil {
		return c, workload.Errorf(workload.Invalid, "the agent has no account in Kubernetes: %w", err).Hint("outside a pod, give --kubeconfig")
	}
	return c, nil
}

func readKubeconfig(path string) (credentials, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return credentials{}, err
	}
	if data, err = yaml.YAMLToJSON(data); err != nil {
		return credentials{}, errors.New(yaml.FormatError(err, false, false)) // The quoted source could show a token.
	}
	var file struct {
		Current                   string `json:"current-context"`
		Clusters, Users, Contexts []entry
	}
	if err := json.Unmarshal(data, &file); err != nil {
		return credentials{}, err
	}
	current := named(file.Contexts, file.Current).Context
	return resolve(filepath.Dir(path), named(file.Clusters, current.Cluster).Cluster, named(file.Users, current.User).User)
}

func named(entries []entry, name string) entry {
	for _, e := range entries {
		if e.Name == name {
			return e
		}
	}
	return entry{}
}

// resolve reads the files of a cluster and a user. Relative paths begin at dir.
func resolve(dir string, c cluster, u user) (_ credentials, err error) {
	read := func(inline []byte, path string) []byte {
		if len(inline) > 0 || path == "" {
			return inline
		}
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		data, readErr := os.ReadFile(path)
		err = cmp.Or(err, readErr)
		return data
	}
	token := read([]byte(u.Token), u.TokenFile)
	ca, cert, key := read(c.CA, c.CAFile), read(u.Cert, u.CertFile), read(u.Key, u.KeyFile)
	switch {
	case err != nil:
		return credentials{}, err
	case c.Server == "":
		return credentials{}, errors.New("its current context names no server")
	case len(token)+len(cert) == 0:
		return credentials{}, errors.New("its user has no token or certificate, and the agent runs no credential plugin")
	}
	config := &tls.Config{ServerName: c.ServerName, InsecureSkipVerify: c.Insecure}
	if len(ca) > 0 {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(ca) {
			return credentials{}, errors.New("its certificate authority is no PEM certificate")
		}
	}
	if len(cert) > 0 {
		config.Certificates = make([]tls.Certificate, 1)
		config.Certificates[0], err = tls.X509KeyPair(cert, key)
	}
	return credentials{server: c.Server, token: strings.TrimSpace(string(token)), tls: config}, err
}
