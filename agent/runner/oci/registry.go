package oci

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/opencontainers/go-digest"
	"oras.land/oras-go/v2/errdef"
	"oras.land/oras-go/v2/registry"
	"oras.land/oras-go/v2/registry/remote"
	"oras.land/oras-go/v2/registry/remote/auth"
	"oras.land/oras-go/v2/registry/remote/credentials"
	"oras.land/oras-go/v2/registry/remote/errcode"

	"github.com/sluice-project/sluice/workload"
)

// Resolve turns a reference with a tag into one with the digest that the tag
// names now, NAME:TAG@sha256:...; one that has a digest is returned as it is.
func (l Login) Resolve(ctx context.Context, ref string) (string, error) {
	if _, err := Digest(ref); err == nil {
		return ref, nil
	}
	repo, err := l.repository(ref)
	if err != nil {
		return "", err
	}
	d, err := repo.Resolve(ctx, repo.Reference.ReferenceOrDefault())
	if err != nil {
		return "", l.refusal(ref, repo.Reference, err)
	}
	if d.Digest.Algorithm() != digest.SHA256 {
		return "", workload.Errorf(workload.Invalid, "image %s has the digest %s, but only sha256 is supported", ref, d.Digest)
	}
	return ref + "@" + d.Digest.String(), nil
}

// repository prepares to speak to the registry that a reference names.
func (l Login) repository(ref string) (*remote.Repository, error) {
	full := fullName(ref)
	repo, err := remote.NewRepository(full)
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "image %q: %w", ref, err).Hint("write REGISTRY/NAME:TAG or REGISTRY/NAME@sha256:...")
	}
	store, err := l.store()
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "cannot read registry credentials: %w", err)
	}
	repo.Client = &auth.Client{Client: registryClient, Cache: auth.NewCache(), Credential: credentials.Credential(store)}
	repo.PlainHTTP = loopback(repo.Reference.Registry)
	return repo, nil
}

// fullName adds what people leave out of the names of Docker Hub's images.
func fullName(ref string) string {
	first, rest, found := strings.Cut(ref, "/")
	switch {
	case !found:
		return "docker.io/library/" + ref
	case !strings.ContainsAny(first, ".:") && first != "localhost":
		return "docker.io/" + ref
	case first == "docker.io" && !strings.Contains(rest, "/"):
		return "docker.io/library/" + rest
	}
	return ref
}

// loopback tells registries of this machine, which have no certificate.
func loopback(registry string) bool {
	host := registry
	if h, _, err := net.SplitHostPort(registry); err == nil {
		host = h
	}
	return host == "localhost" || net.ParseIP(strings.Trim(host, "[]")).IsLoopback()
}

// dockerConfig is where docker login keeps credentials. A service may have no
// HOME.
func dockerConfig() string {
	dir := os.Getenv("DOCKER_CONFIG")
	if dir == "" {
		home := os.Getenv("HOME")
		if u, err := user.Current(); home == "" && err == nil {
			home = u.HomeDir
		}
		dir = filepath.Join(home, ".docker")
	}
	return filepath.Join(dir, "config.json")
}

// refusal says in a person's words why a registry gave nothing.
func (l Login) refusal(ref string, at registry.Reference, err error) error {
	var answer *errcode.ErrorResponse
	var unreached net.Error
	var certificate *tls.CertificateVerificationError
	status := 0
	if errors.As(err, &answer) {
		status = answer.StatusCode
	}
	pause, asked := errors.AsType[*retryAfterError](err)
	switch {
	case errors.Is(err, context.Canceled):
		return err
	case asked && pause.status == http.StatusTooManyRequests:
		return workload.Errorf(workload.Exhausted, "image %s: too many requests to %s: %w", ref, at.Registry, pause).Hint("log in to the registry for a higher rate limit, or wait")
	case asked:
		return workload.Errorf(workload.Unavailable, "image %s: %s is unavailable: %w", ref, at.Registry, pause)
	case errors.Is(err, errdef.ErrNotFound) || status == http.StatusNotFound:
		return workload.Errorf(workload.NotFound, "image %s: %s has no such image", ref, at.Registry).Hint("check the tags and digests in the registry; a digest disappears when its tag is deleted or overwritten")
	case status == http.StatusUnauthorized || status == http.StatusForbidden || errors.Is(err, auth.ErrBasicCredentialNotFound):
		return workload.Errorf(workload.Denied, "image %s: %s denied access to %s, or has no such repository", ref, at.Registry, at.Repository).
			Hint("%s", l.accessHint(at.Registry))
	case status == http.StatusTooManyRequests:
		return workload.Errorf(workload.Exhausted, "image %s: too many requests to %s", ref, at.Registry).Hint("log in to the registry for a higher rate limit, or wait")
	case errors.Is(err, syscall.ENOSPC):
		return workload.Errorf(workload.Exhausted, "image %s: %w", ref, err)
	case errors.As(err, &certificate):
		return workload.Errorf(workload.Unavailable, "image %s: %w", ref, err).Hint("add the certificate authority of %s to those that the machine trusts", at.Registry)
	case errors.As(err, &unreached):
		return workload.Errorf(workload.Unavailable, "image %s: %s cannot be reached: %w", ref, at.Registry, err).Hint("run curl https://%s/v2/ on that machine for details", at.Host())
	}
	return workload.Errorf(workload.Unavailable, "image %s: %w", ref, err)
}

// Digest takes the digest from a reference such as "name@sha256:...". A
// reference without one is refused: a tag may name another image tomorrow.
func Digest(ref string) (string, error) {
	_, digest, ok := strings.Cut(ref, "@sha256:")
	if !ok || !isDigest(digest) {
		return "", workload.Errorf(workload.Invalid, "image %q does not name a digest", ref).Hint("write NAME@sha256:... with the 64 digits that the registry or skopeo inspect shows")
	}
	return digest, nil
}

func isDigest(s string) bool {
	return len(s) == 64 && strings.Trim(s, "0123456789abcdef") == ""
}
