package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pace"
)

// etcd accepts a new member only after its members have been connected for five seconds.
const (
	settleTimeout = 30 * time.Second
	joinTimeout   = 10 * time.Second // It applies to each call.
	// dismissTimeout is below the time for which the command line waits.
	dismissTimeout = 7 * time.Second
)

// Membership describes one machine's membership in an etcd cluster.
type Membership struct {
	Name, Peer string // Peer is the URL by which the other members reach it.
	Blank      bool   // Blank is true if the machine has no etcd data.
}

// ErrNoMajority marks the error of an etcd that does not answer, or cannot change its members.
var ErrNoMajority = errors.New("no majority of its members answers")

// Join adds a machine to a running etcd, and returns all members in the form of ETCD_INITIAL_CLUSTER.
// A member that still has its data and address is left alone. Any other member of that name is removed
// first. If fresh is true, the member must start without data. Its vote counts at once, so it must
// start soon.
func Join(ctx context.Context, endpoints []string, conf *tls.Config, seat Membership) (cluster string, fresh bool, err error) {
	at, name, peer := strings.Join(endpoints, ", "), seat.Name, seat.Peer
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, TLS: conf, DialTimeout: joinTimeout, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{keepHandshake}})
	if err != nil {
		return "", false, workload.Errorf(workload.Unavailable, "cannot reach etcd at %s: %w", at, err)
	}
	defer client.Close()
	ask := func(f func(context.Context) error) error {
		for end := time.Now().Add(settleTimeout); ; time.Sleep(time.Second) {
			call, cancel := context.WithTimeout(ctx, joinTimeout)
			err := f(call)
			cancel()
			if !isStillStarting(err) || time.Now().After(end) {
				return err
			}
		}
	}
	var members []*etcdserverpb.Member
	if err := ask(func(ctx context.Context) error {
		if _, err := client.Get(ctx, DefaultPrefix+metaKey); err != nil { // Older versions list members even without a quorum.
			return err
		}
		r, err := client.MemberList(ctx)
		if err == nil {
			members = r.Members
		}
		return err
	}); err != nil {
		next := "start it on the servers before this one: systemctl restart etcd"
		if errors.Is(err, errHandshake) {
			next = "name that server by the address that it was set up with"
		}
		return "", false, workload.Errorf(workload.Unavailable, "etcd at %s: %w: %v", at, ErrNoMajority, err).Hint("%s", next)
	}
	seated := false
	for _, m := range members {
		here, started := slices.Contains(m.PeerURLs, peer), m.Name != ""
		switch {
		case here && (!started || (m.Name == name && !seat.Blank)):
			seated, fresh = true, !started
		case here || m.Name == name:
			if err := ask(func(ctx context.Context) error { _, err := client.MemberRemove(ctx, m.ID); return err }); err != nil {
				return "", false, workload.Errorf(workload.Unavailable, "cannot remove the former member %s from etcd at %s: %w", m.Name, at, err).Hint("start etcd on the other servers")
			}
		}
	}
	if !seated {
		fresh = true
		if err := ask(func(ctx context.Context) error {
			r, err := client.MemberAdd(ctx, []string{peer})
			if err == nil {
				members = r.Members
			}
			return err
		}); err != nil {
			return "", false, workload.Errorf(workload.Unavailable, "cannot add member %s to etcd at %s: %w", name, at, err).
				Hint("each member has to run before the next one joins; sluice cluster remove removes a server that is gone")
		}
	}
	var parts []string
	for _, m := range members {
		for _, url := range m.PeerURLs {
			if url == peer { // A member has no name until it starts.
				parts = append(parts, name+"="+url)
			} else {
				parts = append(parts, m.Name+"="+url)
			}
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, ","), fresh, nil
}

// majorityTimeout is longer than an election of etcd takes.
const majorityTimeout = 3 * time.Second

// HasMajority reports whether the member at an endpoint belongs to an etcd that works.
func HasMajority(ctx context.Context, endpoint string, conf *tls.Config) bool {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, TLS: conf, Logger: zap.NewNop()})
	if err != nil {
		return false
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, majorityTimeout)
	defer cancel()
	_, err = client.Get(ctx, DefaultPrefix+metaKey)
	return err == nil
}

// isStillStarting reports whether etcd refuses another member only because one has just started.
func isStillStarting(err error) bool {
	err = rpctypes.Error(err)
	return errors.Is(err, rpctypes.ErrUnhealthy) || errors.Is(err, rpctypes.ErrMemberNotEnoughStarted)
}

// RemoveMember removes the named member from etcd, if it exists.
func (s *Source) RemoveMember(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, dismissTimeout)
	defer cancel()
	list, err := s.client.MemberList(ctx)
	if err != nil {
		return s.failure("list the members", err)
	}
	i := slices.IndexFunc(list.Members, func(m *etcdserverpb.Member) bool { return m.Name == name })
	if i < 0 {
		return nil
	}
	for {
		_, err := s.client.MemberRemove(ctx, list.Members[i].ID)
		if err == nil || errors.Is(rpctypes.Error(err), rpctypes.ErrMemberNotFound) {
			return nil
		}
		pace.Sleep(ctx, time.Second/2)
		if ctx.Err() != nil { // The removed member may have been the endpoint or the leader.
			return s.failure("remove member "+name, err)
		}
	}
}
