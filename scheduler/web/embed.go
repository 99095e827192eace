// Package web carries the dashboard: its sources and, under dist, the build
// that the server hands out. The build is committed, so that building the
// product needs no Node; `npm ci && npm run build` in this folder renews it.
package web

import (
	"embed"
	"io/fs"
)

//go:embed all:dist
var files embed.FS

// Dist returns the built files: index.html, icon.svg, assets, and the licences
// of the packages in the bundle.
func Dist() fs.FS {
	sub, err := fs.Sub(files, "dist")
	if err != nil {
		panic(err) // the name is a constant and the folder is embedded
	}
	return sub
}
