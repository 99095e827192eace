package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/hex"
	"encoding/json"
	"os"
	"time"
)

// user is who the program runs as in a container: a number that no distribution gives away.
const user = 10001

// file is one entry of an archive; a folder has no data and ends in a slash.
type file struct {
	name string
	mode int64
	uid  int
	data []byte
	link string // It is the target of a symbolic link.
}

// archive is a tar whose bytes depend on nothing but its content.
func archive(files []file, at time.Time) ([]byte, error) {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, f := range files {
		h := &tar.Header{Name: f.name, Mode: f.mode, Uid: f.uid, Gid: f.uid, Size: int64(len(f.data)), ModTime: at, Typeflag: tar.TypeReg, Format: tar.FormatUSTAR}
		if f.name[len(f.name)-1] == '/' {
			h.Typeflag = tar.TypeDir
		}
		if f.link != "" {
			h.Typeflag, h.Linkname = tar.TypeSymlink, f.link
		}
		if err := w.WriteHeader(h); err != nil {
			return nil, err
		}
		if _, err := w.Write(f.data); err != nil {
			return nil, err
		}
	}
	if err := w.Close(); err != nil { // writes the end of the archive
		return nil, err
	}
	return b.Bytes(), nil
}

func compress(data []byte) ([]byte, error) {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	if _, err := z.Write(data); err != nil {
		return nil, err
	}
	err := z.Close()
	return packed.Bytes(), err
}

// descriptor names a blob, as the image specification has it.
type descriptor struct {
	MediaType   string            `json:"mediaType"`
	Digest      string            `json:"digest"`
	Size        int               `json:"size"`
	Platform    *platform         `json:"platform,omitempty"`
	Annotations map[string]string `json:"annotations,omitempty"`
}

type platform struct {
	Architecture string `json:"architecture"`
	OS           string `json:"os"`
}

type manifest struct {
	SchemaVersion int               `json:"schemaVersion"`
	MediaType     string            `json:"mediaType"`
	Config        *descriptor       `json:"config,omitempty"`
	Layers        []descriptor      `json:"layers,omitempty"`
	Manifests     []descriptor      `json:"manifests,omitempty"`
	Annotations   map[string]string `json:"annotations,omitempty"`
}

type imageConfig struct {
	Created string `json:"created"`
	platform
	Config  runConfig `json:"config"`
	RootFS  rootFS    `json:"rootfs"`
	History []history `json:"history"`
}

type rootFS struct {
	Type    string   `json:"type"`
	DiffIDs []string `json:"diff_ids"`
}

type history struct {
	Created   string `json:"created"`
	CreatedBy string `json:"created_by"`
}

type runConfig struct {
	User         string
	Env          []string
	Entrypoint   []string
	Cmd          []string
	WorkingDir   string
	ExposedPorts map[string]struct{}
	Volumes      map[string]struct{}
	Labels       map[string]string
}

// imageOf is an archive of an OCI image layout with one layer: the program, the
// authorities, the licences and its data directory. With a C compiler it also has runtimeFiles.
func imageOf(program, version, roots, licenses, compiler string, at time.Time) ([]byte, error) {
	binary, err := os.ReadFile(program)
	if err != nil {
		return nil, err
	}
	info, err := buildinfo.Read(bytes.NewReader(binary))
	if err != nil {
		return nil, err
	}
	arch := "amd64"
	for _, s := range info.Settings {
		if s.Key == "GOARCH" {
			arch = s.Value
		}
	}
	trusted, err := os.ReadFile(roots)
	if err != nil {
		return nil, err
	}
	copyright, err := os.ReadFile(licenses)
	if err != nil {
		return nil, err
	}
	var runtime []file
	if compiler != "" {
		if runtime, err = runtimeFiles(program, compiler); err != nil {
			return nil, err
		}
	}
	layer, err := archive(append([]file{
		{name: "etc/", mode: 0o755},
		{name: "etc/passwd", mode: 0o644, data: []byte("root:x:0:0::/:\nsluice:x:10001:10001::/var/lib/sluice:\n")},
		{name: "etc/group", mode: 0o644, data: []byte("root:x:0:\nsluice:x:10001:\n")},
		{name: "etc/ssl/", mode: 0o755}, {name: "etc/ssl/certs/", mode: 0o755},
		{name: "etc/ssl/certs/ca-certificates.crt", mode: 0o644, data: trusted},
		{name: "tmp/", mode: 0o1777},
		{name: "usr/", mode: 0o755}, {name: "usr/bin/", mode: 0o755},
		{name: "usr/bin/sluice", mode: 0o755, data: binary},
		{name: "usr/share/", mode: 0o755}, {name: "usr/share/doc/", mode: 0o755}, {name: "usr/share/doc/sluice/", mode: 0o755},
		{name: "usr/share/doc/sluice/copyright", mode: 0o644, data: copyright},
		{name: "var/", mode: 0o755}, {name: "var/lib/", mode: 0o755},
		{name: "var/lib/sluice/", mode: 0o700, uid: user}, {name: "var/lib/sluice/server/", mode: 0o700, uid: user},
	}, runtime...), at)
	if err != nil {
		return nil, err
	}
	packed, err := compress(layer)
	if err != nil {
		return nil, err
	}
	created := at.Format(time.RFC3339)
	about := map[string]string{"org.opencontainers.image.title": "sluice", "org.opencontainers.image.version": version, "org.opencontainers.image.created": created,
		"org.opencontainers.image.source": "https://github.com/sluice-project/sluice", "org.opencontainers.image.licenses": "Apache-2.0"}
	where := platform{Architecture: arch, OS: "linux"}
	l := layout{}
	config, err := l.add("application/vnd.oci.image.config.v1+json", imageConfig{Created: created, platform: where,
		Config: runConfig{User: "10001:10001", Env: []string{"PATH=/usr/bin"}, Entrypoint: []string{"/usr/bin/sluice"}, Cmd: []string{"server"}, WorkingDir: "/var/lib/sluice",
			ExposedPorts: map[string]struct{}{"7070/tcp": {}, "7071/tcp": {}}, Volumes: map[string]struct{}{"/var/lib/sluice": {}}, Labels: about},
		RootFS: rootFS{"layers", []string{digest(layer)}}, History: []history{{created, "deploy/packages/pack"}}})
	if err != nil {
		return nil, err
	}
	image, err := l.add("application/vnd.oci.image.manifest.v1+json", manifest{SchemaVersion: 2, MediaType: "application/vnd.oci.image.manifest.v1+json", Config: &config,
		Layers: []descriptor{l.blob("application/vnd.oci.image.layer.v1.tar+gzip", packed)}, Annotations: about})
	if err != nil {
		return nil, err
	}
	image.Platform, image.Annotations = &where, map[string]string{"org.opencontainers.image.ref.name": version}
	index, err := json.Marshal(manifest{SchemaVersion: 2, MediaType: "application/vnd.oci.image.index.v1+json", Manifests: []descriptor{image}})
	if err != nil {
		return nil, err
	}
	return archive(append([]file{{name: "oci-layout", mode: 0o644, data: []byte(`{"imageLayoutVersion":"1.0.0"}`)}, {name: "index.json", mode: 0o644, data: index},
		{name: "blobs/", mode: 0o755}, {name: "blobs/sha256/", mode: 0o755}}, l.blobs...), at)
}

// layout gathers blobs.
type layout struct{ blobs []file }

func digest(data []byte) string {
	sum := sha256.Sum256(data)
	return "sha256:" + hex.EncodeToString(sum[:])
}

func (l *layout) blob(kind string, data []byte) descriptor {
	d := descriptor{MediaType: kind, Digest: digest(data), Size: len(data)}
	l.blobs = append(l.blobs, file{name: "blobs/sha256/" + d.Digest[len("sha256:"):], mode: 0o644, data: data})
	return d
}

func (l *layout) add(kind string, v any) (descriptor, error) {
	data, err := json.Marshal(v)
	if err != nil {
		return descriptor{}, err
	}
	return l.blob(kind, data), nil
}
