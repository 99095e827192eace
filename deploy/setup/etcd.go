package setup

import (
	"context"
	"net"
	"strings"

	"github.com/sluice-project/sluice/scheduler/config/etcd"
	"github.com/sluice-project/sluice/scheduler/identity"
)

// Etcd is an etcd that is there already. The zero value asks for one beside the servers.
type Etcd struct {
	Endpoints         string // URLs, with commas between them
	CACert, Cert, Key string // names of files; each may be empty
	// Read returns the text of one of those files.
	Read func(name string) ([]byte, error)
}

func (e Etcd) own() bool { return e.Endpoints == "" }

// theirs are the settings for an etcd that was there before. Its files become readable by
// the server's account, as copies.
func (e Etcd) theirs() (files []file, set []setting, err error) {
	set = []setting{{"SLUICE_ETCD_ENDPOINTS", e.Endpoints}}
	for _, f := range []struct{ from, to, key string }{{e.CACert, "etcd-ca.pem", "SLUICE_ETCD_CACERT"}, {e.Cert, "etcd.pem", "SLUICE_ETCD_CERT"}, {e.Key, "etcd.key", "SLUICE_ETCD_KEY"}} {
		if f.from == "" {
			continue
		}
		text, err := e.Read(f.from)
		if err != nil {
			return nil, nil, err
		}
		files = append(files, file{path: "/etc/sluice/" + f.to, text: string(text), account: ServerAccount})
		set = append(set, setting{f.key, "/etc/sluice/" + f.to})
	}
	return files, set, nil
}

// member sets up this machine's etcd, and the server's way to it.
func (m Machine) member(ca *identity.CA, s Server, all []Server, cluster, state string) (files []file, set []setting, err error) {
	authority, err := ca.Etcd()
	if err != nil {
		return nil, nil, err
	}
	cert, key, err := authority.Issue(s.ID, s.Host, "localhost", "127.0.0.1", "::1")
	if err != nil {
		return nil, nil, err
	}
	client, clientKey, err := authority.Issue("sluice")
	if err != nil {
		return nil, nil, err
	}
	own, err := m.settings(EtcdSettings,
		setting{"ETCD_NAME", s.ID},
		setting{"ETCD_DATA_DIR", "/var/lib/etcd/sluice"},
		setting{"ETCD_LISTEN_CLIENT_URLS", "https://" + everywhere(s.listen("2379"))},
		setting{"ETCD_ADVERTISE_CLIENT_URLS", clientURL(s)},
		setting{"ETCD_LISTEN_PEER_URLS", "https://" + everywhere(s.listen("2380"))},
		setting{"ETCD_INITIAL_ADVERTISE_PEER_URLS", peerURL(s)},
		setting{"ETCD_INITIAL_CLUSTER", cluster},
		setting{"ETCD_INITIAL_CLUSTER_STATE", state},
		setting{"ETCD_INITIAL_CLUSTER_TOKEN", ca.Cluster},
		setting{"ETCD_AUTO_COMPACTION_MODE", "revision"},
		setting{"ETCD_AUTO_COMPACTION_RETENTION", "10000"},
		setting{"ETCD_TRUSTED_CA_FILE", "/etc/etcd/ca.pem"},
		setting{"ETCD_CERT_FILE", "/etc/etcd/etcd.pem"},
		setting{"ETCD_KEY_FILE", "/etc/etcd/etcd.key"},
		setting{"ETCD_CLIENT_CERT_AUTH", "true"},
		setting{"ETCD_PEER_TRUSTED_CA_FILE", "/etc/etcd/ca.pem"},
		setting{"ETCD_PEER_CERT_FILE", "/etc/etcd/etcd.pem"},
		setting{"ETCD_PEER_KEY_FILE", "/etc/etcd/etcd.key"},
		setting{"ETCD_PEER_CLIENT_CERT_AUTH", "true"},
	)
	if err != nil {
		return nil, nil, err
	}
	files = []file{
		{path: "/etc/etcd/ca.pem", text: string(authority.PEM()), public: true},
		{path: "/etc/etcd/etcd.pem", text: string(cert), public: true},
		{path: "/etc/etcd/etcd.key", text: string(key), account: etcdAccount},
		{path: "/etc/sluice/etcd-ca.pem", text: string(authority.PEM()), public: true},
		{path: "/etc/sluice/etcd.pem", text: string(client), account: ServerAccount},
		{path: "/etc/sluice/etcd.key", text: string(clientKey), account: ServerAccount},
		own,
	}
	endpoints := make([]string, len(all))
	for i, o := range all {
		endpoints[i] = clientURL(o)
	}
	return files, []setting{
		{"SLUICE_ETCD_ENDPOINTS", strings.Join(endpoints, ",")},
		{"SLUICE_ETCD_CACERT", "/etc/sluice/etcd-ca.pem"}, {"SLUICE_ETCD_CERT", "/etc/sluice/etcd.pem"}, {"SLUICE_ETCD_KEY", "/etc/sluice/etcd.key"},
	}, nil
}

func clientURL(s Server) string { return "https://" + net.JoinHostPort(s.Host, "2379") }
func peerURL(s Server) string   { return "https://" + net.JoinHostPort(s.Host, "2380") }

// everywhere writes an address without a host as etcd takes it.
func everywhere(addr string) string {
	if strings.HasPrefix(addr, ":") {
		return "0.0.0.0" + addr
	}
	return addr
}

// joinEtcd takes this machine into the etcd that the servers before it run.
func joinEtcd(ctx context.Context, ca *identity.CA, s Server, others []Server) (cluster string, err error) {
	authority, err := ca.Etcd()
	if err != nil {
		return "", err
	}
	conf, err := authority.Client()
	if err != nil {
		return "", err
	}
	var endpoints []string
	for _, o := range others {
		endpoints = append(endpoints, clientURL(o))
	}
	return etcd.Join(ctx, endpoints, conf, s.ID, peerURL(s))
}
