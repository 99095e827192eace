package setup

import (
	"context"
	"errors"
	"net"
	"net/url"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
	"github.com/sluice-project/sluice/workload"
)

// ReplaceEtcd gives this server an empty member of the cluster's own etcd, in place of its former one.
// With first, that member begins a new etcd. If all is empty, the server's settings name the others.
func (m Machine) ReplaceEtcd(ctx context.Context, all []Server, first bool, now time.Time) error {
	in, ok, err := m.Installed()
	if err != nil {
		return err
	}
	if !ok {
		return workload.Errorf(workload.NotFound, "no server settings found in %s", ServerSettings).Hint("run the command on the server whose etcd member is lost")
	}
	ca, err := identity.LoadCA(in.CADir)
	if err != nil {
		return err
	}
	if !m.ownsEtcd(ca, in.set) {
		return workload.Errorf(workload.Invalid, "this server does not use an etcd that Sluice set up").Hint("repair your etcd by its own documentation; the leader repopulates an empty etcd")
	}
	if len(all) == 0 {
		all = in.knownServers()
	}
	others := slices.DeleteFunc(slices.Clone(all), func(s Server) bool { return s.ID == in.ID || s.Host == in.Host })
	var start etcdStart
	switch {
	case first:
		if err := checkEtcdIsLost(ctx, ca, others); err != nil {
			return err
		}
		start = m.newEtcdCluster(ca, in.Server, now)
	case len(others) == 0:
		return workload.Errorf(workload.Invalid, "this server's settings name no other server").Hint("list them with --servers; if it is the only one, add --first")
	default:
		start, _, err = m.joinEtcdAs(ctx, ca, in.Server, others, true)
		if errors.Is(err, etcd.ErrNoMajority) {
			return workload.Errorf(workload.Unavailable, "no etcd with a quorum answers on the other servers; nothing was changed").
				Hint("start etcd there; if most members have lost their data, add --first here, and then replace the others")
		}
		if err != nil {
			return err
		}
	}
	files, _, err := m.configureEtcd(ca, in.Server, nil, start, m.replaceSettings)
	if err != nil {
		return err
	}
	return m.write(files)
}

// checkEtcdIsLost refuses a second etcd beside one that works.
func checkEtcdIsLost(ctx context.Context, ca *identity.CA, servers []Server) error {
	authority, err := ca.Etcd()
	if err != nil {
		return err
	}
	conf, err := authority.Client()
	if err != nil {
		return err
	}
	for _, s := range servers {
		if etcd.HasMajority(ctx, clientURL(s), conf) {
			return workload.Errorf(workload.Conflict, "the etcd at %s is working; --first would create a second etcd cluster", s.Host).Hint("leave --first out")
		}
	}
	return nil
}

// knownServers returns the hosts of the servers that the settings name, without their ids.
func (in Installed) knownServers() []Server {
	var servers []Server
	add := func(host string) {
		if s := (Server{Host: host}); host != "" && !slices.Contains(servers, s) {
			servers = append(servers, s)
		}
	}
	for _, endpoint := range splitList(in.set["SLUICE_ETCD_ENDPOINTS"]) {
		if u, err := url.Parse(endpoint); err == nil {
			add(u.Hostname())
		}
	}
	for _, addr := range in.Addresses {
		if host, _, err := net.SplitHostPort(addr); err == nil {
			add(host)
		}
	}
	return servers
}
