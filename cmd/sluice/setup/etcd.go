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

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
)

// Etcd says where the policy is kept. The zero value lets the servers embed etcd.
type Etcd struct {
	Separate          bool   // Separate sets up the system's etcd unit beside each server.
	Endpoints         string // Endpoints holds URLs separated by commas.
	CACert, Cert, Key string // These are file names; each may be empty.
	// Read returns the text of one of those files.
	Read func(name string) ([]byte, error)
}

func (e Etcd) external() bool { return e.Endpoints != "" }

// externalConfig returns the files and settings for an existing etcd. Its files are copied, so that
// the server's account can read them.
func (e Etcd) externalConfig() (files []file, set []setting, err error) {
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

// etcdStart holds the values with which this machine's etcd starts.
type etcdStart struct {
	cluster, state string // These are ETCD_INITIAL_CLUSTER and ETCD_INITIAL_CLUSTER_STATE.
	token          string // token tells a new etcd from an earlier one at the same address.
	dir            string
}

const etcdData = "/var/lib/etcd/sluice"

// etcdDir returns the data directory of this machine's etcd, and whether it is still empty.
func (m Machine) etcdDir() (dir string, blank bool) {
	set, _ := m.Settings(EtcdSettings) // configureEtcd reports an unreadable file.
	dir = cmp.Or(set["ETCD_DATA_DIR"], etcdData)
	_, err := os.Stat(m.rooted(filepath.Join(dir, "member")))
	return dir, err != nil
}

// freshEtcdDir returns a directory without data. The old one is left alone, as etcd may still run on it.
func (m Machine) freshEtcdDir(now time.Time) string {
	if dir, blank := m.etcdDir(); blank && strings.HasPrefix(dir, etcdData) {
		return dir
	}
	return etcdData + "-" + stamp(now)
}

func stamp(now time.Time) string { return now.UTC().Format("20060102T150405.000Z") }

// newEtcdCluster describes a new etcd of one member. The leader fills it with the policy in force.
func (m Machine) newEtcdCluster(ca *identity.CA, s Server, now time.Time) etcdStart {
	return etcdStart{s.ID + "=" + peerURL(s), "new", ca.Cluster + "-" + stamp(now), m.freshEtcdDir(now)}
}

// ownsEtcd reports whether a server's settings name the etcd that was set up beside the servers.
func (m Machine) ownsEtcd(ca *identity.CA, set map[string]string) bool {
	authority, err := ca.Etcd()
	if err != nil || set["SLUICE_ETCD_ENDPOINTS"] == "" {
		return false
	}
	text, err := os.ReadFile(m.rooted(set["SLUICE_ETCD_CACERT"]))
	return err == nil && bytes.Equal(text, authority.PEM())
}

// configureEtcd returns the files of this machine's etcd and the settings with which the server reaches it.
func (m Machine) configureEtcd(ca *identity.CA, s Server, all []Server, at etcdStart, edit editFunc) (files []file, set []setting, err error) {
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
		setting{"ETCD_LISTEN_CLIENT_URLS", "https://" + withAnyHost(s.listenAddr("2379"))},
		setting{"ETCD_ADVERTISE_CLIENT_URLS", clientURL(s)},
		setting{"ETCD_LISTEN_PEER_URLS", "https://" + withAnyHost(s.listenAddr("2380"))},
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

// withAnyHost adds the host 0.0.0.0 to an address without one, as etcd requires.
func withAnyHost(addr string) string {
	if strings.HasPrefix(addr, ":") {
		return "0.0.0.0" + addr
	}
	return addr
}

// joinEtcd adds this machine to the etcd that one of the given servers runs. It tries them one by one,
// as the etcd of a server that has moved or come back may be a leftover without a majority. fresh is
// true if this machine's etcd must start without data.
func (m Machine) joinEtcd(ctx context.Context, ca *identity.CA, s Server, ask []Server) (_ etcdStart, fresh bool, err error) {
	_, blank := m.etcdDir()
	return m.joinEtcdAs(ctx, ca, s, ask, blank)
}

// joinEtcdAs is joinEtcd for a member whose data counts as lost if blank is set.
func (m Machine) joinEtcdAs(ctx context.Context, ca *identity.CA, s Server, ask []Server, blank bool) (_ etcdStart, fresh bool, err error) {
	authority, err := ca.Etcd()
	if err != nil {
		return etcdStart{}, false, err
	}
	conf, err := authority.Client()
	if err != nil {
		return etcdStart{}, false, err
	}
	dir, _ := m.etcdDir()
	at := etcdStart{state: "existing", token: ca.Cluster, dir: dir}
	for _, o := range ask {
		if at.cluster, fresh, err = etcd.Join(ctx, []string{clientURL(o)}, conf, etcd.Membership{Name: s.ID, Peer: peerURL(s), Blank: blank}); !errors.Is(err, etcd.ErrNoMajority) {
			break
		}
	}
	if fresh {
		at.dir = m.freshEtcdDir(time.Now())
	}
	return at, fresh, err
}
