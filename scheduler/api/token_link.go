package api

import (
	"context"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

// issueLink makes a link that signs a browser in once. Without a name and roles it is for the caller, who is an admin.
func (o *operator) issueLink(ctx context.Context, req *sluicev1.IssueTokenRequest) (*sluicev1.IssueTokenResponse, error) {
	if req.GetLifeMs() != 0 {
		return nil, workload.Errorf(workload.Invalid, "life_ms: a link always works for one hour").Hint("leave it out, or make a person's token")
	}
	req = proto.CloneOf(req)
	if req.GetName() == "" && len(req.GetRoles()) == 0 {
		req.Name, req.Roles = ownLinkName(identity.CallerFrom(ctx)), []string{string(identity.Admin)}
	}
	token, err := o.issueToken(ctx, req)
	if err != nil {
		return nil, err
	}
	return &sluicev1.IssueTokenResponse{Token: token, Link: identity.SignInLink(o.core.DashboardURL(), token), Note: o.unbound(req)}, nil
}

// ownLinkName names the person behind a caller. Root's browser is no longer root on a server, so it gets a plain name.
func ownLinkName(c identity.Caller) string {
	if strings.HasPrefix(c.Name, "root@") {
		return "admin"
	}
	return c.Name
}
