package etcd

import (
	"errors"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Only the errors that etcd returns while its newest member starts are retried.
func TestSoonWhole(t *testing.T) {
	for want, errs := range map[bool][]error{
		true:  {rpctypes.ErrGRPCUnhealthy, rpctypes.ErrUnhealthy, rpctypes.ErrGRPCMemberNotEnoughStarted, rpctypes.Error(rpctypes.ErrGRPCMemberNotEnoughStarted)},
		false: {rpctypes.ErrGRPCPeerURLExist, rpctypes.ErrPermissionDenied, errors.New("etcd is away")},
	} {
		for _, err := range errs {
			if isStillStarting(err) != want {
				t.Errorf("%v: %v", err, !want)
			}
		}
	}
}
