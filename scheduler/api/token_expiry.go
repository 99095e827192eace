package api

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
)

// warnOfExpiry is an interceptor that warns a caller whose token will soon expire. A login renews itself by signing in again.
func warnOfExpiry(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	caller := identity.CallerFrom(ctx)
	if o, ours := info.Server.(*operator); ours && caller.TokenID != "" && !caller.Login && !caller.Session {
		token := o.core.View().Bearers[caller.TokenID]
		if identity.ExpiresSoon(int64(token.Created), int64(token.Expires), time.Now()) {
			end := token.Expires.Time().UTC().Format("2006-01-02 15:04")
			warnCaller(ctx, "your token expires on "+end+" UTC; an admin can issue a new one with sluice token person")
		}
	}
	return next(ctx, req)
}
