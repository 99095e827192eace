package gateway

import (
	"net/http"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// HTTPStatus returns the status that a REST answer carries for an error, ours
// or gRPC's; 200 for nil. A request without a valid token is 401, one with a
// token that may not do this 403.
func HTTPStatus(err error) int {
	switch status.Code(err) {
	case codes.OK:
		return http.StatusOK
	case codes.Unauthenticated:
		return http.StatusUnauthorized
	case codes.Unimplemented:
		return http.StatusNotImplemented
	case codes.DeadlineExceeded:
		return http.StatusGatewayTimeout
	}
	switch workload.KindOf(wire.FromStatus(err)) {
	case workload.Invalid:
		return http.StatusBadRequest
	case workload.NotFound:
		return http.StatusNotFound
	case workload.Conflict:
		return http.StatusConflict
	case workload.Unavailable, workload.NotLeader:
		return http.StatusServiceUnavailable
	case workload.Denied:
		return http.StatusForbidden
	case workload.Exhausted:
		return http.StatusTooManyRequests
	}
	return http.StatusInternalServerError
}
