package codestore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/inventory"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/code"
)

// askTimeout is how long another server may take to say who may run an archive.
const askTimeout = 4 * time.Second

// grantsOf has an empty file for each archive that was uploaded for a tenant.
func (s *Store) grantsOf(tenant workload.TenantName) code.Folder {
	return code.Folder(filepath.Join(s.env.Dir, inventory.GrantsDir, string(tenant)))
}

// tenantOfUpload returns the tenant that may run the caller's upload, or "" if only the caller may.
func tenantOfUpload(ctx context.Context, v *state.View, named workload.TenantName) workload.TenantName {
	rights := identity.RightsOf(identity.CallerFrom(ctx), v.Rules())
	if own := rights.SubmitsFor(v.Policy); named == "" && len(own) == 1 {
		return own[0]
	}
	if rights.CheckSubmit(named, "") != nil {
		return ""
	}
	return named
}

// grant lets a tenant's jobs run an archive.
func (s *Store) grant(digest string, tenant workload.TenantName) error {
	if !workload.ValidName(string(tenant)) {
		return nil
	}
	folder := s.grantsOf(tenant)
	return errors.Join(os.MkdirAll(string(folder), 0o700), os.WriteFile(folder.Path(digest), nil, 0o600))
}

// allows reports whether this server knows that a person or a tenant has uploaded an archive.
func (s *Store) allows(digest, submitter string, tenant workload.TenantName) bool {
	return s.folderOf(submitter).Touch(digest) || (workload.ValidName(string(tenant)) && s.grantsOf(tenant).Touch(digest))
}

// CheckCode refuses an archive as if it did not exist, unless the submitter has uploaded it, somebody has
// uploaded it for the tenant, or the tenant runs it already.
func (s *Store) CheckCode(ctx context.Context, v *state.View, digest, submitter string, tenant workload.TenantName) error {
	if s.allows(digest, submitter, tenant) || usedBy(v, tenant, digest) {
		return nil
	}
	// This server may have missed the upload. A majority has not, so a majority's denial is final.
	granted, err := s.grantedElsewhere(ctx, &sluicev1.DownloadCodeRequest{Digest: digest, Submitter: submitter, Tenant: string(tenant)})
	if granted {
		return nil
	}
	if err != nil {
		return workload.Errorf(workload.Unavailable, "too few servers are reachable to find code snapshot %s", digest).Hint("sluice cluster status")
	}
	return workload.FieldErrorf(workload.Invalid, "run.code", "tenant %s has no snapshot %s", tenant, digest).Hint("take one with sluice run --print")
}

func usedBy(v *state.View, tenant workload.TenantName, digest string) bool {
	for _, j := range v.Jobs.Refs() {
		if j.Spec.Run.Code == digest && j.Spec.Tenant == tenant && !v.OfRemovedTenant(j) {
			return true
		}
	}
	for _, svc := range v.Services {
		if _, used := codeOfService(svc)[digest]; used && svc.Spec.Job.Tenant == tenant {
			return true
		}
	}
	return false
}

// grantedElsewhere reports whether another server would send an archive. It fails unless a majority answers.
func (s *Store) grantedElsewhere(ctx context.Context, req *sluicev1.DownloadCodeRequest) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var granted atomic.Bool
	err := s.copier.OnMajority(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		stream, err := sluicev1.NewCodeClient(conn).DownloadCode(ctx, req)
		if err == nil {
			_, err = stream.Recv()
		}
		if err == nil {
			granted.Store(true)
			cancel()
		} else if workload.KindOf(wire.FromStatus(err)) == workload.NotFound {
			return nil
		}
		return err
	})
	return granted.Load(), err
}

// pruneGrants removes the grants whose archives are gone.
func (s *Store) pruneGrants() {
	tenants, _ := os.ReadDir(filepath.Join(s.env.Dir, inventory.GrantsDir)) // The directory appears with the first grant.
	stored := map[string]bool{}
	for _, folder := range s.folders() {
		for _, info := range folder.List() {
			stored[info.Name()] = true
		}
	}
	for _, tenant := range tenants {
		folder := s.grantsOf(workload.TenantName(tenant.Name()))
		for _, info := range folder.List() {
			if !stored[info.Name()] && time.Since(info.ModTime()) > pruneInterval { // A newer one's archive may have come since.
				os.Remove(folder.Path(info.Name()))
			}
		}
	}
}

// revokeGrants keeps a removed tenant's grants from a later tenant of the same name.
func (s *Store) revokeGrants(tenant workload.TenantName, removed workload.Instant) (err error) {
	folder := s.grantsOf(tenant)
	for _, info := range folder.List() {
		if workload.InstantOf(info.ModTime()) <= removed {
			err = errors.Join(err, os.Remove(folder.Path(info.Name())))
		}
	}
	return err
}
