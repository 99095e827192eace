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
)

// etcd wants its members to have been together for five seconds before it takes another.
const (
	settle      = 30 * time.Second
	joinTimeout = 10 * time.Second // of each call
	// dismissTimeout is below the time for which the command line waits.
	dismissTimeout = 7 * time.Second
)

// Seat is the place of one machine in an etcd.
type Seat struct {
	Name, Peer string // Peer is the URL by which the other members reach it
	Blank      bool   // the machine has no data of its member
}

// ErrNoMajority marks the error of an etcd that does not answer, or cannot change its members.
var ErrNoMajority = errors.New("no majority of its members answers")

// Join gives a machine its seat in an etcd that runs, and tells the whole cluster in the form that
// ETCD_INITIAL_CLUSTER has. A member that is in, with its data and at its address, stays so. Any
// other member of that name goes first. fresh says that the member has to start without data. From
// then on the others count its vote: it has to be started soon.
func Join(ctx context.Context, endpoints []string, conf *tls.Config, seat Seat) (cluster string, fresh bool, err error) {
	at, name, peer := strings.Join(endpoints, ", "), seat.Name, seat.Peer
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, TLS: conf, DialTimeout: joinTimeout, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{keepHandshake}})
	if err != nil {
		return "", false, workload.Errorf(workload.Unavailable, "reach etcd at %s: %w", at, err)
	}
	defer client.Close()
	ask := func(f func(context.Context) error) error {
		for end := time.Now().Add(settle); ; time.Sleep(time.Second) {
			call, cancel := context.WithTimeout(ctx, joinTimeout)
			err := f(call)
			cancel()
			if !soonWhole(err) || time.Now().After(end) {
				return err
			}
		}
	}
	var members []*etcdserverpb.Member
	if err := ask(func(ctx context.Context) error {
		if _, err := client.Get(ctx, DefaultPrefix+metaKey); err != nil { // older versions list members without a majority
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
				return "", false, workload.Errorf(workload.Unavailable, "take the former member %s out of the etcd at %s: %w", m.Name, at, err).Hint("start etcd on the other servers")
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
			return "", false, workload.Errorf(workload.Unavailable, "take %s into the etcd at %s: %w", name, at, err).
				Hint("each member has to run before the next one joins; sluice cluster remove takes out a server that is gone")
		}
	}
	var parts []string
	for _, m := range members {
		for _, url := range m.PeerURLs {
			if url == peer { // it has no name before it starts
				parts = append(parts, name+"="+url)
			} else {
				parts = append(parts, m.Name+"="+url)
			}
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, ","), fresh, nil
}

// soonWhole reports whether etcd refuses another member only because one has just started.
func soonWhole(err error) bool {
	err = rpctypes.Error(err)
	return errors.Is(err, rpctypes.ErrUnhealthy) || errors.Is(err, rpctypes.ErrMemberNotEnoughStarted)
}

// Dismiss takes the member of a name out of etcd, where there is one.
func (s *Source) Dismiss(ctx context.Context, name string) error {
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
		pause(ctx, time.Second/2)
		if ctx.Err() != nil { // the member that goes may have answered, or led
			return s.failure("remove member "+name, err)
		}
	}
}
