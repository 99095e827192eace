// Package oci turns a job's image into what an OCI runtime (crun) runs:
// a store of unpacked images, known by digest alone, and the runtime's
// configuration. An image comes from its registry, or as an OCI layout
// directory, as skopeo and podman write it; either way every byte of it is
// checked against its digest.
//
// The clients for macOS and Windows get only the files that resolve a tag.
package oci
