package main

import (
	"debug/buildinfo"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
)

// bom is a list of parts in the format of CycloneDX 1.5.
type bom struct {
	Format     string      `json:"bomFormat"`
	Spec       string      `json:"specVersion"`
	Version    int         `json:"version"`
	Metadata   metadata    `json:"metadata"`
	Components []component `json:"components"`
}

type metadata struct {
	Timestamp string    `json:"timestamp"`
	Component component `json:"component"`
}

type component struct {
	Type    string `json:"type"`
	Ref     string `json:"bom-ref"`
	Name    string `json:"name"`
	Version string `json:"version"`
	PURL    string `json:"purl"`
	Hashes  []hash `json:"hashes,omitempty"`
}

type hash struct {
	Alg     string `json:"alg"`
	Content string `json:"content"`
}

// listOf reads what the linker wrote into the program, and of the page what it is built from.
func listOf(program, version, lock string, at time.Time) ([]byte, error) {
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		return nil, err
	}
	part := func(kind, name, version, purl string) component {
		return component{Type: kind, Ref: purl, Name: name, Version: version, PURL: purl}
	}
	out := bom{Format: "CycloneDX", Spec: "1.5", Version: 1, Metadata: metadata{at.Format(time.RFC3339),
		part("application", "sluice", version, "pkg:golang/github.com/sluice-project/sluice@v"+version)}}
	goVersion := strings.TrimPrefix(info.GoVersion, "go")
	out.Components = append(out.Components, part("library", "stdlib", goVersion, "pkg:golang/stdlib@"+goVersion))
	for _, m := range info.Deps {
		if m.Replace != nil {
			m = m.Replace
		}
		c := part("library", m.Path, m.Version, "pkg:golang/"+m.Path+"@"+m.Version)
		out.Components = append(out.Components, c)
	}
	npm, err := npmParts(lock)
	if err != nil {
		return nil, err
	}
	out.Components = append(out.Components, npm...)
	return json.MarshalIndent(out, "", " ")
}

// npmParts are the packages that end up in the page; tools of its build do not.
func npmParts(lock string) (out []component, err error) {
	raw, err := os.ReadFile(lock)
	if err != nil {
		return nil, err
	}
	var f struct {
		Packages map[string]struct {
			Version, Integrity string
			Dev, DevOptional   bool
			Optional, Peer     bool
		}
	}
	if err := json.Unmarshal(raw, &f); err != nil {
		return nil, fmt.Errorf("%s: %w", lock, err)
	}
	for _, path := range slices.Sorted(maps.Keys(f.Packages)) {
		p := f.Packages[path]
		if path == "" || p.Dev || p.DevOptional {
			continue
		}
		name := path[strings.LastIndex(path, "node_modules/")+len("node_modules/"):]
		c := component{Type: "library", Name: name, Version: p.Version, PURL: "pkg:npm/" + strings.Replace(name, "@", "%40", 1) + "@" + p.Version}
		c.Ref = c.PURL + "#" + path
		if sum, ok := strings.CutPrefix(p.Integrity, "sha512-"); ok {
			raw, err := base64.StdEncoding.DecodeString(sum)
			if err != nil {
				return nil, fmt.Errorf("%s: %s: %w", lock, path, err)
			}
			c.Hashes = []hash{{"SHA-512", hex.EncodeToString(raw)}}
		}
		out = append(out, c)
	}
	return out, nil
}
