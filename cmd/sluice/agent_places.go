package main

import (
	"os"
	"path/filepath"

	"github.com/sluice-project/sluice/agent/device/netminer"
	"github.com/sluice-project/sluice/agent/device/netminer/places"
	"github.com/sluice-project/sluice/scheduler/feed"
	"github.com/sluice-project/sluice/workload"
)

// readPlaces reads which miner stands where, from a table with a line for each.
func readPlaces(file string) (p netminer.Places, err error) {
	if file == "" {
		return p, nil
	}
	data, err := os.ReadFile(file)
	if err != nil {
		return p, workload.Errorf(workload.Invalid, "places: %w", err)
	}
	name := filepath.Base(file)
	rows, lines, err := feed.Rows(name, data)
	if err != nil {
		return p, err
	}
	return places.Parse(name, rows, lines)
}
