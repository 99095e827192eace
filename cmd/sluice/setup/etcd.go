package setup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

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

// seat is how this machine's etcd starts.
type seat struct {
	cluster, state string // as ETCD_INITIAL_CLUSTER and its _STATE have them
	token          string // tells a new etcd from an earlier one at the same address
	dir            string
}

const etcdData = "/var/lib/etcd/sluice"

// etcdDir is where this machine's member keeps its data, and whether it has any.
func (m Machine) etcdDir() (dir string, blank bool) {
	set, _ := m.Settings(EtcdSettings) // member reports a file that cannot be read
	dir = cmp.Or(set["ETCD_DATA_DIR"], etcdData)
	_, err := os.Stat(m.at(filepath.Join(dir, "member")))
	return dir, err != nil
}

// freshEtcdDir is a directory without data. The former one stays as it is: etcd may still run on it.
func (m Machine) freshEtcdDir(now time.Time) string {
	if dir, blank := m.etcdDir(); blank && strings.HasPrefix(dir, etcdData) {
		return dir
	}
	return etcdData + "-" + stamp(now)
}

func stamp(now time.Time) string { return now.UTC().Format("20060102T150405.000Z") }

// firstSeat begins an etcd of one member. The leader fills it with the policy in force.
func (m Machine) firstSeat(ca *identity.CA, s Server, now time.Time) seat {
	return seat{s.ID + "=" + peerURL(s), "new", ca.Cluster + "-" + stamp(now), m.freshEtcdDir(now)}
}

// ownsEtcd reports whether a server's settings name the etcd that was set up beside the servers.
func (m Machine) ownsEtcd(ca *identity.CA, set map[string]string) bool {
	authority, err := ca.Etcd()
	if err != nil || set["SLUICE_ETCD_ENDPOINTS"] == "" {
		return false
	}
	text, err := os.ReadFile(m.at(set["SLUICE_ETCD_CACERT"]))
	return err == nil && bytes.Equal(text, authority.PEM())
}

// member sets up this machine's etcd, and the server's way to it.
func (m Machine) member(ca *identity.CA, s Server, all []Server, at seat, edit edit) (files []file, set []setting, err error) {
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
	own, err := edit(EtcdSettings,
		setting{"ETCD_NAME", s.ID},
		setting{"ETCD_DATA_DIR", at.dir},
		setting{"ETCD_LISTEN_CLIENT_URLS", "https://" + everywhere(s.listen("2379"))},
		setting{"ETCD_ADVERTISE_CLIENT_URLS", clientURL(s)},
		setting{"ETCD_LISTEN_PEER_URLS", "https://" + everywhere(s.listen("2380"))},
		setting{"ETCD_INITIAL_ADVERTISE_PEER_URLS", peerURL(s)},
		setting{"ETCD_INITIAL_CLUSTER", at.cluster},
		setting{"ETCD_INITIAL_CLUSTER_STATE", at.state},
		setting{"ETCD_INITIAL_CLUSTER_TOKEN", at.token},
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

// joinEtcd gives this machine a seat in the etcd that one of some servers runs. They are asked one
// by one, as the etcd of a server that has moved or come back may be a leftover without a majority.
// fresh says that this machine's etcd has to start anew.
func (m Machine) joinEtcd(ctx context.Context, ca *identity.CA, s Server, ask []Server) (_ seat, fresh bool, err error) {
	authority, err := ca.Etcd()
	if err != nil {
		return seat{}, false, err
	}
	conf, err := authority.Client()
	if err != nil {
		return seat{}, false, err
	}
	dir, blank := m.etcdDir()
	at := seat{state: "existing", token: ca.Cluster, dir: dir}
	for _, o := range ask {
		if at.cluster, fresh, err = etcd.Join(ctx, []string{clientURL(o)}, conf, etcd.Seat{Name: s.ID, Peer: peerURL(s), Blank: blank}); !errors.Is(err, etcd.ErrNoMajority) {
			break
		}
	}
	if fresh {
		at.dir = m.freshEtcdDir(time.Now())
	}
	return at, fresh, err
}
