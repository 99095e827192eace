// Package examples holds the example documents and programs, so that
// `sluice example` has them wherever the binary is, and what the demo runs is
// what a newcomer can read.
package examples

import "embed"

// Files are the examples by path, such as "jobs/train.yaml".
//
//go:embed checkpoint client demo halls jobs miners policy prices services targets
var Files embed.FS
