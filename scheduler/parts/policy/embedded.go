package policy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
	"github.com/sluice-project/sluice/workload"
)

// The embedded etcd follows the servers' own membership. The log holds the policy in force, so every
// repair is the same: an empty member joins the others, or the leader founds an empty etcd and fills it.

const (
	memberEvery = 250 * time.Millisecond
	// memberGrace is how long a member may fail, while a server leads, before it is replaced. It covers several elections.
	memberGrace = 15 * time.Second
	// memberRetry is the pause after a repair has failed.
	memberRetry = time.Second
	// memberWait is how long a read waits for etcd's election.
	memberWait = 2 * time.Second
	// changeTimeout bounds one change of etcd's members.
	changeTimeout = 3 * time.Second
)

func (s *Service) sharesEtcd() bool { return s.source.slot != nil && s.group.View().EtcdGeneration > 0 }

// member returns this server's member if it serves the etcd that the log names, and otherwise its trouble.
func (s *Service) member() (*etcd.Embedded, string) {
	m, generation := s.source.slot.Member(), s.group.View().EtcdGeneration
	switch {
	case m == nil || m.Generation() != generation:
		return nil, "has not joined yet"
	case s.leavesSeparateEtcd():
		return nil, "is not the etcd of the other servers"
	}
	if trouble := m.Trouble(); trouble != "" {
		return nil, trouble
	}
	return m, ""
}

// MemberSize returns the bytes of the embedded member's database and its quota, or zeros without one.
func (s *Service) MemberSize() (bytes, quota int64) {
	if s.source.slot == nil {
		return 0, 0
	}
	if m := s.source.slot.Member(); m != nil {
		return m.Size()
	}
	return 0, 0
}

// awaitMember keeps reads and writes from a member that the cluster has left.
func (s *Service) awaitMember(ctx context.Context) error {
	deadline := time.Now().Add(memberWait)
	for {
		m, trouble := s.member()
		if m != nil {
			return s.verifyMember(ctx, m)
		}
		if time.Now().After(deadline) || !part.Wait(ctx, nil, memberWait/100) {
			return workload.Errorf(workload.Unavailable, "the etcd member of server %s %s", s.Self, trouble).Hint("%s", s.memberHint())
		}
	}
}

// verifyMember compares a member's old data with the log once, and takes a damaged member out of service.
func (s *Service) verifyMember(ctx context.Context, m *etcd.Embedded) error {
	if s.source.unverified.Load() != m || !s.group.Started() && !s.group.Leads() { // An old log proves nothing.
		return nil
	}
	err := s.source.Verify(ctx)
	if errors.Is(err, etcd.ErrDamaged) {
		m.Fail(err)
		return workload.Errorf(workload.Unavailable, "the etcd member of server %s: %w", s.Self, err).Hint(etcd.RepairHint)
	}
	if err == nil {
		s.source.unverified.Store(nil)
	}
	return err
}

// KeepMember keeps this server's embedded member in the cluster's etcd.
func (s *Service) KeepMember(ctx context.Context) error {
	if s.source.slot == nil {
		return nil
	}
	s.replacing.Lock()
	if s.source.fault != nil {
		s.Logger.Warn("the etcd member does not start", "err", s.source.fault)
	}
	s.replacing.Unlock()
	lastGood := time.Now()
	for pause := memberEvery; part.Wait(ctx, nil, pause); {
		good, err := s.checkMember(ctx, time.Since(lastGood) > memberGrace)
		if good {
			lastGood = time.Now()
		}
		pause = memberEvery
		if err != nil && ctx.Err() == nil {
			s.Logger.Warn("this server has no working etcd member yet", "err", err)
			pause = memberRetry
		}
	}
	return ctx.Err()
}

// checkMember takes one step. It reports whether the member's grace begins anew.
func (s *Service) checkMember(ctx context.Context, overdue bool) (good bool, err error) {
	s.replacing.Lock()
	defer s.replacing.Unlock()
	if m := s.source.slot.Member(); m != nil && m.Failure() != nil {
		s.Logger.Warn("the etcd member has stopped", "err", m.Failure())
		s.source.fault = m.Failure()
		s.source.slot.Close()
	}
	seat := etcd.MemberConfig{Generation: s.group.View().EtcdGeneration, Address: s.addressOf(s.Self)}
	if !s.group.Started() || s.group.LeaderAddress() == "" || s.group.Trouble() != nil || seat.Address == "" {
		return true, nil // The server's own fault comes first, and its log may be old.
	}
	m := s.source.slot.Member()
	belongs := m != nil && m.Generation() == seat.Generation
	switch {
	case s.leavesSeparateEtcd():
		return true, s.leaveSeparateEtcd(ctx)
	case !belongs:
		return s.repair(ctx, seat, cmp.Or(s.source.fault, errors.New("it belongs to a former etcd")), overdue)
	}
	fault := s.maintain(ctx, m, seat)
	if fault == nil || !overdue {
		return fault == nil, nil
	}
	if m.Trouble() != "" || m.Alarm() == "" && !s.rejoined || seat.Generation == 0 {
		return s.repair(ctx, seat, fault, overdue)
	}
	// A new member would copy this fault from the others.
	s.rejoined = false
	if !s.group.Leads() {
		return true, nil
	}
	err = s.found(ctx, s.rebuildNote(fault.Error()))
	return err == nil, err
}

// maintain does a running member's regular work. It returns what keeps the member from taking writes.
func (s *Service) maintain(ctx context.Context, m *etcd.Embedded, seat etcd.MemberConfig) error {
	if trouble := m.Trouble(); trouble != "" {
		return errors.New("it " + trouble)
	}
	if seat.Generation > 0 {
		if !m.KnownAt(seat.Address) {
			return errors.New("its server has moved")
		}
		s.pruneMembers(ctx)
		change, cancel := context.WithTimeout(ctx, changeTimeout)
		defer cancel()
		m.PromoteLearners(change)
	}
	if err := m.Reclaim(ctx); err != nil {
		return err
	}
	if s.rejoined || s.storeFailing(time.Now()) || s.source.unverified.Load() == m {
		if _, err := s.source.Load(ctx); err != nil {
			return err
		}
	}
	if s.rejoined || s.writeFailure() != nil {
		if err := s.source.CheckWrite(ctx); err != nil {
			return err
		}
	}
	s.rejoined = false
	return nil
}

// repair gives this server an empty member: among the others if they work, and otherwise in a new etcd.
func (s *Service) repair(ctx context.Context, seat etcd.MemberConfig, fault error, overdue bool) (good bool, err error) {
	why := s.rebuildNote("the member failed: " + fault.Error())
	switch {
	case seat.Generation == 0:
		err = s.rebuildAlone(ctx, why)
	case len(s.group.Servers()) == 1:
		err = s.found(ctx, why)
	default:
		err = s.join(ctx, seat)
		s.rejoined = err == nil
		if err != nil && overdue && s.group.Leads() {
			err = s.found(ctx, s.rebuildNote("the leader reached no etcd with a majority"))
		}
	}
	return err == nil, err
}

// rebuildNote tells the audit what a new etcd lacks. The cause comes last, as the audit may clip it.
func (s *Service) rebuildNote(cause string) string {
	return fmt.Sprintf("from revision %d, without any write that was not in force yet; %s", s.group.View().Edition().Number(), cause)
}

// rebuildAlone replaces a lone server's etcd. It stays at generation 0, which every release can open.
func (s *Service) rebuildAlone(ctx context.Context, why string) error {
	if err := s.replace(etcd.MemberConfig{}, nil); err != nil {
		return err
	}
	s.Logger.Warn("etcd is rebuilt from the log", "why", why)
	if !s.group.View().Has(state.FeatureAuditNotes) {
		return nil
	}
	note := &state.DeedNoted{What: "rebuilt", Kind: "cluster", Name: "etcd", Why: why}
	_, _, err := s.group.Propose(ctx, state.Command{Actor: "server/" + s.Self, Noted: note})
	return err
}

// addressOf returns a member's Raft address, or "".
func (s *Service) addressOf(server string) string {
	for _, m := range s.group.Servers() {
		if m.ID == server {
			return m.Address
		}
	}
	return ""
}

// pruneMembers has the leader remove the members of servers that have left or moved.
func (s *Service) pruneMembers(ctx context.Context) {
	m, _ := s.member()
	if m == nil || !s.group.Leads() {
		return
	}
	var addresses []string
	for _, server := range s.group.Servers() {
		addresses = append(addresses, server.Address)
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	if err := m.KeepOnly(ctx, addresses); err != nil {
		s.Logger.Warn("a former server is still a member of etcd", "err", err)
	}
}

// dropMember removes a removed server's member at once. Of two members, etcd needs both votes for that. If
// the removed one is off or shut out already, the leader founds a new etcd.
func (s *Service) dropMember(ctx context.Context, server string) {
	s.pruneMembers(ctx)
	if len(s.group.Servers()) > 1 {
		return
	}
	s.replacing.Lock()
	defer s.replacing.Unlock()
	if m := s.source.slot.Member(); m == nil || m.Alone() {
		return
	}
	if err := s.found(ctx, s.rebuildNote("server "+server+" was removed")); err != nil {
		s.Logger.Warn("this server has no working etcd member yet", "err", err)
	}
}

func (s *Service) replace(seat etcd.MemberConfig, members []string) error {
	if err := s.source.slot.Replace(seat, members); err != nil {
		return err
	}
	s.source.fault = nil
	s.source.useMember()
	s.Logger.Info("this server has a new etcd member", "generation", seat.Generation, "members", members, "former", s.source.slot.Former())
	return nil
}

// join has the first server with a working member add a learner for this one.
func (s *Service) join(ctx context.Context, seat etcd.MemberConfig) error {
	var err error = workload.Errorf(workload.Unavailable, "no other server is known")
	for _, addr := range s.group.Others() {
		var members []string
		if members, err = s.requestJoin(ctx, addr, seat.Generation); err == nil {
			return s.replace(seat, members)
		}
	}
	return err
}

func (s *Service) requestJoin(ctx context.Context, addr string, generation uint64) ([]string, error) {
	conn, err := s.group.Dial(addr)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, memberWait+changeTimeout)
	defer cancel()
	r, err := sluicev1.NewPeerClient(conn).JoinEtcd(ctx, &sluicev1.JoinEtcdRequest{Generation: generation})
	return r.GetMembers(), wire.FromStatus(err)
}

// found begins a new etcd here. Only the process that logged a generation may begin it, so each exists once.
func (s *Service) found(ctx context.Context, why string) error {
	index, _, err := s.group.Propose(ctx, state.Command{Actor: "server/" + s.Self, Etcd: &state.EtcdFounded{Server: s.Self, Why: why}})
	if err != nil {
		return err
	}
	if err := part.Await(ctx, s.group, func(v *state.View) bool { return v.Index >= index }); err != nil {
		return err
	}
	address := s.addressOf(s.Self)
	return s.replace(etcd.MemberConfig{Generation: index, Address: address}, []string{address})
}

// Share replaces a lone server's etcd by one that takes further members.
func (s *Service) Share(ctx context.Context) error {
	if s.sharesEtcd() {
		return nil
	}
	s.replacing.Lock()
	defer s.replacing.Unlock()
	snap, err := s.source.Load(ctx)
	if err != nil {
		return err
	}
	if _, newer := leader.Policy(s.group.View(), snap); newer {
		return workload.Errorf(workload.Unavailable, "a policy change is still being committed")
	}
	return s.found(ctx, "a second server joins")
}

// EtcdPeer answers the servers that need a member.
type EtcdPeer struct{ s *Service }

// EtcdPeer is this part's share of the Peer service.
func (s *Service) EtcdPeer() EtcdPeer { return EtcdPeer{s} }

// JoinEtcd adds a learner at the caller's Raft address.
func (p EtcdPeer) JoinEtcd(ctx context.Context, r *sluicev1.JoinEtcdRequest) (*sluicev1.JoinEtcdResponse, error) {
	members, err := p.s.addLearner(ctx, identity.CallerFrom(ctx).Name, r.GetGeneration())
	return &sluicev1.JoinEtcdResponse{Members: members}, wire.ToStatus(err)
}

func (s *Service) addLearner(ctx context.Context, server string, generation uint64) ([]string, error) {
	address := s.addressOf(server)
	if address == "" || !s.sharesEtcd() {
		return nil, workload.Errorf(workload.Denied, "server %s does not share an embedded etcd with %s", s.Self, server)
	}
	if err := s.awaitMember(ctx); err != nil {
		return nil, err
	}
	m, _ := s.member()
	if m == nil || m.Generation() != generation {
		return nil, workload.Errorf(workload.Unavailable, "server %s has no etcd member of the requested generation", s.Self)
	}
	return m.AddLearner(ctx, address)
}
