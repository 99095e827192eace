package copier

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/inventory"
)

const (
	listTimeout  = 30 * time.Second
	maxListBytes = 64 << 20
)

// Offer is what another member holds of one kind.
type Offer struct {
	Server string
	Items  []*sluicev1.HeldItem
	// Stale marks the last list of a member that does not answer now. A busy link must not hide a last copy.
	Stale bool
	// Unlisted marks a member of an earlier release, which sends files but no list.
	Unlisted bool
}

// Lists is the copier's share of the Peer service.
type Lists struct{ c *Copier }

// Lists returns the calls that other servers make.
func (c *Copier) Lists() Lists { return Lists{c} }

// ListHeld lists nothing of a kind that this server does not know.
func (p Lists) ListHeld(ctx context.Context, req *sluicev1.ListHeldRequest) (_ *sluicev1.ListHeldResponse, err error) {
	m := &sluicev1.ListHeldResponse{}
	if k := p.c.kinds[inventory.Kind(req.GetKind())]; k != nil {
		if lister, lists := k.holder.(Lister); lists {
			m.Items, err = lister.Held(ctx)
		}
	}
	return m, wire.ToStatus(err)
}

func (c *Copier) collectOffers(ctx context.Context, k *kind, timeout time.Duration) []Offer {
	if _, lists := k.holder.(Lister); !lists {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	members := c.cluster.OtherMembers()
	offers := make([]Offer, len(members))
	var all sync.WaitGroup
	for i, m := range members {
		all.Go(func() { offers[i] = c.requestOffer(ctx, k, m) })
	}
	all.Wait()

	c.mu.Lock()
	defer c.mu.Unlock()
	latest := map[part.Member]Offer{}
	for i, m := range members {
		if offers[i].Stale {
			offers[i].Items = k.offers[m].Items
		}
		latest[m] = offers[i]
	}
	k.offers = latest
	return offers
}

func (c *Copier) requestOffer(ctx context.Context, k *kind, m part.Member) Offer {
	offer := Offer{Server: m.ID}
	err := c.call(ctx, m, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		req := &sluicev1.ListHeldRequest{Kind: string(k.name)}
		answer, err := sluicev1.NewPeerClient(conn).ListHeld(ctx, req, grpc.MaxCallRecvMsgSize(maxListBytes))
		offer.Items, offer.Unlisted = answer.GetItems(), status.Code(err) == codes.Unimplemented
		return err
	})
	offer.Stale = err != nil && !offer.Unlisted
	return offer
}
